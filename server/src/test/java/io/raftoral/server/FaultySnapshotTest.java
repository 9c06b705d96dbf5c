package io.raftoral.server;

import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static io.raftoral.server.TestServers.failure;
import static io.raftoral.server.TestServers.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.server.internal.SnapshotStore;
import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.junit.platform.commons.util.ExceptionUtils;

/**
 * Tests snapshots that fail with an error or hang, and changes between states in memory and on
 * disk.
 */
class FaultySnapshotTest {
  @TempDir Path root;

  @Test
  void errorInWriteSnapshotStopsNoServer() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server =
          servers.start(
              "n1",
              builder ->
                  builder.stateMachine(
                      new Journal() {
                        @Override
                        public void writeSnapshot(OutputStream out) {
                          throw new NoClassDefFoundError("Serializer");
                        }
                      }));
      server.submit(bytes("a")).join();
      assertThat(failure(server.snapshot()))
          .hasMessageContaining("cannot write a snapshot")
          .hasCauseInstanceOf(NoClassDefFoundError.class);
      assertThat(text(server.submit(bytes("b")))).isEqualTo("2");
      assertThat(root.resolve("n1/server")).isDirectoryNotContaining("glob:**.tmp");
    }
  }

  /** A state machine that is written in Kotlin can throw any exception. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void undeclaredCheckedExceptionFailsOnlyOneSnapshot(boolean concurrent) {
    AtomicBoolean broken = new AtomicBoolean();
    Journal journal =
        new Journal() {
          @Override
          public void writeSnapshot(OutputStream out) throws IOException {
            if (broken.get()) {
              throw ExceptionUtils.throwAsUncheckedException(new SQLException("locked"));
            }
            super.writeSnapshot(out);
          }

          @Override
          public Optional<SnapshotWriter> captureSnapshot() {
            return concurrent ? Optional.of(this::writeSnapshot) : Optional.empty();
          }
        };
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server = servers.start("n1", builder -> builder.stateMachine(journal));
      server.submit(bytes("a")).join();
      broken.set(true);
      assertThat(failure(server.snapshot().orTimeout(2, TimeUnit.MINUTES)))
          .hasCauseInstanceOf(SQLException.class);
      assertThat(root.resolve("n1/server")).isDirectoryNotContaining("glob:**.tmp");

      broken.set(false);
      server.snapshot().join();
      assertThat(server.status().snapshotIndex()).isPositive();
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void hungSnapshotIsReportedAndTheClusterContinues(boolean concurrent) {
    CompletableFuture<Boolean> release =
        new CompletableFuture<Boolean>().orTimeout(2, TimeUnit.MINUTES);
    try (TestServers servers = new TestServers(root, 3);
        RaftClient client =
            RaftClient.builder(servers.address("n1"))
                .requestTimeout(Duration.ofMinutes(1))
                .build()) {
      servers.startAll(builder ->
          builder
              .acceptClients()
              .stateMachine(
                  new Journal() {
                    @Override
                    public void writeSnapshot(OutputStream out) {
                      release.join();
                    }

                    @Override
                    public Optional<SnapshotWriter> captureSnapshot() {
                      return concurrent ? Optional.of(this::writeSnapshot) : Optional.empty();
                    }
                  }));
      client.submit(bytes("a")).join();
      RaftServer hung = servers.get(servers.leader());
      MeterRegistry registry = new SimpleMeterRegistry();
      new RaftServerMetrics(hung).bindTo(registry);
      Gauge stalled = registry.get("raftoral.server.snapshot.stalled").gauge();
      CompletableFuture<?> stored = hung.snapshot();

      eventually().until(() -> stalled.value() == 1 && (concurrent || !hung.status().isLeader()));
      assertThat(text(client.submit(bytes("b")))).isEqualTo("2");
      release.complete(true);
      stored.join();
      eventually().until(() -> stalled.value() == 0);
    }
  }

  /** Reads the snapshots of {@link Journal}, which have no sequence number. */
  private static final class OnDiskJournal extends Journal {
    private long sequence;

    @Override
    public byte[] apply(byte[] command, CommandContext context) {
      sequence = context.sequence();
      return apply(command);
    }

    @Override
    public OptionalLong flush() {
      return OptionalLong.of(sequence);
    }
  }

  @Test
  void rollbackFromAStateOnDiskHasTheRightStateOrIsRefused() {
    try (TestServers servers = new TestServers(root, 1)) {
      try (RaftServer inMemory = servers.start("n1")) {
        inMemory.submit(bytes("a")).join();
        inMemory.snapshot().join();
      }
      try (RaftServer onDisk =
          servers.start("n1", builder -> builder.stateMachine(new OnDiskJournal()))) {
        onDisk.snapshot().join();
        onDisk.submit(bytes("b")).join();
      }
      try (RaftServer rolledBack = servers.start("n1")) {
        assertThat(contents(rolledBack)).isEqualTo("a,b");
      }
      try (RaftServer onDisk =
          servers.start("n1", builder -> builder.stateMachine(new OnDiskJournal()))) {
        assertThat(contents(onDisk)).isEqualTo("a,b");
        onDisk.snapshot().join();
      }
      assertThatThrownBy(() -> servers.start("n1")).hasMessageContaining("had flushed its state");
    }
  }

  /** Release 0.5.0 wrote such a checkpoint when a server moved from memory to disk. */
  @Test
  void checkpointWithoutASequenceNumberIsRefusedForAStateInMemory() throws IOException {
    try (TestServers servers = new TestServers(root, 1)) {
      try (RaftServer server = servers.start("n1")) {
        server.submit(bytes("a")).join();
        server.snapshot().join();
      }
      Path directory = root.resolve("n1");
      try (DataDirectory data =
              DataDirectory.open(directory, DataDirectory.readIdentity(directory));
          SnapshotStore.Blob full = new ReadOnlyBlob(directory.resolve("server/snapshot"));
          SnapshotStore.Blob checkpoint = new ServerFiles(data).create()) {
        SnapshotFormat.write(
            checkpoint,
            SnapshotFormat.open(full, () -> {}).contents().asCheckpoint(0),
            out -> {},
            () -> {});
        checkpoint.commit();
      }
      assertThatThrownBy(() -> servers.start("n1"))
          .hasMessageContaining("keeps its state in memory");
    }
  }
}
