package io.raftoral.simulation.junit;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Operators learn when a run's end holds messages back. */
class DelayedEndTest {
  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aContinuationThatHoldsAMessageBackWhileItAwaitsAChildIsStuck(boolean fallsAsleep) {
    var child = type("child", (context, _) -> context.receive("approve", String.class));
    var parent =
        type(
            "parent",
            (context, input) -> {
              if (!input.isEmpty()) {
                return input;
              }
              context.onSignal("approve", String.class, by -> context.signal("c", "approve", by));
              context.onSignal("renew", String.class, _ -> context.continueAsNew("renewed"));
              ChildWorkflow<String> approval = context.startChild(child, "c", "");
              return context.shielded(approval::result);
            });
    try (VirtualCluster cluster = VirtualCluster.of(3).register(parent, child).open()) {
      Duration pause = fallsAsleep ? ofHours(1) : ofSeconds(2);
      RunFilter stuck = RunFilter.ALL.withStuckFor(ofSeconds(1));
      var run = cluster.start(parent, "p", "");
      cluster.advance(ofSeconds(1));
      run.signal("renew", "");
      cluster.advance(pause);
      assertThat(cluster.client().stream(stuck)).isEmpty();

      run.signal("approve", "ada");
      cluster.advance(pause);
      assertThat(cluster.client().stream(stuck).map(RunSummary::workflowId)).containsExactly("p");
      assertThat(run.describe().activities().getFirst().text())
          .contains("waits for child c", "message approve", "continueAsNew");

      cluster.client().signal("c", "approve", "direct", "\"ada\"");
      cluster.advance(ofMinutes(1));
      assertThat(run.result()).isEqualTo("renewed");
    }
  }
}
