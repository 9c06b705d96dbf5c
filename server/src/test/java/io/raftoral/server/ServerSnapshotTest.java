package io.raftoral.server;

import static io.raftoral.server.TestServers.assertNotApplied;
import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static io.raftoral.server.TestServers.failure;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.server.NotAppliedException.Reason;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests snapshots on real threads and files: on request, on close, concurrent and failing. */
class ServerSnapshotTest {
  @TempDir Path root;

  private final CompletableFuture<Boolean> release =
      new CompletableFuture<Boolean>().orTimeout(2, TimeUnit.MINUTES);
  private final AtomicInteger writing = new AtomicInteger();

  /** A later version of the application, in which commands have another effect. */
  private static final class ChangedJournal extends Journal {
    @Override
    public byte[] apply(byte[] command) {
      return super.apply(bytes(new String(command, UTF_8).repeat(2)));
    }
  }

  private final class BlockingJournal extends Journal {
    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      writing.incrementAndGet();
      release.join();
      super.writeSnapshot(out);
    }
  }

  private static final class FailingJournal extends Journal {
    final AtomicBoolean failNext = new AtomicBoolean(true);

    @Override
    public void writeSnapshot(OutputStream out) throws IOException {
      if (failNext.getAndSet(false)) {
        out.write(1);
        throw new IOException("no snapshot today");
      }
      super.writeSnapshot(out);
    }
  }

  @Test
  @Tag("long")
  void snapshotsOnRequestAndOnCloseKeepNewCodeFromReplayingOldCommands() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer first = servers.start("n1");
      first.submit(bytes("a")).join();
      first.snapshot().join();
      first.close();
      assertNotApplied(first.snapshot(), Reason.STOPPED, "closed");

      RaftServer second =
          servers.start(
              "n1",
              builder ->
                  builder
                      .stateMachine(new ChangedJournal())
                      .snapshotOnClose(Duration.ofMinutes(1)));
      second.submit(bytes("b")).join();
      second.close();
      assertThat(contents(servers.start("n1"))).isEqualTo("a,bb");
    }
  }

  @Test
  @Tag("long")
  void closeGivesUpASnapshotThatExceedsItsTimeLimit() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server =
          servers.start(
              "n1",
              builder ->
                  builder
                      .stateMachine(new BlockingJournal())
                      .snapshotOnClose(Duration.ofMillis(50)));
      server.submit(bytes("a")).join();
      server.close();
      assertThat(release.complete(true)).isTrue();
      assertThat(contents(servers.start("n1"))).isEqualTo("a");
      assertThat(root.resolve("n1/server/snapshot")).doesNotExist();
    }
  }

  @Test
  void commandsAndReadsContinueWhileACapturedStateIsWritten() {
    Journal concurrent =
        new Journal() {
          @Override
          public Optional<SnapshotWriter> captureSnapshot() {
            Journal copy = new BlockingJournal();
            copy.entries.addAll(entries);
            return Optional.of(copy::writeSnapshot);
          }
        };
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server = servers.start("n1", builder -> builder.stateMachine(concurrent));
      server.submit("first", bytes("a")).join();
      CompletableFuture<?> stored = server.snapshot();
      eventually().until(() -> writing.get() == 1);
      server.submit("second", bytes("b")).join();
      assertThat(contents(server)).isEqualTo("a,b");
      release.complete(true);
      stored.join();
      server.close();
      assertThat(contents(servers.start("n1"))).isEqualTo("a,b");
      assertThat(servers.journal("n1").restores).hasValue(1);
    }
  }

  @Test
  void failedSnapshotIsReportedAndRetried() {
    try (TestServers servers = new TestServers(root, 1)) {
      FailingJournal journal = new FailingJournal();
      RaftServer server =
          servers.start(
              "n1", builder -> builder.stateMachine(journal).snapshotThresholdBytes(1024));
      MeterRegistry registry = new SimpleMeterRegistry();
      new RaftServerMetrics(server).bindTo(registry);
      assertThat(failure(server.snapshot())).hasMessageContaining("no snapshot today");
      assertThat(root.resolve("n1/server")).isDirectoryNotContaining("glob:**{.tmp,snapshot}");

      journal.failNext.set(true);
      server.submit(bytes("a".repeat(2000))).join();
      eventually().until(() -> server.status().snapshotIndex() > 0);
      assertThat(registry.get("raftoral.server.snapshots.failed").functionCounter().count())
          .isEqualTo(2);
      assertThat(contents(server)).hasSize(2000);
    }
  }

  @Test
  void failedSnapshotForAFollowerIsRetried() {
    try (TestServers servers = new TestServers(root, 1)) {
      FailingJournal journal = new FailingJournal();
      journal.failNext.set(false);
      RaftServer leader =
          servers.start(
              "n1", builder -> builder.stateMachine(journal).snapshotThresholdBytes(1024));
      TestServers.compactLog(leader);
      journal.failNext.set(true);
      leader.addLearner("n2", servers.address("n2")).join();
      assertThat(contents(servers.start("n2"))).isEqualTo(contents(leader));
      assertThat(servers.journal("n2").restores).hasValue(1);
      assertThat(journal.failNext).isFalse();
    }
  }
}
