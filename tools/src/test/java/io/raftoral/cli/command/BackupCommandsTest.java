package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.examples.samples.SampleWorkflows;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.storage.DataDirectory;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** {@code backup}, {@code inspect --backup} and {@code restore}, as an operator uses them. */
@Timeout(60)
class BackupCommandsTest {
  @TempDir private Path temporary;

  private static NodeBuilder node(Path data) {
    NodeBuilder builder =
        Raftoral.node("n1").listen("127.0.0.1:0").peers("n1=127.0.0.1:0").dataDir(data);
    SampleWorkflows.all(new MemoryLedger(), Duration.ZERO).forEach(builder::register);
    return builder;
  }

  @Test
  void aNodeThatNeverJoinedHasNothingToBackUp() {
    Path file = temporary.resolve("b.raftoral");
    int[] ports = {FreePorts.next(), FreePorts.next()};
    String own = "127.0.0.1:" + ports[0];
    try (RaftoralNode node =
        node(temporary.resolve("alone"))
            .listen(own)
            .peers("n1=" + own + ",n2=127.0.0.1:" + ports[1])
            .start()) {
      CommandResult backup =
          CommandResult.of(
              "backup",
              "--stale",
              "--peers",
              node.address(),
              "--out",
              file.toString(),
              "--timeout",
              "2s");

      assertThat(backup.exitCode()).as(backup.toString()).isNotZero();
      assertThat(backup.err()).contains("n1 has no data");
      assertThat(file).doesNotExist();
    }
  }

  @Test
  @Tag("long")
  void aRestoreKeepsTheNameOfTheBackupUnlessToldOtherwise() {
    Path file = temporary.resolve("b.raftoral");
    try (RaftoralNode node = node(temporary.resolve("old")).cluster("shop").start()) {
      CommandResult.of("backup", "--peers", node.address(), "--out", file.toString());
    }
    restore(file, "default");
    restore(file, "copy", "--cluster=staging");
    assertThat(DataDirectory.readIdentity(temporary.resolve("default")).cluster())
        .isEqualTo("shop");
    assertThat(DataDirectory.readIdentity(temporary.resolve("copy")).cluster())
        .isEqualTo("staging");
  }

  private void restore(Path file, String directory, String... options) {
    List<String> arguments =
        new ArrayList<>(List.of("restore", "--restore-id=1", "--id=n1", "--peers=n1=127.0.0.1:0"));
    arguments.addAll(List.of("--from=" + file, "--data=" + temporary.resolve(directory)));
    arguments.addAll(List.of(options));
    CommandResult result = CommandResult.of(arguments.toArray(String[]::new));
    assertThat(result.exitCode()).as(result.toString()).isZero();
  }

  @Test
  @Tag("long")
  void aBackupIsTakenInspectedAndRestored() throws Exception {
    String file = temporary.resolve("b.raftoral").toString();
    try (RaftoralNode node = node(temporary.resolve("old")).start()) {
      node.client().start("counter", "c", "{\"steps\":2,\"pauseMs\":0}").result();
      CommandResult backup = CommandResult.of("backup", "--peers", node.address(), "--out", file);
      assertThat(backup.exitCode()).as(backup.toString()).isZero();
      assertThat(backup.out()).contains("cluster    raftoral", "Complete and durable");
      assertThat(CommandResult.of("backup", "--peers", node.address(), "--out", file).err())
          .contains("will not be overwritten");
    }
    CommandResult inspected = CommandResult.of("inspect", "--backup", file, "--json");
    assertThat(inspected.exitCode()).as(inspected.toString()).isZero();
    assertThat(inspected.out()).contains("\"whole\":true", "\"cluster\":\"raftoral\"");

    Path data = temporary.resolve("new");
    String[] restore = {
      "restore",
      "--restore-id=1",
      "--from",
      file,
      "--id",
      "n1",
      "--peers",
      "n1=127.0.0.1:0",
      "--data",
      data.toString()
    };
    CommandResult restored = CommandResult.of(restore);
    assertThat(restored.exitCode()).as(restored.toString()).isZero();
    CommandResult again = CommandResult.of(restore);
    assertThat(again.exitCode()).isEqualTo(ExitCode.USAGE);
    assertThat(again.err()).contains("is not empty");
    assertThat(CommandResult.of("inspect", "--data", data.toString()).out())
        .contains("1 completed", "All checksums are valid.");
    try (RaftoralNode node = node(data).start()) {
      assertThat(node.client().handle("c").result()).contains("2");
    }

    byte[] bytes = Files.readAllBytes(Path.of(file));
    bytes[bytes.length / 2] ^= 1;
    Files.write(Path.of(file), bytes);
    CommandResult damaged = CommandResult.of("inspect", "--backup", file);
    assertThat(damaged.exitCode()).isEqualTo(ExitCode.FAILED);
    assertThat(damaged.err()).contains("is damaged");
  }
}
