package io.raftoral.workflow.engine;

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
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

/** Timeouts and cancellations take effect on time, even if an effect's body ignores interrupts. */
class AbandonedEffectsTest {
  private static final Duration SECOND = Duration.ofSeconds(1);

  private final List<EffectContext> calls = new ArrayList<>();
  private final List<String> reported = new ArrayList<>();
  private TestCluster three = TestCluster.of(1);

  /** Whether blocked effect bodies may return. */
  private boolean released;

  private void start(WorkflowCode<String, String> code) {
    three = TestCluster.of(3, WorkflowType.of("w", 1, String.class, String.class, code));
    three.elect(1);
    three.settle();
    three.submit("w", "w", "\"in\"");
    three.settle();
  }

  /** Returns an effect whose first attempt ignores interrupts. */
  private Effect<String> uninterruptible(WorkflowContext context, String name) {
    return context.sideEffect(
        name,
        String.class,
        effect -> {
          calls.add(effect);
          effect.progress().last(String.class).ifPresent(reported::add);
          if (effect.attempt() == 1) {
            effect.progress().report("of the first attempt");
            while (!released) {
              var _ = Thread.interrupted();
              try {
                three.runtime.block();
              } catch (InterruptedException unheard) {
                // Ignore the interrupt.
              }
            }
            effect.progress().report("too late");
            return "first";
          }
          return "attempt " + effect.attempt();
        });
  }

  private void ends(RunStatus status, String result) {
    for (int node = 1; node <= 3; node++) {
      assertThat(three.node(node).blocked).isEmpty();
      assertThat(three.describe(node, "w").summary().status())
          .as("on node %s", node)
          .isEqualTo(status);
      assertThat(String.valueOf(three.describe(node, "w").result())).contains(result);
    }
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  private void releaseBodies() {
    assertThat(three.engine(1).status().leftEffects()).isEqualTo(1);
    released = true;
    three.runtime.wakeAll();
    three.settle();
    assertThat(three.engine(1).status().leftEffects()).isZero();
  }

  @Test
  void aRetryRunsConcurrentlyWithABodyThatIgnoresInterrupts() {
    start(
        (context, input) ->
            uninterruptible(context, "e")
                .withTimeout(SECOND)
                .withRetry(RetryPolicy.exponential(3, SECOND))
                .call());
    three.advance(5_000);
    assertThat(calls).hasSize(2);
    assertThat(calls.getFirst().operationKey()).isEqualTo(calls.getLast().operationKey());
    assertThat(reported).containsExactly("of the first attempt");
    ends(RunStatus.COMPLETED, "attempt 2");
    releaseBodies();
    ends(RunStatus.COMPLETED, "attempt 2");
  }

  @Test
  void abandoningAnEffectDoesNotAffectOtherBranches() {
    start(
        (context, input) ->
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
                                      three.world.block();
                                      three.world.call(effect);
                                      return "once";
                                    })
                                .withDelivery(Delivery.AT_MOST_ONCE)
                                .call()))));
    three.advance(5_000);
    three.world.unblock();
    three.settle();
    assertThat(calls).hasSize(3);
    ends(RunStatus.COMPLETED, "attempt 2 and once");
    releaseBodies();
  }

  @Test
  void aCancelledRunEndsAlthoughItsEffectDoesNot() {
    start((context, input) -> uninterruptible(context, "e").call());
    CompletableFuture<?> asked =
        three.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    three.advance(1_000);
    assertThat(asked).isCompleted();
    ends(RunStatus.CANCELLED, "");
    releaseBodies();
  }

  @Test
  void anAbandonedAtMostOnceEffectHasAnUnknownOutcome() {
    start(
        (context, input) -> {
          try {
            return uninterruptible(context, "e")
                .withDelivery(Delivery.AT_MOST_ONCE)
                .withTimeout(SECOND)
                .call();
          } catch (OutcomeUnknownException unknown) {
            return "unknown";
          }
        });
    three.advance(5_000);
    assertThat(calls).hasSize(1);
    ends(RunStatus.COMPLETED, "unknown");
    releaseBodies();
  }

  @Test
  void theNumberOfAbandonedEffectsIsBounded() {
    start(
        (context, input) -> {
          for (int i = 0; ; i++) {
            try {
              uninterruptible(context, "e" + i).withTimeout(SECOND).call();
            } catch (RuntimeException late) {
              // Continue with the next effect.
            }
          }
        });
    three.advance(300_000);
    assertThat(calls).hasSize(101);
    assertThat(three.engine(1).status().leftEffects()).isEqualTo(100);
  }
}
