package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.NodeHealth;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Graceful shutdown of a leader, as in a rolling restart. */
@Timeout(120)
class GracefulShutdownTest {
  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting",
          1,
          String.class,
          String.class,
          (context, whom) ->
              context
                  .sideEffect("greet", String.class, effect -> "hello " + whom)
                  .withTimeout(TestCluster.MAX_WAIT.dividedBy(2))
                  .call());

  @TempDir private Path directory;

  @ParameterizedTest
  @EnumSource
  void aClosingNodeKeepsServingWhileItAwaitsAStep(Delivery delivery) throws InterruptedException {
    CountDownLatch begun = new CountDownLatch(1);
    CountDownLatch mayEnd = new CountDownLatch(1);
    CompletableFuture<String> paid = new CompletableFuture<>();
    WorkflowType<String, String> payment =
        WorkflowType.of(
            "payment",
            1,
            String.class,
            String.class,
            (context, order) ->
                context
                    .sideEffect(
                        "pay",
                        String.class,
                        effect -> {
                          begun.countDown();
                          try {
                            mayEnd.await();
                            paid.complete(order);
                          } catch (InterruptedException e) {
                            paid.completeExceptionally(e);
                          }
                          return order;
                        })
                    .withTimeout(Duration.ofMinutes(10))
                    .withDelivery(delivery)
                    .call());
    // Use a lease that outlasts any pause of the test machine.
    RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .electionTimeout(Duration.ofSeconds(30))
            .register(payment)
            .register(GREETING)
            .start();
    node.client().start(payment, "payment", "order");
    begun.await();

    Thread closer = Thread.ofPlatform().start(() -> node.close(TestCluster.MAX_WAIT));
    await().atMost(TestCluster.MAX_WAIT).until(() -> closer.getState() != Thread.State.RUNNABLE);
    assertThat(node.client().start(GREETING, "greeting", "you").result()).isEqualTo("hello you");
    assertThat(closer.isAlive()).isTrue();
    mayEnd.countDown();
    closer.join();
    assertThat(paid).isCompletedWithValue("order");
    assertThat(node.health().failure()).contains("closed");
  }

  @Test
  @Tag("long")
  void leadershipIsTransferredOnRequest() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.startAll();
      RaftoralNode leader = cluster.leader();
      long term = leader.health().term();
      leader.transferLeadership();
      await()
          .atMost(TestCluster.MAX_WAIT)
          .untilAsserted(() -> {
            NodeHealth health = leader.health();
            assertThat(health.term()).isGreaterThan(term);
            assertThat(health.leader()).isNotNull();
            assertThat(health.caughtUp()).isTrue();
            assertThat(health.failure()).isNull();
          });
      assertThat(leader.client().start(GREETING, "after", "you").result()).isEqualTo("hello you");
    }
  }

  /** A leader knows of no active follower directly after its election, or a quorum check. */
  @Test
  @Tag("long")
  void aNewLeaderCanTransferLeadershipAtOnce() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.others = (_, builder) -> builder.electionTimeout(Duration.ofSeconds(2));
      cluster.startAll();
      long term = cluster.leader().health().term();
      for (int i = 0; i < 20; i++) {
        await()
            .atMost(TestCluster.MAX_WAIT)
            .pollInterval(Duration.ofMillis(1))
            .until(
                () -> cluster.nodes().stream().filter(node -> node.health().leads()).findFirst(),
                Optional::isPresent)
            .orElseThrow()
            .transferLeadership();
      }
      assertThat(cluster.leader().health().term()).isGreaterThan(term);
    }
  }

  /** A node that has just stopped still appears recently active and fully caught up. */
  @Test
  @Tag("long")
  void leadershipIsTransferredToALiveNode() {
    try (TestCluster cluster = new TestCluster(directory, 3, GREETING)) {
      cluster.startAll();
      RaftoralNode leader = cluster.leader();
      List<RaftoralNode> others =
          cluster.nodes().stream().filter(node -> !node.equals(leader)).toList();
      cluster.stop(others.getFirst());
      leader.transferLeadership();
      await().atMost(TestCluster.MAX_WAIT).until(() -> others.getLast().health().leads());
    }
  }
}
