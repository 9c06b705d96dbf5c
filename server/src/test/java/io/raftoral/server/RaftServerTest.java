package io.raftoral.server;

import static io.raftoral.server.TestServers.assertNotApplied;
import static io.raftoral.server.TestServers.bytes;
import static io.raftoral.server.TestServers.contents;
import static io.raftoral.server.TestServers.eventually;
import static io.raftoral.server.TestServers.failure;
import static io.raftoral.server.TestServers.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.proto.log.Workers;
import io.raftoral.server.NotAppliedException.Reason;
import io.raftoral.transport.testing.ThreadLimit;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the API of a single server, and of one without a quorum. */
@Tag("quick")
class RaftServerTest {
  @TempDir Path root;

  @ParameterizedTest
  @EnumSource(RaftServerBuilder.LogStorageType.class)
  void restartRecoversFromSnapshotAndLogAndKeepsRequestIds(RaftServerBuilder.LogStorageType type) {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer first =
          servers.start("n1", builder -> builder.logStore(type).snapshotThresholdBytes(1024));
      assertThat(text(first.submit("id", bytes("a")))).isEqualTo("1");
      first.submit(bytes("b".repeat(2000))).join();
      eventually().until(() -> first.status().snapshotIndex() > 0);
      first.submit(bytes("c")).join();
      first.close();
      assertNotApplied(first.submit(bytes("d")), Reason.STOPPED, "n1 is closed");
      assertNotApplied(first.read(new byte[0]), Reason.STOPPED, "n1 is closed");

      RaftServer second = servers.start("n1");
      assertThat(servers.journal("n1").restores).hasValue(1);
      assertThat(text(second.submit("id", bytes("a")))).isEqualTo("1");
      assertNotApplied(
          second.submit("id", bytes("other")), Reason.INVALID_REQUEST, "different command");
      assertThat(contents(second)).isEqualTo("a," + "b".repeat(2000) + ",c");
    }
  }

  @Test
  void eventsAndSnapshotsNeedNoNewThread() {
    try (TestServers servers = new TestServers(root, 2);
        ThreadLimit events = new ThreadLimit();
        ThreadLimit snapshots = new ThreadLimit()) {
      RaftServer server = servers.start("n1");
      events.reachIn(Workers.class);
      snapshots.reachIn(SnapshotJobs.class);
      servers.start("n2");
      eventually()
          .until(() ->
              !server.status().running()
                  || servers.events.stream().anyMatch(event -> event.startsWith("n1 sees")));

      server.submit(bytes("a")).join();
      server.snapshot().join();
      assertThat(server.status().snapshotIndex()).isPositive();
    }
  }

  @Test
  void throwingApplyStopsTheServerAndFixedCodeRecoversTheData() {
    try (TestServers servers = new TestServers(root, 1)) {
      Journal faulty =
          new Journal() {
            @Override
            public byte[] apply(byte[] command) {
              if (command.length > 1) {
                entries.add("half-applied");
                throw new IllegalStateException("boom");
              }
              return super.apply(command);
            }
          };
      RaftServer server = servers.start("n1", builder -> builder.stateMachine(faulty));
      server.submit(bytes("a")).join();
      assertThat(failure(server.submit(bytes("poison"))))
          .isInstanceOf(UnknownOutcomeException.class)
          .hasMessageContaining("boom");
      eventually()
          .until(() ->
              servers.events.stream()
                  .anyMatch(event ->
                      event.matches("n1 failed: .*apply threw .*boom for log entry \\d.*")));
      assertThat(server.status().running()).isFalse();
      assertNotApplied(server.read(new byte[0]), Reason.STOPPED, "boom");

      assertThat(contents(servers.start("n1"))).isEqualTo("a,poison");
    }
  }

  @Test
  void unreadableSnapshotPreventsTheStartAndStaysOnDisk() throws IOException {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server = servers.start("n1", builder -> builder.snapshotThresholdBytes(1024));
      server.submit(bytes("a".repeat(2000))).join();
      eventually().until(() -> server.status().snapshotIndex() > 0);
      server.close();
      Journal faulty =
          new Journal() {
            @Override
            public void restore(InputStream in) {
              throw new IllegalStateException("old format");
            }
          };
      assertThatThrownBy(() -> servers.start("n1", builder -> builder.stateMachine(faulty)))
          .isInstanceOf(RaftServerException.class)
          .hasMessageContainingAll("cannot restore", "old format");

      Path snapshot = root.resolve("n1/server/snapshot");
      byte[] intact = Files.readAllBytes(snapshot);
      byte[] flipped = intact.clone();
      flipped[1000] ^= 1;
      for (byte[] corrupt : List.of(flipped, Arrays.copyOf(intact, 500), new byte[0])) {
        Files.write(snapshot, corrupt);
        assertThatThrownBy(() -> servers.start("n1"))
            .hasMessageContainingAll(snapshot.toString(), "corrupt");
        assertThat(servers.journal("n1").restores).hasValue(0);
      }
      Files.write(snapshot, intact);
      assertThat(contents(servers.start("n1"))).hasSize(2000);
    }
  }

  @Test
  void invalidRequestsFailAloneAndAreCounted() {
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server = servers.start("n1", builder -> builder.maxCommandBytes(4));
      MeterRegistry registry = new SimpleMeterRegistry();
      new RaftServerMetrics(server).bindTo(registry);

      assertNotApplied(server.submit(bytes("12345")), Reason.TOO_LARGE, "maxCommandBytes is 4");
      assertNotApplied(server.read(bytes("12345")), Reason.TOO_LARGE, "maxCommandBytes is 4");
      assertNotApplied(server.read(bytes("?")), Reason.QUERY_FAILED, "unknown query");
      for (String id : List.of("", "x".repeat(256), "\ud800")) {
        assertThatThrownBy(() -> server.submit(id, bytes("a")))
            .isInstanceOf(IllegalArgumentException.class);
      }
      assertThat(text(server.submit("x".repeat(255), bytes("1234")))).isEqualTo("1");
      assertThat(text(server.submit(new byte[0]))).isEqualTo("2");

      assertThat(registry.get("raftoral.server.commands").tag("node", "n1").functionTimer().count())
          .isEqualTo(2);
      assertThat(
              registry
                  .get("raftoral.server.reads.failed")
                  .tag("outcome", "not_applied")
                  .functionCounter()
                  .count())
          .isEqualTo(2);
      assertThat(registry.get("raftoral.server.leader").gauge().value()).isEqualTo(1);
      assertThat(registry.get("raftoral.server.log.bytes").gauge().value()).isPositive();
      server.close();
      assertThat(registry.get("raftoral.server.running").gauge().value()).isZero();
      new RaftServerMetrics(servers.start("n1")).bindTo(registry);
      assertThat(registry.get("raftoral.server.running").gauge().value()).isEqualTo(1);
    }
  }

  @Test
  void withoutLeaderRequestsAreBoundedAndFailAsNotApplied() {
    try (TestServers servers = new TestServers(root, 3)) {
      RaftServer server =
          servers.start("n1", builder -> builder.maxCommandBytes(8).maxPending(2, 8));
      CompletableFuture<byte[]> waiting = server.submit(bytes("12345"));
      assertNotApplied(server.submit(bytes("1234")), Reason.OVERLOADED, "1 commands with 5 bytes");
      CompletableFuture<byte[]> second = server.submit(bytes("1"));
      assertNotApplied(server.submit(bytes("1")), Reason.OVERLOADED, "2 commands");
      List<CompletableFuture<byte[]>> reads =
          List.of(server.read(new byte[0]), server.read(new byte[0]));
      assertNotApplied(server.read(new byte[0]), Reason.OVERLOADED, "2 reads");
      server.close();
      Stream.concat(Stream.of(waiting, second), reads.stream())
          .forEach(each -> assertNotApplied(each, Reason.STOPPED, "closed"));

      RaftServer withShortTimeout =
          servers.start("n1", builder -> builder.requestTimeout(Duration.ofMillis(50)));
      assertNotApplied(withShortTimeout.submit(bytes("a")), Reason.UNAVAILABLE, "no leader");
      assertNotApplied(withShortTimeout.read(new byte[0]), Reason.UNAVAILABLE, "no leader");
      assertNotApplied(withShortTimeout.removeMember("n2"), Reason.UNAVAILABLE, "no leader");
    }
  }

  @Test
  void invalidSettingsAreRejectedWithTheirName() throws IOException {
    try (TestServers servers = new TestServers(root, 1)) {
      assertThatThrownBy(() -> RaftServer.builder("a b")).hasMessageContaining("server name");
      assertThatThrownBy(() -> RaftServer.builder("n1").start()).hasMessage("dataDir is required");
      assertThatThrownBy(() -> servers.builder("n1").peers("n2=127.0.0.1:1"))
          .hasMessageContaining("must include this server");
      assertThatThrownBy(() -> servers.builder("n1").peers("n1=127.0.0.1:1,n2=127.0.0.1:1"))
          .hasMessageContaining("repeats");
      assertThatThrownBy(() -> servers.builder("n1").peers("n1"))
          .hasMessageContaining("name=host:port");
      assertThatThrownBy(() -> servers.builder("n1").join(servers.address("n2")).start())
          .hasMessageContaining("either peers");
      assertThatThrownBy(() -> servers.builder("n1").listen("0.0.0.0:7101").start())
          .hasMessageContaining("insecure()");

      assertThatThrownBy(
              () -> servers.builder("n1").requestIdRetention(Duration.ofSeconds(31)).start())
          .hasMessageContaining("three times the requestTimeout");

      RaftServer server = servers.start("n1");
      assertThatThrownBy(() -> server.readLocal(new byte[0], 3))
          .hasMessageContaining("not a sequence number");
      assertThatThrownBy(() -> server.addVoter("n2", "0.0.0.0:7101"))
          .hasMessageContaining("insecure()");
      assertThatThrownBy(() -> servers.builder("n1").start())
          .isInstanceOf(RaftServerException.class)
          .hasMessageContaining("already open");
      assertThatThrownBy(() -> servers.builder("n1").dataDir(root.resolve("other")).start())
          .hasMessageContaining("port in use");
      server.submit(bytes("a")).join();
      assertThatThrownBy(() -> servers.builder("n2").requestTimeout(Duration.ofMillis(1)).start())
          .hasMessageContaining("addVoter");
      server.close();
      Files.createDirectory(root.resolve("n1/state"));
      assertThatThrownBy(() -> servers.start("n1")).hasMessageContaining("workflow node");
    }
  }

  @Test
  void retryIsDeduplicatedAfterLargeResultsOrManyCommands() {
    AtomicInteger applied = new AtomicInteger();
    RaftStateMachine machine =
        new Journal() {
          @Override
          public byte[] apply(byte[] command) {
            applied.incrementAndGet();
            return new byte[command.length << 20];
          }
        };
    try (TestServers servers = new TestServers(root, 1)) {
      RaftServer server =
          servers.start(
              "n1",
              builder ->
                  builder
                      .stateMachine(machine)
                      .maxPending(200_000, 1 << 20)
                      .requestTimeout(Duration.ofMinutes(10)));
      server.submit("small", new byte[0]).join();
      IntStream.range(0, 34).forEach(i -> server.submit("large" + i, new byte[1]).join());
      IntStream.range(0, 100_000)
          .mapToObj(i -> server.submit("id" + i, new byte[0]))
          .toList()
          .forEach(CompletableFuture::join);
      server.snapshot().join();
      server.close();

      RaftServer restarted = servers.start("n1", builder -> builder.stateMachine(machine));
      assertThat(restarted.submit("small", new byte[0]).join()).isEmpty();
      assertThat(restarted.submit("large33", new byte[1]).join()).hasSize(1 << 20);
      assertThat(failure(restarted.submit("large0", new byte[1])))
          .isInstanceOfSatisfying(
              UnknownOutcomeException.class, e -> assertThat(e.isResultLost()).isTrue());
      assertThat(applied).hasValue(100_035);
    }
  }
}
