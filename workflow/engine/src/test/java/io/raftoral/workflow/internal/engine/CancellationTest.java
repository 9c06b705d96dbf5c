package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cancellation edge cases found by the simulator's random workflows. */
@Tag("quick")
class CancellationTest extends Scenarios {
  private Effect<String> blockingEffect(WorkflowContext context) {
    return context.sideEffect(
        "e",
        String.class,
        effect -> {
          cluster.get().world.block();
          cluster.get().world.call(effect);
          return "done";
        });
  }

  /**
   * Cancels the run during an at-most-once effect. Its outcome becomes unknown, and {@code next}
   * receives the cancellation.
   */
  private void assertCancelledBefore(WorkflowCode<String, String> next) {
    TestCluster testCluster =
        started((context, input) -> {
          try {
            return blockingEffect(context).withDelivery(Delivery.AT_MOST_ONCE).call();
          } catch (OutcomeUnknownException interrupted) {
            return next.run(context, input);
          }
        });
    CompletableFuture<?> cancellation =
        testCluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    testCluster.settle();
    assertThat(cancellation).isCompleted();
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.node(node).blocked).isEmpty();
      assertThat(testCluster.describe(node, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
    }
  }

  @Test
  void everyReplicaAgreesThatARunWasCancelledWhereItWouldStartAChild() {
    assertCancelledBefore((context, input) -> context.startChild(CHILD, "c", input).result());
  }

  @Test
  void everyReplicaAgreesThatARunWasCancelledWhereItWouldFork() {
    assertCancelledBefore((context, input) -> context.race(List.of(() -> "a", () -> "b")));
  }

  @Test
  void aRunIsCancelledWhenAllBranchesOfAnyAreCancelled() {
    TestCluster testCluster =
        started((context, input) ->
            context.any(
                List.of(
                    () -> context.receive("a", String.class),
                    () -> context.receive("b", String.class))));
    CompletableFuture<?> cancellation =
        testCluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    testCluster.settle();
    assertThat(cancellation).isCompleted();
    assertThat(testCluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void aBranchThatHasLostARaceIsTheOnlyOneWhoseEffectIsInterrupted() {
    TestCluster testCluster =
        started((context, input) ->
            String.join(
                " ",
                context.<String>all(
                    List.of(
                        () -> blockingEffect(context).call(),
                        () ->
                            context.race(
                                List.of(
                                    () -> {
                                      context.sleep(Duration.ofSeconds(1));
                                      return "first";
                                    },
                                    () -> context.receive("never", String.class)))))));
    testCluster.advance(2_000);
    assertThat(testCluster.world.interruptions()).isZero();
    testCluster.world.unblock();
    testCluster.settle();
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"done first\"");
  }

  @Test
  void cancellationDoesNotInterruptACompensatingSaga() {
    TestCluster testCluster =
        started((context, input) -> {
          try {
            context.saga(saga -> {
              saga.compensateWith(() -> blockingEffect(context).call());
              throw new IllegalStateException("the third step fails");
            });
          } catch (IllegalStateException failed) {
            context.receive("never", String.class);
          }
          return "no";
        });
    CompletableFuture<?> cancellation =
        testCluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    testCluster.settle();
    assertThat(cancellation).isCompleted();
    assertThat(testCluster.world.interruptions()).isZero();
    assertThat(testCluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    testCluster.world.unblock();
    testCluster.settle();
    assertThat(testCluster.describe(2, "w").journal())
        .extracting(checkpoint -> checkpoint.kind() + " " + checkpoint.value())
        .startsWith("effect \"done\"", "cancel not wanted");
    assertThat(testCluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void aReplicaLearnsOfACancellationFromASnapshot() {
    TestCluster testCluster = started((context, input) -> context.receive("never", String.class));
    var _ =
        testCluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    testCluster.commit();
    testCluster.deliver(1);
    // The cancellation is not in the journal yet, so node 3 must learn of it from the snapshot.
    testCluster.sendSnapshot(1, 3);
    testCluster.crash(1);
    testCluster.elect(3);
    testCluster.settle();
    assertThat(testCluster.describe(3, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }
}
