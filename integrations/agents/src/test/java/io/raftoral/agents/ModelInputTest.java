package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.json.JsonMapper;

class ModelInputTest {
  private static final String[] TEXTS = {
    "short",
    "word ".repeat(3_000),
    "\u0001".repeat(900),
    "☃\uD83D\uDE00".repeat(700),
    "\"\\".repeat(2_000),
    ""
  };

  @Test
  void anOversizedInputIsTruncatedInItsLongestParts() {
    List<ModelInput> truncated =
        ModelInput.truncateToFit(
            List.of(ModelInput.of("system", TEXTS[1]), ModelInput.of("user", "my orders?")));
    assertThat(truncated.get(0).text()).hasSizeGreaterThan(2_000).endsWith("…");
    assertThat(truncated.get(1).text()).isEqualTo("my orders?");
  }

  @Test
  @Tag("long")
  void theRecordedInputAlwaysFitsTheLimit() {
    Random random = new Random(7);
    for (int i = 0; i < 300; i++) {
      List<ModelInput> messages = new ArrayList<>();
      for (int n = random.nextInt(60); n > 0; n--) {
        String text = TEXTS[random.nextInt(TEXTS.length)];
        messages.add(
            random.nextBoolean()
                ? ModelInput.of("user", text)
                : ModelInput.ofTool(text, text, text));
      }
      byte[] json =
          JsonMapper.shared()
              .writeValueAsString(ModelInput.truncateToFit(messages))
              .getBytes(StandardCharsets.UTF_8);
      assertThat(json.length)
          .as(String.valueOf(messages.size()))
          .isLessThanOrEqualTo(ModelInput.MAX_BYTES);
    }
  }
}
