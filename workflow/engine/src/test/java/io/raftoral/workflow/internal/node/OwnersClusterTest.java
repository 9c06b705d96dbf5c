package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.NodeListener;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowHandle;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each node of a real cluster owns a share of the workflows. */
class OwnersClusterTest {
  private static final int ORDERS = 60;

  @TempDir Path directory;

  /** The nodes that have charged each order, in sequence. */
  private final Map<String, List<String>> charged = new ConcurrentHashMap<>();

  private final WorkflowType<String, String> orders =
      WorkflowType.of(
          "order",
          1,
          String.class,
          String.class,
          (context, order) ->
              context
                  .sideEffect("charge", String.class, this::charge)
                  .withTimeout(Duration.ofMinutes(10))
                  .call());

  private String charge(EffectContext effect) {
    charged.computeIfAbsent(effect.workflowId(), any -> new ArrayList<>()).add(effect.node());
    return effect.node();
  }

  private static void awaitShares(TestCluster cluster, int nodes) {
    await()
        .atMost(TestCluster.MAX_WAIT)
        .until(
            () ->
                cluster.nodes().getFirst().client().clusterStatus().nodes().stream()
                    .mapToDouble(NodeStatus::share)
                    .filter(share -> share > 0.9 / nodes)
                    .count(),
            count -> count == nodes);
  }

  private Map<String, Long> runOrdersAndCountByNode(TestCluster cluster, String prefix) {
    List<WorkflowHandle<String>> handles = new ArrayList<>();
    for (int i = 0; i < ORDERS; i++) {
      RaftoralNode contactedNode = cluster.nodes().get(i % cluster.nodes().size());
      handles.add(contactedNode.client().start(orders, prefix + i, ""));
    }
    return handles.stream()
        .collect(Collectors.groupingBy(WorkflowHandle::result, Collectors.counting()));
  }

