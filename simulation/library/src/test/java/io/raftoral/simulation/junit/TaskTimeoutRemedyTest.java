package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;

/** Release 0.4.0 let a task wait for a worker beyond its total timeout, and 0.5.0 does not. */
class TaskTimeoutRemedyTest {
  private static final Duration LIMIT = Duration.ofSeconds(5);
  private static final TaskType<String, String> ECHO =
      TaskType.of("echo", String.class, String.class)
          .withTimeout(Duration.ofDays(1))
          .withRetry(RetryPolicy.NONE);

  private static WorkflowType<String, String> job(UnaryOperator<Effect<String>> options) {
    return WorkflowType.of(
        "job",
        1,
        String.class,
        String.class,
        (context, input) -> options.apply(context.task(ECHO, input)).call());
  }

  @Test
  void theFailureNamesARemedyThatOpenRunsSurvive() {
    var before = job(task -> task.withTotalTimeout(LIMIT));
    try (VirtualCluster cluster = VirtualCluster.of(1).register(before).open()) {
      assertThatThrownBy(cluster.start(before, "failed", "")::result)
          .hasMessageContainingAll(
              "waited for a worker", "0.5.0", "raise withTotalTimeout", "withTimeout");

      var open = cluster.start(before, "open", "done");
      cluster.advance(Duration.ofMillis(100));
      cluster.deploy(job(task -> task.withTotalTimeout(Duration.ofDays(1)).withTimeout(LIMIT)));
      cluster.advance(LIMIT.multipliedBy(10));
      try (Worker _ = cluster.client().worker().handle(ECHO, (input, _) -> input).start()) {
        assertThat(open.result()).isEqualTo("done");
      }
    }
  }
}
