package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.server.RaftServer;
import io.raftoral.server.RaftServerBuilder;
import io.raftoral.server.RaftStateMachine;
import io.raftoral.transport.testing.FreePorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** {@code inspect} and {@code cluster} against standalone Raft servers. */
class ServerCommandsTest {
  @TempDir private Path root;

  private static final class LastCommand implements RaftStateMachine {
    private byte[] last = {};

    @Override
    public byte[] apply(byte[] command) {
      last = command;
      return last;
    }

    @Override
    public byte[] query(byte[] query) {
      return last;
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      out.write(last);
    }

    @Override
    public void restore(InputStream in) throws IOException {
      last = in.readAllBytes();
    }
  }

  private RaftServerBuilder server(String name) {
    return RaftServer.builder(name)
        .dataDir(root.resolve(name))
        .stateMachine(new LastCommand())
        .requestTimeout(Duration.ofMinutes(1));
  }

  private static String succeeded(CommandResult result) {
    assertThat(result.exitCode()).as(result.toString()).isZero();
    return result.out();
  }

  private static CommandResult cluster(String address, String command) {
    return CommandResult.of(("cluster " + command + " --timeout 1m --peers " + address).split(" "));
  }

  private static String freeAddress() {
    return "127.0.0.1:" + FreePorts.find(1).getFirst();
  }

  @Test
  void inspectDescribesDirectoriesAndBackupsAndFindsDamage() throws IOException {
    String peers = "n1=" + freeAddress();
    Path backup = root.resolve("backup");
    try (RaftServer server = server("n1").peers(peers).start()) {
      server.submit(new byte[] {1}).join();
      server.backup(backup);
      assertThat(succeeded(CommandResult.of("inspect", "--data", root.resolve("n1").toString())))
          .contains("RaftServer", "no stored snapshot", "All checksums are valid.");
    }
    assertThat(succeeded(CommandResult.of("inspect", "--backup", backup.toString())))
        .contains("RaftServer backup");

    Path restored = root.resolve("r1");
    server("r1").peers("r1=" + freeAddress()).restore(backup);
    assertThat(succeeded(CommandResult.of("inspect", "--json", "--data", restored.toString())))
        .contains("\"type\":\"server\"", "\"node\":\"r1\"");
    Files.write(restored.resolve("server/snapshot"), new byte[1], StandardOpenOption.APPEND);
    assertThat(CommandResult.of("inspect", "--data", restored.toString()).err())
        .contains("is corrupt");
    Files.delete(restored.resolve("server/snapshot"));
    assertThat(CommandResult.of("inspect", "--data", restored.toString()).err())
        .contains("is missing");
  }

  @Test
  void clusterCommandsReplaceTheLeader() {
    String first = freeAddress();
    try (RaftServer n1 = server("n1").peers("n1=" + first).start()) {
      n1.submit(new byte[] {1}).join();
      succeeded(cluster(first, "add --learner n2=" + freeAddress()));
      assertThat(succeeded(cluster(first, "status")))
          .containsPattern("n1 .* leader")
          .containsPattern("n2 .* unreachable");
      assertThat(cluster(first, "remove n9").err()).contains("no node is named n9");
      String second = freeAddress();
      succeeded(cluster(first, "move n2=" + second));
      try (RaftServer n2 = server("n2").listen(second).join(first).start()) {
        succeeded(cluster(second, "promote n2"));
        succeeded(cluster(first, "remove n1"));
        assertThat(succeeded(cluster(second, "status --json")))
            .contains("\"leader\":\"n2\"")
            .doesNotContain("n1");
        assertThat(n2.read(new byte[0]).join()).containsExactly(1);
      }
    }
  }
}
