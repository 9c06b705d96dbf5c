package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.StillRunningException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The messages that lead from a timeout, or from a stalled schedule, to the failing step. */
class FailingStepAdviceTest {
  private static final Duration WAIT = Duration.ofSeconds(30);

  @DistributedWorkflow
  public static class Order {
    public String run(String shape) {
      if (shape.equals("sleep")) {
        Workflow.sleep(Duration.ofDays(1));
        return "";
      }
      return shape.equals("parent")
          ? Workflow.startChild(Order::run, "item", "").result()
          : charge();
    }

    @SideEffect(timeout = "10s")
    String charge() {
      throw new NullPointerException("card 4242");
    }
  }

  @RegisterExtension
  final SimulatedCluster cluster = SimulatedCluster.of(3).register(Order.class).build();

  @Test
  void aTimeoutNamesTheStepItsAttemptAndTheExceptionsClassButNotItsMessage() {
    assertThatThrownBy(() -> cluster.start(Order::run, "order", "").result(WAIT))
        .isInstanceOfSatisfying(
            StillRunningException.class, timeout -> assertThat(timeout.problem()).isEmpty())
        .hasMessageMatching(
            ".*, and retries effect charge .*; step charge threw java.lang.NullPointerException in attempt [2-9] of 30; .*")
        .hasMessageNotContainingAny("4242", "no leader");
  }

  @Test
  void aTimeoutFollowsTheAwaitedChild() {
    assertThatThrownBy(() -> cluster.start(Order::run, "order", "parent").result(WAIT))
        .hasMessageContainingAll(
            "and waits for child item, which retries effect charge", "NullPointerException");
  }

  @Test
  void aTimeoutOfAHealthyRunSaysWhatItWaitsFor() {
    assertThatThrownBy(() -> cluster.start(Order::run, "order", "sleep").result(WAIT))
        .hasMessageContaining("and waits until")
        .hasMessageNotContaining("threw");
  }

  @Test
  void aScheduleBehindAFailingStepAdvisesRepairingIt() {
    var schedules = cluster.client().schedules();
    ScheduleTiming hourly = ScheduleTiming.every(Duration.ofHours(1));
    schedules.create("failing", hourly, "Order", "\"\"", ScheduleOptions.DEFAULT);
    schedules.create("sleeping", hourly, "Order", "\"sleep\"", ScheduleOptions.DEFAULT);
    cluster.advance(Duration.ofHours(4));

    assertThat(schedules.warnings().get("failing"))
        .singleElement()
        .asString()
        .contains("step charge of run", "repair")
        .doesNotContain("cancel", "timeout");
    assertThat(schedules.warnings().get("sleeping")).singleElement().asString().contains("cancel");
  }
}
