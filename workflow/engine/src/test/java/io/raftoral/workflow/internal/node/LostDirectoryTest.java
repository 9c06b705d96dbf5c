package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Nodes lose their data directory and restart with the same settings, while the cluster is under
 * load.
 */
@Timeout(180)
class LostDirectoryTest {
  private static final WorkflowType<Integer, Integer> TWICE =
      WorkflowType.of("twice", 1, Integer.class, Integer.class, (context, n) -> 2 * n);

  @TempDir private Path directory;

  /** Runs one workflow after the other until it is closed, and counts those that ended. */
  private static final class Load implements AutoCloseable {
    private final AtomicBoolean running = new AtomicBoolean(true);
    private final AtomicInteger ended = new AtomicInteger();
    private final CompletableFuture<?> done;

    Load(TestCluster cluster) {
      done =
          CompletableFuture.runAsync(
              () -> {
                try (RaftoralClient client = cluster.remote()) {
                  for (int i = 0; running.get(); i++) {
                    assertThat(client.start(TWICE, "load-" + i, i).result(TestCluster.MAX_WAIT))
                        .isEqualTo(2 * i);
                    ended.incrementAndGet();
                  }
                }
              },
              task -> Thread.ofPlatform().start(task));
    }

    void awaitProgress() {
      int before = ended.get();
      await().atMost(TestCluster.MAX_WAIT).until(() -> ended.get() > before + 20 || done.isDone());
    }

    @Override
    public void close() {
      running.set(false);
      done.join();
    }
  }

  private static void delete(Path directory) {
    try (var files = Files.walk(directory)) {
      for (Path each : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(each);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void awaitRole(TestCluster cluster, String node, String role) {
    await(node + " is " + role)
        .atMost(TestCluster.MAX_WAIT)
        .ignoreExceptions()
        .until(
            () ->
                cluster.leader().client().clusterStatus().nodes().stream()
                    .filter(status -> status.node().equals(node))
                    .map(NodeStatus::role)
                    .toList(),
            List.of(role)::equals);
  }

  @Test
  @Tag("long")
  void everyNodeInTurnLosesItsDirectoryAndNothingIsMissing() {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll()) {
      int ended;
      try (Load load = new Load(cluster)) {
        load.awaitProgress();
        String follower = cluster.follower().name();
        cluster.kill(cluster.node(follower));
        delete(cluster.directory(follower));
        cluster.start(follower);
        awaitRole(cluster, follower, "follower");
        load.awaitProgress();

        String leader = cluster.leader().name();
        cluster.kill(cluster.node(leader));
        delete(cluster.directory(leader));
        cluster.start(leader);
        awaitRole(cluster, leader, "follower");
        load.awaitProgress();

        // Kill the third node, so that the cluster depends on the two recovered ones.
        String third =
            cluster.nodes().stream()
                .map(RaftoralNode::name)
                .filter(name -> !name.equals(follower) && !name.equals(leader))
                .findFirst()
                .orElseThrow();
        cluster.kill(cluster.node(third));
        load.awaitProgress();
        delete(cluster.directory(third));
        cluster.start(third);
        awaitRole(cluster, third, "follower");
        load.awaitProgress();
        ended = load.ended.get();
      }
      assertThat(cluster.converged().nodes()).hasSize(3);
      RaftoralNode leader = cluster.leader();
      for (int i = 0; i < ended; i++) {
        assertThat(leader.client().handle("load-" + i, Integer.class).result()).isEqualTo(2 * i);
      }
    }
  }

  /** Rolling restarts rely on the {@code caughtUp} flag of a node's health. */
  @Test
  void aWipedNodeIsNotCaughtUpUntilAMajorityAdmitsIt() {
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll()) {
      RaftoralNode leader = cluster.leader();
      RaftoralNode lost = cluster.follower();
      RaftoralNode other =
          cluster.nodes().stream()
              .filter(node -> !node.equals(leader) && !node.equals(lost))
              .findFirst()
              .orElseThrow();
      cluster.kill(lost);
      delete(cluster.directory(lost.name()));
      cluster.kill(other);
      RaftoralNode restartedNode = cluster.start(lost.name());

      // Wait until the node knows the leader, or the leader has stepped down.
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> restartedNode.health().leader() != null || leader.health().leader() == null);
      assertThat(restartedNode.health().caughtUp()).isFalse();

      cluster.start(other.name());
      await().atMost(TestCluster.MAX_WAIT).until(() -> restartedNode.health().caughtUp());
    }
  }

