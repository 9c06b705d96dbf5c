package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.console.BatchTask.BatchAction;
import io.raftoral.workflow.internal.support.ShellWords;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import tools.jackson.databind.node.StringNode;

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
      // Arguments would be encoded in the locale's character set, which may be ASCII.
      Process shell = new ProcessBuilder("sh").start();
      try (var script = shell.outputWriter(StandardCharsets.UTF_8)) {
        script.write("printf %s " + ShellWords.quote(text));
      }
      assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
          .isEqualTo(text);
      assertThat(shell.waitFor()).isZero();
    }
  }

  @Test
  @DisabledOnOs(OS.WINDOWS)
  void aBatchCommandSubstitutesOnlyTheId() throws IOException {
    for (String text : List.of("plain", "{}", "a '{}' b", "{} {1} {2}")) {
      assertThat(arguments(new BatchTask(BatchAction.CANCEL, text, null, null, null).command()))
          .containsExactly("cancel", "--reason=" + text, "order #2");

      BatchTask signal =
          new BatchTask(BatchAction.SIGNAL, null, null, "go", StringNode.valueOf(text));
      assertThat(arguments(signal.command()))
          .containsExactly("signal", "--value=\"" + text + '"', "order #2", "go");
      for (String stored : List.of(signal.command(), signal.legacyCommand())) {
        assertThat(arguments(signal.withoutValue(stored)))
            .containsExactly("signal", "--value=7", "order #2", "go");
      }
    }
  }

  private static List<String> arguments(String batchCommand) throws IOException {
    String script =
        "VALUE=7; printf '%s\\0' 'order #2' | "
            + batchCommand.replace("raftoral workflow", "printf '%s\\n'");
    try (var output = new ProcessBuilder("sh", "-c", script).start().inputReader()) {
      return output.lines().toList();
    }
  }
}
