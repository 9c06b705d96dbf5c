package io.raftoral.server;

import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static io.raftoral.server.TestServers.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests backup and restore after the loss of a majority, on real servers. */
class ServerBackupTest {
  @TempDir Path root;

  @Test
  @Tag("long")
  void restartedSurvivorIsBackedUpWithoutAQuorumAndRestoredAsANewCluster() {
    Path file = root.resolve("backup");
    RaftServerStatus before;
    try (TestServers old = new TestServers(root.resolve("old"), 3)) {
      old.startAll(builder -> builder);
      old.get("n3").submit("first", bytes("a")).join();
      old.get("n3").addLearner("n4", old.address("n4")).join();
      old.get("n3").submit(bytes("b")).join();
      Stream.of("n1", "n2", "n3").forEach(name -> old.get(name).close());
      old.start("n3").backup(file);
      before = old.get("n3").status();
    }
    try (TestServers restored = new TestServers(root.resolve("new"), 3)) {
      Stream.of("n1", "n2", "n3").forEach(name -> restored.builder(name).restore(file));
      restored.startAll(builder -> builder.bootstrap(BootstrapPolicy.NEVER));
      RaftServer server = restored.get("n1");
      assertThat(text(server.submit("first", bytes("a")))).isEqualTo("1");
      assertThat(text(server.submit(bytes("c")))).isEqualTo("3");
      assertThat(server.status().learners()).isEmpty();
      assertThat(server.status().term()).isGreaterThan(before.term() + 900_000);
      assertThat(server.status().appliedIndex())
          .isGreaterThan(before.appliedIndex() + Integer.MAX_VALUE);

      restored.get("n3").close();
      restored.start("n3", builder -> builder.dataDir(root.resolve("empty")));
      eventually()
          .untilAsserted(() ->
              assertThat(restored.events).anyMatch(event -> event.contains("start it with join")));
      try (RaftServer rejoined =
          RaftServer.builder("n3")
              .listen(restored.address("n3"))
              .join(restored.address("n1"))
              .dataDir(root.resolve("joined"))
              .stateMachine(new Journal())
              .electionTimeout(Duration.ofMillis(500))
              .requestTimeout(Duration.ofMinutes(1))
              .start()) {
        assertThat(contents(rejoined)).isEqualTo("a,b,c");
      }
    }
  }

  @Test
  @Tag("long")
  void serverOfAnEarlierRestoreDoesNotBringItsCommandsBack() {
    Path file = root.resolve("backup");
    try (TestServers old = new TestServers(root.resolve("old"), 1)) {
      old.start("n1").submit(bytes("a")).join();
      old.get("n1").backup(file);
    }
    try (TestServers servers = new TestServers(root, 3)) {
      Stream.of("n1", "n2", "n3")
          .forEach(name -> servers.builder(name).restoreId("first").restore(file));
      servers.startAll(builder -> builder);
      servers.get("n3").submit(bytes("discarded")).join();
      Stream.of("n1", "n2").forEach(name -> servers.get(name).close());
      for (String name : List.of("n1", "n2")) {
        Path again = root.resolve(name + "-again");
        servers.builder(name).dataDir(again).restoreId("second").restore(file);
        servers.start(name, builder -> builder.dataDir(again));
      }
      assertThat(contents(servers.get("n1"))).isEqualTo("a");
      assertThat(DataDirectory.readIdentity(root.resolve("n1-again")).origin())
          .isNotEqualTo(DataDirectory.readIdentity(root.resolve("n3")).origin());
    }
  }

  @Test
  void nothingIsOverwrittenAndEveryCorruptionIsRejected() throws IOException {
    Path file = root.resolve("backup");
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer empty = servers.start("n1", builder -> builder.bootstrap(BootstrapPolicy.NEVER));
      assertThatThrownBy(() -> empty.backup(file)).hasMessageContaining("has no data");
      empty.close();
      RaftServer server = servers.start("n1");
      server.submit(bytes("a")).join();
      server.backup(file);
      assertThatThrownBy(() -> server.backup(file)).hasMessageContaining("already exists");
      server.close();
      assertThatThrownBy(() -> server.backup(root.resolve("late")))
          .isInstanceOf(RaftServerException.class);
      assertThatThrownBy(() -> servers.builder("n1").restore(file))
          .hasMessageContaining("is not empty");

      RaftServerBuilder fresh = servers.builder("n1").dataDir(root.resolve("fresh"));
      byte[] intact = Files.readAllBytes(file);
      for (int at = 0; at < intact.length; at++) {
        byte[] flipped = intact.clone();
        flipped[at] ^= 4;
        for (byte[] corrupt : List.of(flipped, Arrays.copyOf(intact, at))) {
          Files.write(file, corrupt);
          assertThatThrownBy(() -> fresh.restore(file)).hasMessageContaining("is corrupt");
        }
      }
      assertThat(root.resolve("fresh")).doesNotExist();
    }
  }
}
