package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.storage.DataDirectory;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code restore --hold} and {@code recovery}, as an operator uses them. */
@Timeout(120)
class RecoveryCommandsTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);

  @TempDir private Path directory;

  private RaftoralNode start(String data) {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve(data))
        .register(ECHO)
        .start();
  }

  private CommandResult restore(String data, String... flags) {
    return run(
        List.of(
            "restore",
            "--from=" + directory.resolve("backup"),
            "--id=n1",
            "--peers=n1=127.0.0.1:0",
            "--data=" + directory.resolve(data)),
        flags);
  }

  private static CommandResult recovery(RaftoralNode node, String command, String... rest) {
    return run(List.of("recovery", command, "--peers", node.address()), rest);
  }

  private static CommandResult run(List<String> first, String... rest) {
    return CommandResult.of(Stream.concat(first.stream(), Stream.of(rest)).toArray(String[]::new));
  }

  @Test
  void heldWorkflowsAreResumedInSteps() throws IOException {
    try (RaftoralNode node = start("old")) {
      node.client().start(ECHO, "before", "").result();
      node.client().backup(directory.resolve("backup"), false);
    }
    assertThat(restore("unheld").err()).contains("Warning: restored without the hold");
    assertThat(restore("held", "--hold", "--rejoin").exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(restore("held", "--hold").err()).isEmpty();
    assertThat(DataDirectory.readIdentity(directory.resolve("held")).origin())
        .isNotEqualTo(DataDirectory.readIdentity(directory.resolve("unheld")).origin());

    try (RaftoralNode node = start("held")) {
      WorkflowHandle<String> run = node.client().start(ECHO, "a", "done");
      Path ids = directory.resolve("ids");
      assertThat(recovery(node, "resume", "--help").out()).contains("--except");
      assertThat(recovery(node, "resume").exitCode()).isEqualTo(ExitCode.USAGE);
      assertThat(recovery(node, "resume", "--except=" + ids).err()).contains("nothing was resumed");
      assertThat(recovery(node, "resume", "a").err()).contains("all workflows are held");
      assertThat(recovery(node, "status").out()).contains("held workflows    all", "from run 2");

      Files.writeString(ids, "\uFEFFa\r\nb c\n\n");
      assertThat(recovery(node, "resume", "--except=" + ids).out()).contains("held workflows    2");
      assertThat(recovery(node, "held").out().lines()).containsExactly("a", "b c");
      assertThat(CommandResult.of("workflow", "describe", "a", "--peers", node.address()).out())
          .contains("held after a restore");
      assertThat(recovery(node, "resume", "a").out()).contains("held workflows    1");
      assertThat(run.result()).isEqualTo("done");
      assertThat(recovery(node, "resume", "--all").out()).contains("held workflows    0");
      assertThat(recovery(node, "confirm-original-gone", "--json").out())
          .contains("\"originalGone\":true");
    }
  }
}
