package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Steps that wait for an operator after their last attempt. */
class WaitingStepTest {
  private final OutageCluster cluster = new OutageCluster();

  private String charge(WorkflowContext context, String input) {
    return cluster
        .step(context, "charge")
        .withRetry(OutageCluster.TWICE.withJitter(1))
        .thenWait()
        .call();
  }

  private String order(WorkflowContext context, String input) {
    return context.saga(saga -> {
      saga.compensateWith(() -> cluster.step(context, "refund").thenWait().call());
      return charge(context, input);
    });
  }

  private List<String> waiting() {
    cluster.racing.finish();
    cluster.racing.nodes.engine(2).makeDurable();
    cluster.racing.nodes.settle();
    StateReader reader =
        new StateReader(new KeyLayout(TestCluster.GROUP), cluster.racing.nodes.node(2).store);
    return WaitingStepTable.groups(reader, _ -> null).stream()
        .filter(group -> group.waiting() > 0)
        .map(group -> group.waiting() + " " + group.oldest().getEffect())
        .toList();
  }

  @Test
  void eachRetryOfASleepingRunIsOneRoundWithTheSameKey() {
    cluster.run(RacingCluster.type(this::order));
    cluster.racing.nodes.advance(90_000);
    assertThat(cluster.racing.nodes.engine(1).status().asleepRuns()).isOne();
    assertThat(cluster.racing.run().activities().getFirst().brief())
        .isEqualTo("waits for an operator to retry effect charge, attempt 3");

    for (int repeated = 0; repeated < 2; repeated++) {
      cluster.client.retryStep("w", "charge", "once");
      assertThat(waiting()).containsExactly("1 charge");
    }
    cluster.down.clear();
    cluster.client.retryStep("w", "");

    cluster.racing.assertResult("charge");
    cluster.assertBooked("charge");
    assertThat(cluster.calls).map(EffectContext::attempt).containsExactly(1, 2, 3, 4, 5);
    assertThat(cluster.warnings()).isEmpty();
    assertThat(waiting()).isEmpty();
  }

  @Test
  void aCommittedRetrySurvivesItsOwner() {
    var type = RacingCluster.type(this::order);
    cluster.run(type);
    cluster.down.clear();
    cluster.racing.propose(
        new Request.DecideStep(
            "w", "r", "charge", false, 0, "", Request.DecideStep.OPEN_RUN, false));
    cluster.racing.commitOnce();
    cluster.racing.nodes.crash(1);
    cluster.racing.nodes.crash(2);
    assertThat(cluster.calls).hasSize(2);
    cluster.racing.nodes.restart(1);
    cluster.racing.nodes.restart(2);
    cluster.racing.nodes.elect(2);

    cluster.racing.assertResult("charge");
    cluster.assertBooked("charge");
  }

  @Test
  void failingAStepThrowsItsLastFailureAndEndsNoLaterWait() {
    var type =
        RacingCluster.type((context, input) -> {
          try {
            return order(context, input);
          } catch (SideEffectFailedException failure) {
            return charge(context, input) + String.valueOf(failure.getMessage()).contains("504");
          }
        });
    cluster.run(type);
    cluster.client.failStep("w", "charge");
    cluster.racing.finish();
    cluster.racing.deployed.deploy(type);
    assertThat(waiting()).containsExactly("1 charge");

    cluster.down.clear();
    cluster.client.retryStep("w", "charge");
    cluster.racing.assertResult("chargetrue");
    cluster.assertBooked("charge", "refund", "charge");
  }

  @Test
  void aCancellationEndsTheWaitOfAStepButNotOfItsCompensation() {
    cluster.down.add("refund");
    cluster.run(RacingCluster.type(this::order));
    cluster.racing.cancel();
    assertThat(waiting()).containsExactly("1 refund");
    cluster.racing.nodes.runtime.pass(Duration.ofHours(2).toMillis());
    assertThat(cluster.racing.finish().activities())
        .map(activity -> activity.kind() + " " + activity.name())
        .containsExactly("retry refund", "cancelling refund");
    assertThatThrownBy(() -> cluster.client.failStep("w", "charge"))
        .hasMessageContaining("the waiting steps are [refund]");

    cluster.down.clear();
    cluster.client.retryStep("w", "refund");
    assertThat(cluster.racing.finish().summary().status()).isEqualTo(RunStatus.CANCELLED);
    cluster.assertBooked("charge", "refund");
  }

  @Test
  void aRetryEndsAllBackoffsOfItsNameAheadOfOtherTimers() {
    cluster.down.add("mail");
    cluster.run(
        RacingCluster.type((context, _) ->
            context
                .all(
                    List.of(0, 1, 2, 3),
                    index ->
                        index < 2
                            ? charge(context, "")
                            : cluster
                                .step(context, index == 2 ? "mail" : "charge")
                                .withRetry(RetryPolicy.exponential(2, Duration.ofDays(index)))
                                .call())
                .toString()));
    assertThat(waiting()).containsExactly("2 charge");
    cluster.calls.clear();
    cluster.down.clear();

    cluster.client.retryStep("w", "charge");

    cluster.assertBooked("charge", "charge", "charge");
    assertThat(waiting()).isEmpty();
  }

  @Test
  void aHandlerMayWait() {
    cluster.run(
        RacingCluster.type((context, _) -> {
          context.onSignal("pay", String.class, value -> charge(context, value));
          return context.receive("go", String.class);
        }));
    cluster.racing.signal("pay", "");
    assertThat(waiting()).containsExactly("1 charge");
    cluster.down.clear();
    cluster.client.retryStep("w", "charge");
    assertThat(waiting()).isEmpty();
    cluster.racing.signal("go", "done");
    cluster.racing.assertResult("done");
  }

  @Test
  void theIndexFollowsARestartAndATermination() {
    cluster.run(RacingCluster.type(this::charge));
    cluster.client.restart("w", cluster.racing.run().summary().checkpoints());
    assertThat(waiting()).containsExactly("1 charge");
    cluster.client.terminate("w", "stop");
    assertThat(waiting()).isEmpty();
  }

  @Test
  void rejectedAndUncertainFailuresDoNotWait() {
    cluster.run(
        RacingCluster.type((context, _) ->
            cluster.step(context, "charge").withDelivery(Delivery.AT_MOST_ONCE).thenWait().call()));
    assertThat(cluster.racing.run().failureMessage()).contains("504");
    cluster.run(
        RacingCluster.type((context, _) ->
            cluster
                .step(context, "charge")
                .withRetry(RetryPolicy.NONE.notOn(List.of(IllegalStateException.class)))
                .thenWait()
                .call()));
    assertThat(cluster.racing.run().failureMessage()).contains("504");
    assertThat(cluster.calls).hasSize(2);
  }

  @Test
  void aTotalTimeoutIsRejected() {
    cluster.run(
        RacingCluster.type((context, _) ->
            cluster
                .step(context, "charge")
                .thenWait()
                .withTotalTimeout(Duration.ofHours(1))
                .call()));
    assertThat(cluster.racing.run().failureMessage()).contains("cannot combine thenWait");
  }
}
