package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Owners;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

class EveryStepRequestsTest {
  @DistributedWorkflow
  public static class Order {
    private final List<String> calls;
    @Replicated private String address = "";

    public Order(List<String> calls) {
      this.calls = calls;
    }

    public String run(String variant) {
      address = "home";
      if (variant.equals("unshielded")) {
        boolean waited = true;
        try {
          Workflow.sleep(Duration.ofDays(1));
        } catch (RuntimeException e) {
          waited = false;
        }
        return call(waited ? "ship" : "refund");
      }
      return Workflow.saga(saga -> {
        if (!variant.equals("no refund")) {
          saga.compensateWith(() -> call("refund"));
        }
        call("charge");
        if (variant.equals("needs address")) {
          Workflow.await(() -> !address.equals("home"));
        }
        Workflow.sleep(Duration.ofDays(1));
        if (address.isEmpty()) {
          throw new IllegalStateException("no address");
        }
        return call(address);
      });
    }

    @Signal
    public void moveTo(String other) {
      address = other;
    }

    @SideEffect(timeout = "1h")
    String call(String what) {
      calls.add(what);
      return what;
    }
  }

  private final List<String> calls = new ArrayList<>();
  private final SimulatedCluster.Builder builder =
      SimulatedCluster.of(3).register(Order.class, calls).reset(calls::clear);

  @RegisterExtension final SimulatedCluster cluster = builder.build();

  @Test
  void findsASignalThatIsAcknowledgedTooLateToHaveAnEffect() {
    EveryStep<?, ?> steps =
        cluster
            .everyStepOf(Order::run, "o", "")
            .withCheck(run ->
                assertThat(calls.contains("work")).isEqualTo(calls.contains("acknowledged")));

    assertThatThrownBy(() ->
            steps.survivesRequests(client -> {
              client.find(Order.class, "o").signal(Order::moveTo, "work");
              calls.add("acknowledged");
            }))
        .hasMessageContainingAll("when the requests arrive at position", "journal of that run");
    assertThat(calls).contains("home", "acknowledged");
  }

  @Test
  void signalsARunThatCannotEndWithoutTheSignal() {
    List<String> results = new ArrayList<>();
    cluster
        .everyStepOf(Order::run, "o", "needs address")
        .withCheck(run -> results.add(String.valueOf(run.result())))
        .survivesRequests(client -> client.find(Order.class, "o").signal(Order::moveTo, "work"));

    assertThat(results).hasSizeGreaterThan(3).containsOnly("\"work\"");
  }

  @Test
  void aRequestThatFailsTheRunFailsATestWithoutACheck() {
    assertThatThrownBy(() ->
            cluster
                .everyStepOf(Order::run, "o", "")
                .survivesRequests(
                    client -> client.find(Order.class, "o").signal(Order::moveTo, "")))
        .hasMessageContainingAll("no address", "withCheck");
  }

  @Test
  void cancelsBeforeAndAfterScheduledRequestsWithSeveralOwners() {
    Set<String> outcomes = new HashSet<>();
    builder.owners(Owners.EVERY_NODE);
    cluster
        .everyStepOf(Order::run, "o", "needs address")
        .withRequestsAfter(
            Duration.ofHours(1),
            client -> client.find(Order.class, "o").signal(Order::moveTo, "work"))
        .withCheck(run ->
            outcomes.add(
                run.summary().status() + " " + run.variables().get("address") + " " + calls))
        .survivesCancellation();

    assertThat(outcomes)
        .contains(
            "CANCELLED \"home\" [charge, refund]",
            "CANCELLED \"work\" [charge, refund]",
            "COMPLETED \"work\" [charge, work]");
  }

  @Test
  void findsACancellationThatIsNotCompensated() {
    assertThatThrownBy(() -> cancelAtEveryStep("no refund"))
        .hasMessageContaining("when it is cancelled at position");
    cancelAtEveryStep("");
  }

  @Test
  void aRefusedRefundFailsATestWithoutACheck() {
    assertThatThrownBy(
            () -> cluster.everyStepOf(Order::run, "o", "unshielded").survivesCancellation())
        .hasMessageContainingAll("shielded", "withCheck");
    cluster.everyStepOf(Order::run, "o", "").survivesCancellation();
  }

  private void cancelAtEveryStep(String order) {
    cluster
        .everyStepOf(Order::run, "order-42", order)
        .withCheck(run -> {
          if (run.summary().status() == RunStatus.CANCELLED && calls.contains("charge")) {
            assertThat(calls).contains("refund");
          }
        })
        .survivesCancellation();
  }
}
