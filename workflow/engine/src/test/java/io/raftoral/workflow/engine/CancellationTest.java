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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Cancellation edge cases found by the simulator's random workflows. */
@Tag("quick")
class CancellationTest {
  private static final WorkflowType<String, String> CHILD =
      WorkflowType.of("child", 1, String.class, String.class, (context, input) -> input);

  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  private TestCluster started(WorkflowCode<String, String> code) {
    TestCluster cluster =
        TestCluster.of(3, WorkflowType.of("w", 1, String.class, String.class, code), CHILD);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("w", "w", "\"in\"");
    cluster.settle();
    return cluster;
  }

  private Effect<String> blockingEffect(WorkflowContext context) {
    return context.sideEffect(
        "e",
        String.class,
        effect -> {
          currentCluster.get().world.block();
          currentCluster.get().world.call(effect);
          return "done";
        });
  }

  /**
   * Cancels the run during an at-most-once effect. Its outcome becomes unknown, and {@code next}
   * receives the cancellation.
   */
  private void assertCancelledBefore(WorkflowCode<String, String> next) {
    TestCluster cluster =
        started(
            (context, input) -> {
              try {
                return blockingEffect(context).withDelivery(Delivery.AT_MOST_ONCE).call();
              } catch (OutcomeUnknownException interrupted) {
                return next.run(context, input);
              }
            });
    CompletableFuture<?> cancellation =
        cluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    cluster.settle();
    assertThat(cancellation).isCompleted();
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.node(node).blocked).isEmpty();
      assertThat(cluster.describe(node, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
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
    TestCluster cluster =
        started(
            (context, input) ->
                context.any(
                    List.of(
                        () -> context.receive("a", String.class),
                        () -> context.receive("b", String.class))));
    CompletableFuture<?> cancellation =
        cluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    cluster.settle();
    assertThat(cancellation).isCompleted();
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void aBranchThatHasLostARaceIsTheOnlyOneWhoseEffectIsInterrupted() {
    TestCluster cluster =
        started(
            (context, input) ->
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
    cluster.advance(2_000);
    assertThat(cluster.world.interruptions()).isZero();
    cluster.world.unblock();
    cluster.settle();
    assertThat(cluster.describe(2, "w").result()).isEqualTo("\"done first\"");
  }

  @Test
  void cancellationDoesNotInterruptACompensatingSaga() {
    TestCluster cluster =
        started(
            (context, input) -> {
              try {
                context.saga(
                    saga -> {
                      saga.compensateWith(() -> blockingEffect(context).call());
                      throw new IllegalStateException("the third step fails");
                    });
              } catch (IllegalStateException failed) {
                context.receive("never", String.class);
              }
              return "no";
            });
    CompletableFuture<?> cancellation =
        cluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    cluster.settle();
    assertThat(cancellation).isCompleted();
    assertThat(cluster.world.interruptions()).isZero();
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.RUNNING);
    cluster.world.unblock();
    cluster.settle();
    assertThat(cluster.describe(2, "w").journal())
        .extracting(checkpoint -> checkpoint.kind() + " " + checkpoint.value())
        .startsWith("effect \"done\"", "cancel not wanted");
    assertThat(cluster.describe(2, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }

  @Test
  void aReplicaLearnsOfACancellationFromASnapshot() {
    TestCluster cluster = started((context, input) -> context.receive("never", String.class));
    var _ = cluster.engine(1).requests().execute(new Request.Cancel("w", "c", "not wanted", false));
    cluster.commit();
    cluster.deliver(1);
    // The cancellation is not in the journal yet, so node 3 must learn of it from the snapshot.
    cluster.sendSnapshot(1, 3);
    cluster.crash(1);
    cluster.elect(3);
    cluster.settle();
    assertThat(cluster.describe(3, "w").summary().status()).isEqualTo(RunStatus.CANCELLED);
  }
}