  @Test
  @Tag("long")
  void aLearnerRecoversFromLosingItsDirectory() {
    String address = "127.0.0.1:" + FreePorts.next();
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll();
        Load load = new Load(cluster)) {
      cluster.leader().client().addNode("n4", address, false);
      start(cluster, address).kill();
      delete(directory.resolve("n4"));
      load.awaitProgress();
      try (RaftoralNode restartedNode = start(cluster, address)) {
        load.awaitProgress();
        int last = load.ended.get() - 1;
        await()
            .atMost(TestCluster.MAX_WAIT)
            .ignoreExceptions()
            .until(
                () -> restartedNode.client().handle("load-" + last, Integer.class).result(),
                result -> result == 2 * last);
        assertThat(restartedNode.status().appliedIndex()).isPositive();
      }
    }
  }

  private RaftoralNode start(TestCluster cluster, String address) {
    RaftoralNode node =
        Raftoral.node("n4")
            .listen(address)
            .join(String.join(",", cluster.addresses()))
            .dataDir(directory.resolve("n4"))
            .electionTimeout(TestCluster.ELECTION_TIMEOUT)
            .register(TWICE)
            .start();
    await().atMost(TestCluster.MAX_WAIT).until(() -> node.status().appliedIndex() > 0);
    return node;
  }

  @Test
  @Tag("long")
  void aWipedNodeCanRecoverFromABackupOfTheRunningCluster() {
    Path file = directory.resolve("backup");
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll();
        Load load = new Load(cluster)) {
      load.awaitProgress();
      cluster.leader().client().backup(file, false);
      String lost = cluster.follower().name();
      cluster.kill(cluster.node(lost));
      delete(cluster.directory(lost));
      load.awaitProgress();
      cluster.builder(lost).rejoin(file);
      cluster.start(lost);
      awaitRole(cluster, lost, "follower");
      load.awaitProgress();
    }
  }

  /** Also tests the runbook's recovery procedure. */
  @Test
  @Tag("long")
  void aNodeWithDataDoesNotFollowAClusterBootstrappedWithoutIt() {
    Path file = directory.resolve("backup");
    try (TestCluster cluster = new TestCluster(directory, 3, TWICE).startAll()) {
      assertThat(cluster.leader().client().start(TWICE, "paid", 21).result()).isEqualTo(42);
      cluster.converged();
      cluster.killAll();
      delete(cluster.directory("n1"));
      delete(cluster.directory("n2"));
      cluster.others = (_, builder) -> builder.bootstrap(BootstrapPolicy.MAJORITY);
      cluster.start("n1");
      cluster.start("n2");
      assertThat(cluster.leader().client().start(TWICE, "later", 1).result()).isEqualTo(2);

      RaftoralNode third = cluster.start("n3");
      await().atMost(TestCluster.MAX_WAIT).until(() -> third.health().failure() != null);
      assertThat(third.health().failure()).contains("founded anew", "backup", "empty directory");

      cluster.killAll();
      cluster.start("n3").client().backup(file, true);
      cluster.killAll();
      for (String name : List.of("n1", "n2", "n3")) {
        delete(cluster.directory(name));
        cluster.builder(name).restoreId("test").restore(file);
      }
      cluster.startAll();
      assertThat(cluster.leader().client().handle("paid", Integer.class).result()).isEqualTo(42);
    }
  }
}
