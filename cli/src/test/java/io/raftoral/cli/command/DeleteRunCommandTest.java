package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code workflow delete} against a node. */
@Timeout(60)
class DeleteRunCommandTest {
  private static final WorkflowType<String, String> TYPE =
      WorkflowType.of("w", 1, String.class, String.class, (context, input) -> context.receive("go", String.class));

  @Test
  void deletesAFinishedRunAndExplainsRefusals(@TempDir Path data) {
    try (RaftoralNode node = Raftoral.node("n1").listen("127.0.0.1:0").peers("n1=127.0.0.1:0").dataDir(data).register(TYPE).start()) {
      String peers = "--peers=" + node.address();
      var _ = node.client().start(TYPE, "a", "");
      long run = node.client().describe("a").summary().run();
      assertRefused(CommandResult.of("workflow", "delete", "a", peers), "it is still open");

      node.client().terminate("a", "test");
      assertRefused(CommandResult.of("workflow", "delete", "a", "--run=99", peers), "has no run 99");
      assertThat(CommandResult.of("workflow", "delete", "a", "--run=" + run, peers).out()).isEqualTo("run " + run + " of a is deleted\n");
      assertRefused(CommandResult.of("workflow", "delete", "a", peers), "workflow \"a\" has no run");

      var _ = node.client().start(TYPE, "a", "again");
      node.client().terminate("a", "test");
      assertThat(CommandResult.of("workflow", "delete", "a", "--json", peers).out()).containsPattern("\"accepted\" ?: ?true");
    }
  }

  private static void assertRefused(CommandResult result, String message) {
    assertThat(result.err()).contains(message);
    assertThat(result.exitCode()).isEqualTo(ExitCode.REFUSED);
  }
}
