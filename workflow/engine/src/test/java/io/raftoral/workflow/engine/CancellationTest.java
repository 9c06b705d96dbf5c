package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.Effect;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Cancellation edge cases found by the simulator's random workflows. */
class CancellationTest {
  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of("child", 1, String.class, String.class, (context, input) -> input);

  private final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  private TestCluster started(WorkflowCode<String, String> code) {
    TestCluster three =
        TestCluster.of(3, WorkflowType.of("w", 1, String.class, String.class, code), CHILD);
    cluster.set(three);
    three.elect(1);
    three.settle();
    three.submit("w", "w", "\"in\"");
    three.settle();
    return three;
  }

  private Effect<String> blocking(WorkflowContext context) {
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
  private void cancelledBefore(WorkflowCode<String, String> next) {
    TestCluster three =
        started(
            (context, input) -> {
              try {
                return blocking(context).withDelivery(Delivery.AT_MOST_ONCE).call();
              } catch (OutcomeUnknownException interrupted) {
                return next.run(context, input);
              }
            });
    CompletableFuture<?> asked =
        three.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    three.settle();
    assertThat(asked).isCompleted();
    for (int node = 1; node <= 3; node++) {
      assertThat(three.node(node).blocked).isEmpty();
      assertThat(three.describe(node, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
    }
  }

  @Test
  void everyReplicaAgreesThatARunWasCancelledWhereItWouldStartAChild() {
    cancelledBefore((context, input) -> context.startChild(CHILD, "c", input).result());
  }

  @Test
  void everyReplicaAgreesThatARunWasCancelledWhereItWouldFork() {
    cancelledBefore((context, input) -> context.race(List.of(() -> "a", () -> "b")));
  }

  @Test
  void aRunIsCancelledWhenAllBranchesOfAnyAreCancelled() {
    TestCluster three =
        started(
            (context, input) ->
                context.any(
                    List.of(
                        () -> context.receive("a", String.class),
                        () -> context.receive("b", String.class))));
    CompletableFuture<?> asked =
        three.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    three.settle();
    assertThat(asked).isCompleted();
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void aBranchThatHasLostARaceIsTheOnlyOneWhoseEffectIsInterrupted() {
    TestCluster three =
        started(
            (context, input) ->
                String.join(
                    " ",
                    context.<String>all(
                        List.of(
                            () -> blocking(context).call(),
                            () ->
                                context.race(
                                    List.of(
                                        () -> {
                                          context.sleep(Duration.ofSeconds(1));
                                          return "first";
                                        },
                                        () -> context.receive("never", String.class)))))));
    three.advance(2_000);
    assertThat(three.world.interruptions()).isZero();
    three.world.unblock();
    three.settle();
    assertThat(three.describe(2, "w").result()).isEqualTo("\"done first\"");
  }

  @Test
  void cancellationDoesNotInterruptACompensatingSaga() {
    TestCluster three =
        started(
            (context, input) -> {
              try {
                context.saga(
                    saga -> {
                      saga.compensateWith(() -> blocking(context).call());
                      throw new IllegalStateException("the third step fails");
                    });
              } catch (IllegalStateException failed) {
                context.receive("never", String.class);
              }
              return "no";
            });
    CompletableFuture<?> asked =
        three.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    three.settle();
    assertThat(asked).isCompleted();
    assertThat(three.world.interruptions()).isZero();
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    three.world.unblock();
    three.settle();
    assertThat(three.describe(2, "w").journal())
        .extracting(checkpoint -> checkpoint.kind() + " " + checkpoint.value())
        .startsWith("effect \"done\"", "cancel not wanted");
    assertThat(three.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void aReplicaLearnsOfACancellationFromASnapshot() {
    TestCluster three = started((context, input) -> context.receive("never", String.class));
    var _ = three.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    three.commit();
    three.deliver(1);
    // The cancellation is not in the journal yet, so node 3 must learn of it from the snapshot.
    three.sendSnapshot(1, 3);
    three.crash(1);
    three.elect(3);
    three.settle();
    assertThat(three.describe(3, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }
}
