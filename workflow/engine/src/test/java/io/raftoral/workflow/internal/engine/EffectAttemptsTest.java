package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.EffectCounts;
import io.raftoral.workflow.EffectProgress;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.ConnectException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Effect attempts, their outcomes, and the context that each receives. */
class EffectAttemptsTest {
  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  private TestCluster startWorkflow(WorkflowType<String, String> type) {
    TestCluster cluster = clusterWithLeader(type);
    cluster.submit(type.name(), "w", "\"in\"");
    return cluster;
  }

  private TestCluster clusterWithLeader(WorkflowType<String, String> type) {
    TestCluster cluster = TestCluster.of(3, type);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    return cluster;
  }

  private static WorkflowType<String, String> effect(
      RetryPolicy retry, Delivery delivery, io.raftoral.workflow.EffectBody<String> body) {
    return WorkflowType.of(
        "effect",
        1,
        String.class,
        String.class,
        (context, input) -> {
          try {
            return context
                .sideEffect("e", String.class, body)
                .withRetry(retry)
                .withDelivery(delivery)
                .withTimeout(Duration.ofSeconds(10))
                .call();
          } catch (OutcomeUnknownException unknown) {
            return "unknown";
          } catch (SideEffectFailedException failed) {
            return failed.failureType();
          }
        });
  }

  private static RetryPolicy attempts(int maxAttempts) {
    return RetryPolicy.exponential(maxAttempts, Duration.ofSeconds(1));
  }

