package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.annotation.Update;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** A test can signal, update, query and cancel the runs that it starts. */
class SimulatedRunTest {
  @DistributedWorkflow
  static class Subscription {
    @Replicated private int months;
    @Replicated private String plan = "";

    public String run(String first, int before) {
      plan = first;
      months = before;
      while (!Workflow.await(() -> plan.isEmpty(), Duration.ofDays(30))) {
        months++;
        if (months % 12 == 0) {
          return Workflow.continueAsNew(plan, months);
        }
      }
      return "ended after " + months;
    }

    @Signal
    void end() {
      plan = "";
    }

    @Update
    String change(String to) {
      String was = plan;
      plan = to;
      return was;
    }

    @Query
    int months() {
      return months;
    }
  }

  private static final WorkflowType<Integer, Integer> SUM =
      WorkflowType.of(
          "sum",
          1,
          Integer.class,
          Integer.class,
          (context, first) -> {
            var sum = context.replicated("sum", Integer.class, first);
            while (sum.get() < 100) {
              int more = context.receive("add", Integer.class);
              sum.set(sum.get() + more);
            }
            return sum.get();
          });

  @Test
  void anAnnotatedRunAcceptsRequestsByMethodReference() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(Subscription.class).build().open()) {
      var run = cluster.start(Subscription::run, "s", "silver", 0);
      cluster.advance(Duration.ofDays(500));
      assertThat(run.query(Subscription::months)).isEqualTo(16);
      assertThat(run.update(Subscription::change, "gold")).isEqualTo("silver");
      cluster.killLeader();
      assertThat(run.isDone()).isFalse();
      run.signal(Subscription::end, "request-1");
      assertThat(run.result()).isEqualTo("ended after 16");

      var other = cluster.start(Subscription::run, "t", "gold", 0);
      other.cancel("moved away");
      assertThatThrownBy(other::result)
          .isInstanceOfSatisfying(
              WorkflowFailedException.class,
              e -> assertThat(e.status()).isEqualTo(RunStatus.CANCELLED))
          .hasMessageContaining("workflow \"t\"")
          .hasMessageContaining("moved away");
    }
  }

  @Test
  void aPlainApiRunAcceptsRequestsByName() {
    try (SimulatedCluster cluster = SimulatedCluster.of(3).register(SUM).build().open()) {
      SimulatedRun<Integer> run = cluster.start(SUM, "s", 50);
      run.signal("add", 20);
      cluster.advance(Duration.ofSeconds(1));
      assertThat(run.query("sum", Integer.class)).isEqualTo(70);
      run.signal("add", 29);
      cluster.advance(Duration.ofSeconds(1));
      assertThat(run.query("sum", Integer.class)).isEqualTo(99);
      run.signal("add", 1);
      assertThat(run.result()).isEqualTo(100);
    }
  }

  @Test
  void aTestCanEndAnEndlessRun() {
    try (SimulatedCluster cluster =
        SimulatedCluster.of(3).register(Subscription.class).build().open()) {
      cluster
          .everyStepOf(Subscription::run, "s", "silver", 11)
          .withRequestsAfter(
              Duration.ofDays(45),
              client -> client.find(Subscription.class, "s").cancel("the test is over"))
          .withCheck(run -> assertThat(run.summary().status()).isEqualTo(RunStatus.CANCELLED))
          .survives(Disaster.LEADER_CRASH);
    }
  }
}
