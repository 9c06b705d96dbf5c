package io.raftoral.server;

import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static io.raftoral.server.TestServers.failure;
import static io.raftoral.server.TestServers.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.node.NodeAssembly;
import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.message.HardState;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.disk.DiskLogStore;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.platform.commons.util.ExceptionUtils;

/** Tests a server whose state machine keeps its state in its own file. */
class OnDiskStateTest {
  @TempDir Path root;

  /**
   * Counts commands. Only {@code flush} writes the file, so closing the server loses the later ones
   * like a crash.
   */
  private static class FileCounter implements ContextAwareStateMachine {
    final List<String> calls = new CopyOnWriteArrayList<>();
    final Path file;
    long count;
    long sequence;

    FileCounter(Path file) throws IOException {
      this.file = file;
      if (Files.exists(file)) {
        decode(Files.readAllBytes(file));
      }
    }

    private void decode(byte[] bytes) {
      count = ByteBuffer.wrap(bytes).getLong(0);
      sequence = ByteBuffer.wrap(bytes).getLong(8);
    }

    private byte[] encode() {
      return ByteBuffer.allocate(16).putLong(count).putLong(sequence).array();
    }

    @Override
    public byte[] apply(byte[] command, CommandContext context) {
      calls.add("apply");
      count++;
      sequence = context.sequence();
      return query(command);
    }

    @Override
    public byte[] query(byte[] query) {
      return bytes(String.valueOf(count));
    }

    @Override
    public OptionalLong flush() throws IOException {
      Files.write(file, encode());
      return OptionalLong.of(sequence);
    }

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      calls.add("writeSnapshot");
      out.write(encode());
    }