  @Test
  @Tag("long")
  void eachNodeRunsItsShareAndADeadNodesShareFailsOver() {
    try (TestCluster cluster = new TestCluster(directory, 3, orders)) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.startAll();
      awaitShares(cluster, 3);
      assertThat(runOrdersAndCountByNode(cluster, "first-"))
          .hasSize(3)
          .allSatisfy((node, count) -> assertThat(count).isGreaterThan(5));

      cluster.kill(cluster.follower());
      assertThat(runOrdersAndCountByNode(cluster, "second-")).hasSize(2);
      awaitShares(cluster, 2);
      assertThat(charged.values()).allSatisfy(nodes -> assertThat(nodes).hasSize(1));
    }
  }

  /** The number of calls of {@link #pay} that have started. */
  private final AtomicInteger startedPayments = new AtomicInteger();

  private final AtomicInteger interrupted = new AtomicInteger();
  private final CountDownLatch releasePayments = new CountDownLatch(1);

  private final WorkflowType<String, String> slow =
      WorkflowType.of(
          "slow",
          1,
          String.class,
          String.class,
          (context, order) ->
              context
                  .sideEffect("pay", String.class, this::pay)
                  .withTimeout(Duration.ofMinutes(10))
                  .call());

  private String pay(EffectContext effect) throws InterruptedException {
    startedPayments.incrementAndGet();
    try {
      releasePayments.await();
    } catch (InterruptedException interruption) {
      interrupted.incrementAndGet();
      throw interruption;
    }
    return charge(effect);
  }

  private static double share(RaftoralNode contactedNode, String name) {
    return contactedNode.client().clusterStatus().nodes().stream()
        .filter(node -> node.node().equals(name))
        .findFirst()
        .orElseThrow()
        .share();
  }

  @Test
  @Tag("long")
  void aNodeThatClosesLetsItsEffectsEndAndInterruptsNoOthers() {
    try (TestCluster cluster = new TestCluster(directory, 3, slow)) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.startAll();
      awaitShares(cluster, 3);
      RaftoralNode leader = cluster.leader();
      RaftoralNode other = cluster.follower();
      List<WorkflowHandle<String>> handles = new ArrayList<>();
      for (int i = 0; i < ORDERS; i++) {
        handles.add(other.client().start(slow, "slow-" + i, ""));
      }
      await().atMost(TestCluster.MAX_WAIT).until(startedPayments::get, count -> count == ORDERS);

      CompletableFuture<Void> closing =
          CompletableFuture.runAsync(
              () -> leader.close(TestCluster.MAX_WAIT), task -> Thread.ofPlatform().start(task));
      // Wait until the closing node has handed off all slots except those with in-flight effects.
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> share(other, leader.name()), share -> share < 0.1);
      assertThat(interrupted).hasValue(0);
      assertThat(closing).isNotDone();

      releasePayments.countDown();
      closing.join();
      assertThat(handles.stream().map(WorkflowHandle::result))
          .as("the nodes that executed the payments")
          .contains(leader.name(), other.name());
      assertThat(charged.values())
          .hasSize(ORDERS)
          .allSatisfy(nodes -> assertThat(nodes).hasSize(1));
      assertThat(interrupted).hasValue(0);
    }
  }

  @Test
  @Tag("long")
  void ownershipRevertsToTheLeaderWhenOneMemberOptsOut() {
    try (TestCluster cluster = new TestCluster(directory, 3, orders)) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.startAll();
      awaitShares(cluster, 3);
      cluster.owners = Owners.LEADER;
      String restarted = cluster.follower().name();
      cluster.stop(cluster.node(restarted));
      cluster.start(restarted);
      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(
              () ->
                  cluster.node(restarted).client().clusterStatus().nodes().stream()
                      .filter(node -> node.share() == 1)
                      .toList(),
              all -> all.size() == 1 && all.getFirst().role().equals("leader"));
      assertThat(runOrdersAndCountByNode(cluster, "one-")).hasSize(1);

      RaftoralNode leader = cluster.leader();
      CompletableFuture<Void> closing = closeWithLongTimeout(leader);
      await().atMost(TestCluster.MAX_WAIT).until(closing::isDone);
      cluster.stop(leader);
      assertThat(runOrdersAndCountByNode(cluster, "next-"))
          .hasSize(1)
          .doesNotContainKey(leader.name());
    }
  }

  private static CompletableFuture<Void> closeWithLongTimeout(RaftoralNode node) {
    return CompletableFuture.runAsync(
        () -> node.close(Duration.ofHours(1)), task -> Thread.ofPlatform().daemon().start(task));
  }

  @Test
  void nodesThatAllCloseAtOnceDoNotWaitForOneAnother() {
    try (TestCluster cluster = new TestCluster(directory, 3, orders)) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.startAll();
      awaitShares(cluster, 3);

      List<CompletableFuture<Void>> closing =
          cluster.nodes().stream().map(OwnersClusterTest::closeWithLongTimeout).toList();

      await()
          .atMost(TestCluster.MAX_WAIT)
          .until(() -> closing.stream().allMatch(CompletableFuture::isDone));
      assertThat(closing).allSatisfy(closed -> assertThat(closed).isCompleted());
    }
  }

  @Test
  @Tag("long")
  void theRunsOfAStalledLeaderFailOver() {
    AtomicReference<String> stalledNode = new AtomicReference<>("");
    CompletableFuture<Boolean> repaired = new CompletableFuture<>();
    NodeListener stallingListener =
        new NodeListener() {
          @Override
          public void checkpointApplied(String node, String workflowId, long position, long term) {
            if (node.equals(stalledNode.get())) {
              repaired.join();
            }
          }
        };
    try (TestCluster cluster = new TestCluster(directory, 3, orders, slow)) {
      cluster.owners = Owners.EVERY_NODE;
      cluster.others = (name, builder) -> builder.listener(stallingListener);
      cluster.startAll();
      awaitShares(cluster, 3);
      String leader = await().until(() -> cluster.node("n1").status().leader(), Objects::nonNull);
      RaftoralNode other = cluster.node(leader.equals("n1") ? "n2" : "n1");
      WorkflowHandle<String> open = other.client().start(slow, "open", "");
      try {
        stalledNode.set(leader);
        releasePayments.countDown();
        await().atMost(TestCluster.MAX_WAIT).until(() -> other.status().share() > 0.45);
        for (int i = 0; i < ORDERS; i++) {
          assertThat(other.client().start(orders, "order-" + i, "").result()).isNotEqualTo(leader);
        }
        assertThat(open.result()).isNotNull();
      } finally {
        repaired.complete(true);
      }
      awaitShares(cluster, 3);
    }
  }
}
