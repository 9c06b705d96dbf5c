package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;

/** Tests that generated commands are quoted correctly for any ID or value. */
class ShellTest {
  @Test
  void idsThatLookLikeOptionsFollowADoubleDash() {
    assertThat(Shell.command("workflow cancel").option("reason", "it's late").about("-x"))
        .isEqualTo("raftoral workflow cancel --reason='it'\\''s late' -- -x");
  }

  @Test
  void longValuesComeFromStandardInput() {
    String value = '"' + "x".repeat(20_000) + '"';
    assertThat(Shell.command("workflow signal").json("value", value).about("w", "go"))
        .isEqualTo("raftoral workflow signal --value=- w go <<'EOF'\n" + value + "\nEOF");
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void quotedArgumentsSurviveShellParsing() throws IOException, InterruptedException {
    for (String text :
        List.of(
            "a b",
            "$(touch x)`id`",
            "it's \"quoted\"",
            "line\nbreak",
            "\u202e<script>",
            "\\",
            "*?[a]",
            "")) {
      Process shell = new ProcessBuilder("sh", "-c", "printf %s " + Shell.quote(text)).start();
      assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .isEqualTo(text);
      assertThat(shell.waitFor()).isZero();
    }
  }
}
