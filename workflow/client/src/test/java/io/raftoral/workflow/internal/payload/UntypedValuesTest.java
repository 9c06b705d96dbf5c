package io.raftoral.workflow.internal.payload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

@Isolated // replaces System.err
class UntypedValuesTest {
  record Event(Map<String, Object> attributes, Map<Object, String> keys, Object intact) {}

  static class Bean {
    public Object content = new UUID(1, 2);
    private int unwritten;
  }

  @Test
  void changedClassesAndLostFieldsAreLoggedOnceWithTheirRemedy() {
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      Event event = new Event(Map.of("a", List.of(5L)), Map.of(1, "a"), List.of(1, "a", 1L << 40));
      Bean bean = new Bean();
      for (; bean.unwritten < 3; bean.unwritten++) {
        Payloads.of(6).rejectingLoss().encode("it", Event.class, event);
        Payloads.of(6).encode("it", Bean.class, bean);
      }
      Payloads.of(6).encode("the last result", Object.class, event);
      await()
          .atMost(Duration.ofMinutes(1))
          .until(() -> log.toString(UTF_8).contains("the last result holds"));
    } finally {
      System.setErr(original);
    }
    assertThat(log.toString(UTF_8))
        .containsOnlyOnce("field \"attributes\"")
        .containsOnlyOnce("field \"keys\"")
        .containsOnlyOnce("field \"content\"")
        .containsOnlyOnce("field \"unwritten\"")
        .contains("java.lang.Long", "java.util.UUID", "declare its actual class")
        .doesNotContain("\"intact\"");
  }
}
