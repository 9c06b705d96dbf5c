package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.driver.DriverThread;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.rocksdb.RocksStateStore;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.metrics.MetricsSource;
import io.raftoral.workflow.internal.spi.NodeSettings;
import io.raftoral.workflow.metrics.RaftoralMetrics;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A node is closed while it, or another member, replays the log or installs a snapshot. */
@Timeout(120)
class CloseDuringCatchUpTest {
  private static final WorkflowType<String, Integer> LENGTH =
      WorkflowType.of("length", 1, String.class, Integer.class, (_, input) -> input.length());
  private static final int INPUT_BYTES = 100_000;

  @TempDir private Path directory;
  private final CompletableFuture<Thread> blockedThread = new CompletableFuture<>();
  private final CompletableFuture<Boolean> release =
      new CompletableFuture<Boolean>().orTimeout(2, TimeUnit.MINUTES);
  private final List<String> events = new CopyOnWriteArrayList<>();

  /** Blocks the apply thread at the first checkpoint that it replays. */
  private final NodeListener blockingReplay =
      new NodeListener() {
        @Override
        public void checkpointApplied(String node, String workflowId, long position, long term) {
          blockApplyThread();
        }
      };

  private void blockApplyThread() {
    blockedThread.complete(Thread.currentThread());
    release.join();
    events.add("applied");
  }

  @AfterEach
  void releaseApplyThread() {
    release.complete(true);
  }