    @Override
    public void restore(InputStream in) throws IOException {
      calls.add("restore");
      decode(in.readAllBytes());
    }
  }

  private FileCounter counter(String name) throws IOException {
    return new FileCounter(root.resolve(name + ".counter"));
  }

  private static RaftServer start(TestServers servers, String name, RaftStateMachine machine) {
    return servers.start(
        name, builder -> builder.stateMachine(machine).snapshotThresholdBytes(1024));
  }

  @Test
  void restartAppliesOnlyTheCommandsThatTheStateLacks() throws IOException {
    try (TestServers servers = new TestServers(root, 1)) {
      FileCounter first = counter("n1");
      RaftServer server = start(servers, "n1", first);
      server.submit("in checkpoint", bytes("a")).join();
      server.snapshot().join();
      server.submit("in file", bytes("b")).join();
      first.flush();
      server.submit("in log", bytes("c")).join();
      server.close();
      assertThat(first.calls).containsOnly("apply");

      FileCounter second = counter("n1");
      server = start(servers, "n1", second);
      assertThat(text(server.submit("in checkpoint", bytes("a")))).isEqualTo("1");
      assertThat(failure(server.submit("in file", bytes("b"))))
          .isInstanceOfSatisfying(
              UnknownOutcomeException.class, e -> assertThat(e.isResultLost()).isTrue());
      assertThat(text(server.submit("in log", bytes("c")))).isEqualTo("3");
      assertThat(contents(server)).isEqualTo("3");
      assertThat(second.calls).containsExactly("apply");
    }
  }

  @Test
  void survivorWhoseStateIsAheadOfItsCommitIndexIsBackedUpWithoutAQuorum() throws IOException {
    Path backup = root.resolve("backup");
    try (TestServers servers = new TestServers(root, 2)) {
      FileCounter machine = counter("n1");
      RaftServer server = start(servers, "n1", machine);
      start(servers, "n2", counter("n2"));
      server.submit(bytes("a")).join();
      long storedCommit = server.status().appliedIndex();
      server.submit("last", bytes("b")).join();
      servers.get("n2").close();
      server.close();
      machine.flush();
      rewindCommitIndex(root.resolve("n1"), storedCommit);

      start(servers, "n1", counter("n1")).backup(backup);
    }
    try (TestServers servers = new TestServers(root.resolve("restored"), 1)) {
      servers.builder("n1").restore(backup);
      RaftServer server = start(servers, "n1", counter("restored"));
      assertThat(failure(server.submit("last", bytes("b"))))
          .isInstanceOfSatisfying(
              UnknownOutcomeException.class, e -> assertThat(e.isResultLost()).isTrue());
      assertThat(contents(server)).isEqualTo("2");
    }
  }

  /** The commit index is written lazily, so a crash under load leaves an earlier one. */
  private static void rewindCommitIndex(Path dataDir, long commit) {
    try (DataDirectory data = DataDirectory.open(dataDir, DataDirectory.readIdentity(dataDir));
        DiskLogStore store = DiskLogStore.open(data.logPath(), LogLayout.ROCKSDB)) {
      HardState earlier = store.open(NodeAssembly.GROUP).hardState().withCommit(commit);
      CompletableFuture<Boolean> written = new CompletableFuture<>();
      store.write(
          List.of(new LogStore.LogWrite(NodeAssembly.GROUP, earlier, null, List.of(), true)),
          new LogStore.Completion() {
            @Override
            public void written() {
              written.complete(true);
            }

            @Override
            public void failed(Throwable cause) {
              written.completeExceptionally(cause);
            }
          });
      written.join();
    }
  }

  @Test
  void interruptedRestoreIsRepeatedOnce() throws IOException {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer leader = start(servers, "n1", counter("n1"));
      TestServers.compactLog(leader);
      leader.addLearner("n2", servers.address("n2")).join();
      start(
          servers,
          "n2",
          new FileCounter(root.resolve("n2.counter")) {
            @Override
            public void restore(InputStream in) throws IOException {
              super.restore(in);
              count = -1;
              flush();
              throw new IOException("half restored");
            }
          });
      eventually()
          .until(() -> servers.events.stream().anyMatch(event -> event.contains("half restored")));

      for (List<String> expected : List.of(List.of("restore"), List.<String>of())) {
        FileCounter machine = counter("n2");
        try (RaftServer follower = start(servers, "n2", machine)) {
          assertThat(contents(follower)).isEqualTo(contents(leader));
          assertThat(machine.calls).isEqualTo(expected);
        }
      }
    }
  }

  @Test
  void stateThatDoesNotMatchTheDataDirectoryIsRejected() throws IOException {
    try (TestServers servers = new TestServers(root, 1)) {
      try (RaftServer server = start(servers, "n1", counter("n1"))) {
        server.submit(bytes("a")).join();
        server.snapshot().join();
      }
      assertThatThrownBy(() -> start(servers, "n1", counter("lost")))
          .hasMessageContaining("but now has 0");
      assertThatThrownBy(() -> start(servers, "n1", new Journal()))
          .hasMessageContaining("but now has 0");
      assertThatThrownBy(() ->
              servers
                  .builder("n1")
                  .stateMachine(counter("n1"))
                  .dataDir(root.resolve("empty"))
                  .start())
          .hasMessageContaining("no record of it");

      FileCounter foreign = counter("n1");
      foreign.sequence = 1L << 40;
      assertThat(failure(start(servers, "n1", foreign).submit(bytes("b"))))
          .hasMessageContaining("no command in the log has");
    }
  }

  /** A second sync can succeed although the first one lost writes. */
  @Test
  void flushIsNotRetriedAfterAnUndeclaredCheckedException() throws IOException {
    FileCounter machine =
        new FileCounter(root.resolve("counter")) {
          @Override
          public OptionalLong flush() throws IOException {
            if (calls.remove("apply")) {
              throw ExceptionUtils.throwAsUncheckedException(new SQLException("sync failed"));
            }
            return super.flush();
          }
        };
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server = start(servers, "n1", machine);
      server.submit(bytes("a")).join();
      failure(server.snapshot());
      server.snapshot().handle((stored, failed) -> true).join();

      assertThat(server.status().snapshotIndex()).isZero();
      eventually().until(() -> !server.status().running());
    }
  }

  @Test
  void failedFlushStopsTheServer() throws IOException {
    try (TestServers servers = new TestServers(root, 1)) {
      FileCounter machine = counter("n1");
      RaftServer server = start(servers, "n1", machine);
      Files.delete(machine.file);
      Files.createDirectory(machine.file);
      assertThat(failure(server.snapshot())).isInstanceOf(NotAppliedException.class);
      eventually()
          .until(() ->
              servers.events.stream()
                  .anyMatch(event -> event.matches("n1 failed: .*flush failed.*")));
    }
  }
}
