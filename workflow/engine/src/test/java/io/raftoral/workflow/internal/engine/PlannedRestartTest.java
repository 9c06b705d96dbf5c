package io.raftoral.workflow.internal.engine;

import static io.raftoral.workflow.internal.engine.RacingCluster.type;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.workflow.LaterSignals;
import io.raftoral.workflow.RestartPlan;
import io.raftoral.workflow.internal.client.ClientCodec;
import io.raftoral.workflow.internal.client.RunTargets;
import io.raftoral.workflow.internal.wire.Request;
import org.junit.jupiter.api.Test;

/** A restart from a suggested point repeats no step that has succeeded since the suggestion. */
class PlannedRestartTest {
  private final OutageCluster cluster = new OutageCluster();

  private RestartPlan planWhileChargeWaits() {
    var child = type("child", (context, _) -> context.receive("go", String.class));
    cluster.run(
        type((context, _) -> {
          var _ = context.startChild(child, "c", "");
          context.signal("c", "go", "");
          return cluster.step(context, "reserve").call()
              + cluster.step(context, "charge").thenWait().call()
              + cluster.step(context, "ship").call();
        }),
        child);
    return cluster.client.restartPlan("w", 0);
  }

  private void restart(RestartPlan plan) {
    RunTargets.restartAsPlanned(cluster.client, "w", plan, LaterSignals.DELIVER_AGAIN, "once");
  }

  @Test
  void aLaterSuccessRefusesThePlanButNotAnExplicitPosition() {
    RestartPlan plan = planWhileChargeWaits();
    cluster.down.clear();
    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();

    assertThatThrownBy(() -> restart(plan)).hasMessageContaining("has just taken a step");
    cluster.assertBooked("reserve", "charge", "ship");

    cluster.client.restart("w", plan.position());
    cluster.assertBooked("reserve", "charge", "ship", "charge", "ship");
  }

  @Test
  void laterFailuresAndARepeatedRequestAreAccepted() {
    RestartPlan plan = planWhileChargeWaits();
    cluster.client.retryStep("w", "charge");
    cluster.racing.finish();
    cluster.down.clear();

    for (int i = 0; i < 2; i++) {
      restart(plan);
      cluster.assertBooked("reserve", "charge", "charge", "ship");
    }
  }

  @Test
  void anUncommittedSuccessRefusesThePlan() {
    RestartPlan plan = planWhileChargeWaits();
    int calls = cluster.calls.size();
    cluster.down.clear();
    cluster.racing.propose(
        new Request.DecideStep("w", "retry", "", false, 0, "", Request.DecideStep.OPEN_RUN, false));
    for (int i = 0; i < 20 && cluster.calls.size() == calls; i++) {
      cluster.racing.commitOnce();
      cluster.racing.runAhead(1);
    }
    assertThat(cluster.calls).hasSize(calls + 1);

    assertThatThrownBy(() -> restart(plan)).hasMessageContaining("has just taken a step");
    cluster.assertBooked("reserve", "charge", "ship");
  }

  @Test
  void aPlanWithoutStepsReachesTheNode() throws InvalidProtocolBufferException {
    var call = new ClientCodec.Call(new Request.Restart("w", 0, 0, "r", 0, "", false, 0), false);
    assertThat(ClientCodec.decodeCall(ClientCodec.encode(call))).isEqualTo(call);
  }
}