  @Test
  void attemptsAndBackoffAreDurableAndSurviveFailover() {
    TestCluster cluster =
        startWorkflow(
            effect(
                attempts(4),
                Delivery.AT_LEAST_ONCE,
                context -> {
                  currentCluster.get().world.call(context);
                  if (context.attempt() < 4) {
                    throw new IOException("attempt " + context.attempt());
                  }
                  return "attempt " + context.attempt();
                }));
    cluster.settle();
    assertThat(cluster.world.calls()).hasSize(1);
    cluster.advance(999);
    assertThat(cluster.world.calls()).hasSize(1);
    cluster.advance(1);
    assertThat(cluster.world.calls()).hasSize(2);

    // The second wait is two seconds; half of it passes before the leader dies.
    cluster.advance(1_000);
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();
    cluster.advance(999);
    assertThat(cluster.world.calls()).hasSize(2);
    cluster.advance(1);
    assertThat(cluster.world.calls()).hasSize(3);
    cluster.advance(4_000);

    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"attempt 4\"");
    assertThat(cluster.world.calls())
        .extracting(call -> call.context().attempt())
        .containsExactly(1, 2, 3, 4);
    assertThat(cluster.world.calls())
        .extracting(call -> call.context().attemptKey())
        .doesNotHaveDuplicates();
    assertThat(cluster.world.calls())
        .extracting(call -> call.context().idempotencyKey())
        .containsOnly(cluster.world.calls().getFirst().context().operationKey());
  }

  @Test
  void aRetryWaitsForTheDelayThatTheServiceRequests() {
    TestCluster cluster =
        clusterWithLeader(
            effect(
                attempts(3),
                Delivery.AT_LEAST_ONCE,
                context -> {
                  currentCluster.get().world.call(context);
                  if (context.attempt() < 3) {
                    // The second requested delay is shorter than the policy's two-second backoff.
                    throw new RetryLaterException(
                        Duration.ofMillis(context.attempt() == 1 ? 30_000 : 5),
                        new IOException("429"));
                  }
                  return "asked " + context.attempt() + " times";
                }));
    cluster.announceAll();
    cluster.submit("effect", "w", "\"in\"");
    cluster.advance(20_000);
    cluster.crash(1);
    cluster.elect(2);
    cluster.settle();
    cluster.advance(9_999);
    assertThat(cluster.world.calls()).hasSize(1);
    cluster.advance(1);
    assertThat(cluster.world.calls()).hasSize(2);
    cluster.advance(1_999);
    assertThat(cluster.world.calls()).hasSize(2);
    cluster.advance(1);

    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"asked 3 times\"");
    assertThat(cluster.describe(3, "w").result()).isEqualTo("\"asked 3 times\"");
  }

  @Test
  void nonRetryableExceptionsAndTheirSubclassesFailImmediately() {
    TestCluster cluster =
        startWorkflow(
            effect(
                attempts(5).notOn(List.of(IOException.class)),
                Delivery.AT_LEAST_ONCE,
                context -> {
                  currentCluster.get().world.call(context);
                  throw new ConnectException("no");
                }));
    cluster.advance(60_000);

    assertThat(cluster.world.calls()).hasSize(1);
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.describe(node, "w").result()).isEqualTo("\"java.net.ConnectException\"");
    }
  }

  @Test
  void anEffectThatMayRunAtMostOnceIsTriedAgainOnlyIfItProvablyDidNotHappen() {
    io.raftoral.workflow.EffectBody<String> body =
        context -> {
          currentCluster.get().world.call(context);
          if (context.attempt() < 3) {
            throw new ConnectException("refused");
          }
          throw new IOException("broken pipe");
        };
    TestCluster cluster =
        startWorkflow(
            effect(
                attempts(9).notExecutedOn(List.of(ConnectException.class)),
                Delivery.AT_MOST_ONCE,
                body));
    cluster.advance(60_000);
    assertThat(cluster.world.calls()).hasSize(3);
    assertThat(cluster.describe(3, "w").result()).isEqualTo("\"java.io.IOException\"");

    cluster = startWorkflow(effect(attempts(9), Delivery.AT_MOST_ONCE, body));
    cluster.advance(60_000);
    assertThat(cluster.world.calls()).hasSize(1);
  }

  @Test
  void aTimeoutIsAFailureThatIsRetriedUnlessTheEffectMayRunAtMostOnce() {
    io.raftoral.workflow.EffectBody<String> body =
        context -> {
          currentCluster.get().world.call(context);
          return "late";
        };
    TestCluster cluster = TestCluster.of(3, effect(attempts(2), Delivery.AT_LEAST_ONCE, body));
    currentCluster.set(cluster);
    cluster.world.block();
    cluster.elect(1);
    cluster.settle();
    cluster.submit("effect", "w", "\"in\"");
    cluster.advance(60_000);
    assertThat(cluster.world.calls()).hasSize(2);
    assertThat(cluster.describe(2, "w").result())
        .isEqualTo("\"" + TimeoutException.class.getName() + "\"");

    cluster = TestCluster.of(3, effect(attempts(2), Delivery.AT_MOST_ONCE, body));
    currentCluster.set(cluster);
    cluster.world.block();
    cluster.elect(1);
    cluster.settle();
    cluster.submit("effect", "w", "\"in\"");
    cluster.advance(60_000);
    assertThat(cluster.world.calls()).hasSize(1);
    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"unknown\"");
  }

  @Test
  void theEffectContextIdentifiesTheCaller() {
    TestCluster cluster =
        startWorkflow(
            effect(
                RetryPolicy.NONE,
                Delivery.AT_LEAST_ONCE,
                context -> {
                  currentCluster.get().world.call(context);
                  return "ok";
                }));
    cluster.settle();
    String key =
        "test-"
            + cluster.engine(1).clusterId()
            + "/w/"
            + cluster.describe(1, "w").summary().run()
            + "/1";

    assertThat(cluster.world.calls()).hasSize(1);
    assertThat(cluster.world.calls().getFirst().context())
        .isEqualTo(
            new EffectContext(
                "w",
                "e",
                1,
                key,
                key,
                1,
                "n1",
                EffectProgress.NONE,
                "",
                Map.of(),
                true,
                EffectCounts.NONE));
  }

  @Test
  @Tag("long")
  void anEffectKnowsWhetherAnotherExecutionMayHaveBegunBefore() {
    TestCluster cluster =
        startWorkflow(
            WorkflowType.of(
                "steps",
                1,
                String.class,
                String.class,
                (context, input) -> {
                  for (String name : List.of("a", "b", "c", "d")) {
                    context
                        .sideEffect(
                            name,
                            String.class,
                            effect -> {
                              if (name.equals("c")) {
                                currentCluster.get().world.blockAtFirst();
                              }
                              currentCluster.get().world.call(effect);
                              if (name.equals("d") && effect.attempt() == 1) {
                                throw new IOException("again");
                              }
                              return name;
                            })
                        .withTimeout(Duration.ofHours(1))
                        .withRetry(attempts(2))
                        .call();
                  }
                  return "";
                }));
    cluster.settle();
    cluster.crash(1);
    cluster.world.unblock();
    cluster.elect(2);
    cluster.advance(10_000);
    assertThat(cluster.world.calls())
        .extracting(
            call -> call.context().effect() + (call.context().mayHaveBegun() ? " perhaps" : ""))
        .as("a run's first effect, an effect in flight at a crash and a retry may have begun")
        .containsExactly("a perhaps", "b", "c", "c perhaps", "d", "d perhaps");
  }
}
