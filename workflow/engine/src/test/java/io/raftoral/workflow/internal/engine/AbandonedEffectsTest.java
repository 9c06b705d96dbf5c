package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Timeouts and cancellations take effect on time, even if an effect's body ignores interrupts. The
 * engine then abandons the body, and counts it in {@code leftEffects} until it returns.
 */
class AbandonedEffectsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final List<EffectContext> calls = new ArrayList<>();
  private final List<String> observedProgress = new ArrayList<>();
  private TestCluster cluster = TestCluster.of(1);

  /** Whether blocked effect bodies may return. */
  private boolean released;

  private void start(WorkflowCode<String, String> code) {
    cluster = TestCluster.of(3, WorkflowType.of("w", 1, String.class, String.class, code));
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();
  }

  /** Returns an effect whose first attempt ignores interrupts. */
  private Effect<String> uninterruptible(WorkflowContext context, String name) {
    return context.sideEffect(
        name,
        String.class,
        effect -> {
          calls.add(effect);
          effect.progress().last(String.class).ifPresent(observedProgress::add);
          if (effect.attempt() == 1) {
            effect.progress().report("of the first attempt");
            while (!released) {
              var _ = Thread.interrupted();
              try {
                cluster.runtime.block();
              } catch (InterruptedException ignored) {
                // Ignore the interrupt.
              }
            }
            effect.progress().report("too late");
            return "first";
          }
          return "attempt " + effect.attempt();
        });
  }

  private void assertRunEnded(RunStatus status, String result) {
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.node(node).blocked).isEmpty();
      assertThat(cluster.describe(node, "w").summary().status())
          .as("on node %s", node)
          .isEqualTo(status);
      assertThat(String.valueOf(cluster.describe(node, "w").result())).contains(result);
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }

  private void releaseBodies() {
    assertThat(cluster.engine(1).status().leftEffects()).isEqualTo(1);
    released = true;
    cluster.runtime.wakeAll();
    cluster.settle();
    assertThat(cluster.engine(1).status().leftEffects()).isZero();
  }

  @Test
  void aRetryRunsConcurrentlyWithABodyThatIgnoresInterrupts() {
    start((context, input) ->
        uninterruptible(context, "e")
            .withTimeout(SECOND)
            .withRetry(RetryPolicy.exponential(3, SECOND))
            .call());
    cluster.advance(5_000);
    assertThat(calls).hasSize(2);
    assertThat(calls.getFirst().operationKey()).isEqualTo(calls.getLast().operationKey());
    assertThat(observedProgress).containsExactly("of the first attempt");
    assertRunEnded(RunStatus.COMPLETED, "attempt 2");
    releaseBodies();
    assertRunEnded(RunStatus.COMPLETED, "attempt 2");
  }

  @Test
  @Tag("long")
  void abandoningAnEffectDoesNotAffectOtherBranches() {
    start((context, input) ->
        String.join(
            " and ",
            context.all(
                List.of(
                    () ->
                        uninterruptible(context, "deaf")
                            .withTimeout(SECOND)
                            .withRetry(RetryPolicy.exponential(3, SECOND))
                            .call(),
                    () ->
                        context
                            .sideEffect(
                                "once",
                                String.class,
                                effect -> {
                                  calls.add(effect);
                                  cluster.world.block();
                                  cluster.world.call(effect);
                                  return "once";
                                })
                            .withTimeout(Duration.ofHours(1))
                            .withDelivery(Delivery.AT_MOST_ONCE)
                            .call()))));
    cluster.advance(5_000);
    cluster.world.unblock();
    cluster.settle();
    assertThat(calls).hasSize(3);
    assertRunEnded(RunStatus.COMPLETED, "attempt 2 and once");
    releaseBodies();
  }

  @Test
  void aCancelledRunEndsAlthoughItsEffectDoesNot() {
    start((context, input) ->
        uninterruptible(context, "e")
            .withTimeout(Duration.ofHours(1))
            .withFinishOnCancel(false)
            .call());
    CompletableFuture<?> cancellation =
        cluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    cluster.advance(1_000);
    assertThat(cancellation).isCompleted();
    assertRunEnded(RunStatus.CANCELLED, "");
    releaseBodies();
  }

  @Test
  void anAbandonedAtMostOnceEffectHasAnUnknownOutcome() {
    start((context, input) -> {
      try {
        return uninterruptible(context, "e")
            .withDelivery(Delivery.AT_MOST_ONCE)
            .withTimeout(SECOND)
            .call();
      } catch (OutcomeUnknownException unknown) {
        return "unknown";
      }
    });
    cluster.advance(5_000);
    assertThat(calls).hasSize(1);
    assertRunEnded(RunStatus.COMPLETED, "unknown");
    releaseBodies();
  }

  @Test
  @Tag("long")
  void theNumberOfAbandonedEffectsIsBounded() {
    start((context, input) -> {
      for (int i = 0; ; i++) {
        try {
          uninterruptible(context, "e" + i).withTimeout(SECOND).withRetry(RetryPolicy.NONE).call();
        } catch (RuntimeException timedOut) {
          // Continue with the next effect.
        }
      }
    });
    cluster.advance(300_000);
    assertThat(calls).hasSize(101);
    assertThat(cluster.engine(1).status().leftEffects()).isEqualTo(100);
  }
}