  @Test
  void closeWaitsForTheBatchBeingReplayedAndAppliesNoOther() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, LENGTH)) {
      String name = cluster.startAll().follower().name();
      cluster.stop(cluster.node(name));
      int runs = writeLog(cluster.leader(), 2 * DriverLimits.DEFAULTS.maxApplyBatchBytes());
      long lastIndex = raft(cluster.leader()).commit();

      cluster.others = (_, builder) -> builder.listener(blockingReplay);
      RaftoralNode node = cluster.start(name);
      await().atMost(TestCluster.MAX_WAIT).until(() -> raft(node).commit() >= lastIndex);
      closeWhileApplying(cluster, node);
      assertThat(node.health().appliedIndex()).isLessThan(lastIndex);

      cluster.others = (_, _) -> {};
      cluster.start(name);
      assertCaughtUp(cluster, name, runs);
    }
  }

  @Test
  @Tag("long")
  void closeWaitsForTheSnapshotBeingInstalled() throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, LENGTH)) {
      cluster.others = (_, builder) -> builder.logBytes(NodeSettings.MIN_LOG_BYTES);
      String name = cluster.startAll().follower().name();
      cluster.stop(cluster.node(name));
      RaftoralNode leader = cluster.leader();
      leader.client().queues().put("only-in-the-snapshot", QueueLimits.NONE);
      long queueIndex = raft(leader).commit();
      int runs = writeLog(leader, 3 * NodeSettings.MIN_LOG_BYTES);
      await().atMost(TestCluster.MAX_WAIT).until(() -> raft(leader).firstIndex() > queueIndex);
      // Without other members, no snapshot can arrive before the meters are bound.
      List<RaftoralNode> others = cluster.nodes();
      others.forEach(cluster::stop);

      RaftoralNode node = cluster.start(name);
      // The installation registers the queue's meters, on the apply thread.
      SimpleMeterRegistry registry = new SimpleMeterRegistry();
      registry
          .config()
          .onMeterAdded(meter -> {
            if (meter.getId().getTag("queue") != null) {
              blockApplyThread();
            }
          });
      new RaftoralMetrics(node).bindTo(registry);
      cluster.start(leader.name());
      assertThat(blockedThread.get().getStackTrace())
          .anyMatch(frame -> frame.getMethodName().equals("restore"));
      closeWhileApplying(cluster, node);

      others.stream()
          .filter(other -> !other.equals(leader))
          .forEach(other -> cluster.start(other.name()));
      cluster.start(name);
      assertCaughtUp(cluster, name, runs);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("long")
  void closingLeaderTransfersLeadershipToTheMemberThatIsNotReplaying(boolean everyNode)
      throws Exception {
    try (TestCluster cluster = new TestCluster(directory, 3, LENGTH)) {
      cluster.owners = everyNode ? Owners.EVERY_NODE : Owners.LEADER;
      // The test counts terms, so a short pause of the machine must not cause an election.
      Duration electionTimeout = Duration.ofSeconds(1);
      cluster.others = (_, builder) -> builder.electionTimeout(electionTimeout);
      RaftoralNode leader = cluster.startAll().leader();
      List<RaftoralNode> followers =
          cluster.nodes().stream().filter(node -> !node.equals(leader)).toList();
      // The follower with the lower ID would win a tie.
      String replaying = followers.getFirst().name();
      RaftoralNode ready = followers.getLast();
      cluster.stop(cluster.node(replaying));
      writeLog(leader, 2 * DriverLimits.DEFAULTS.maxApplyBatchBytes());

      cluster.others =
          (_, builder) -> builder.electionTimeout(electionTimeout).listener(blockingReplay);
      cluster.start(replaying);
      blockedThread.get();
      // Both followers have the whole log, and differ only in how much of it they have applied.
      Status before =
          await()
              .atMost(TestCluster.MAX_WAIT)
              .until(() -> raft(leader), CloseDuringCatchUpTest::isFullyReplicated);
      cluster.stop(leader);

      await().atMost(TestCluster.MAX_WAIT).until(() -> ready.health().leads());
      // A replaying leader would also transfer leadership eventually, but in a further term.
      assertThat(ready.health().term()).isEqualTo(before.term() + 1);
      assertThat(ready.client().start(LENGTH, "next", "abc").result()).isEqualTo(3);
      release.complete(true);
    }
  }

  /** Closes a node while its apply thread is blocked, and releases it once {@code close} waits. */
  private void closeWhileApplying(TestCluster cluster, RaftoralNode node) throws Exception {
    Thread applyThread = blockedThread.get();
    Thread closer =
        Thread.ofPlatform()
            .start(() -> {
              cluster.stop(node);
              events.add("closed");
            });
    await().atMost(TestCluster.MAX_WAIT).until(() -> !closer.isAlive() || awaitsWorkers(closer));
    Path state = DataDirectory.statePath(cluster.directory(node.name()));
    assertThatThrownBy(() -> RocksStateStore.open(state).close(), "the store must still be open")
        .isInstanceOfSatisfying(
            StorageException.class,
            e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.LOCKED));
    release.complete(true);
    closer.join();
    applyThread.join();

    assertThat(events).contains("applied").endsWith("closed");
  }

  private static boolean awaitsWorkers(Thread closer) {
    List<StackTraceElement> stack = Arrays.asList(closer.getStackTrace());
    return stack.stream().anyMatch(frame -> frame.getMethodName().equals("awaitTermination"))
        && stack.stream()
            .anyMatch(frame -> frame.getClassName().equals(DriverThread.class.getName()));
  }

  /** Completes runs whose inputs add up to more than {@code bytes}, and returns their number. */
  private static int writeLog(RaftoralNode leader, long bytes) {
    int runs = Math.toIntExact(bytes / INPUT_BYTES + 1);
    for (int i = 0; i < runs; i++) {
      leader.client().start(LENGTH, "run-" + i, "x".repeat(INPUT_BYTES)).result();
    }
    return runs;
  }

  private static void assertCaughtUp(TestCluster cluster, String name, int runs) {
    assertThat(cluster.node(name).client().start(LENGTH, "next", "abc").result()).isEqualTo(3);
    await()
        .atMost(TestCluster.MAX_WAIT)
        .untilAsserted(
            () -> assertThat(cluster.node(name).status().endedRuns()).isEqualTo(runs + 1));
    cluster.converged();
  }

  private static boolean isFullyReplicated(Status leader) {
    return leader.successors().stream()
            .filter(peer -> peer.replication() == Status.Replication.REPLICATE)
            .filter(peer -> peer.match() == leader.lastIndex())
            .count()
        == 2;
  }

  private static Status raft(RaftoralNode node) {
    return ((MetricsSource) node).measurements().raft();
  }
}
