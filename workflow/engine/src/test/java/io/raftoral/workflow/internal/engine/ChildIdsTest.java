package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/** Child starts are idempotent by ID, like client starts. */
class ChildIdsTest extends Scenarios {
  private static ChildWorkflow<String> child(WorkflowContext context, String input) {
    return context.startChild(CHILD, "c", input, ParentClosePolicy.TERMINATE);
  }

  private static String childResultOrErrorCode(WorkflowContext context, String input) {
    try {
      return child(context, input).result();
    } catch (RefusedException refused) {
      return refused.code().name();
    }
  }

  private String resultAfterFailover(WorkflowCode<String, String> code) {
    TestCluster testCluster = three(type(code), CHILD);

    testCluster.submit("w", "w", "\"in\"");
    testCluster.advance(1_500);
    testCluster.crash(1);
    testCluster.elect(2);
    testCluster.advance(10_000);
    String result = testCluster.describe(2, "w").result();
    assertThat(testCluster.describe(3, "w").result()).isEqualTo(result);
    assertThat(testCluster.node(2).blocked).isEmpty();
    assertThat(testCluster.node(3).blocked).isEmpty();
    return String.valueOf(result);
  }

  @Test
  void aSecondChildOfTheSameIdWithAnotherInputIsRefused() {
    assertThat(
            resultAfterFailover((context, input) -> {
              ChildWorkflow<String> first = child(context, "one");
              return childResultOrErrorCode(context, "two")
                  + " "
                  + first.result()
                  + " "
                  + childResultOrErrorCode(context, "three");
            }))
        .isEqualTo("\"ID_IN_USE one ID_IN_USE\"");
  }

  @Test
  void aNewLeaderAlsoRejectsAConflictingChildId() {
    assertThat(
            resultAfterFailover((context, input) -> {
              ChildWorkflow<String> first = child(context, "one");
              context.sleep(Duration.ofSeconds(5));
              return childResultOrErrorCode(context, "two") + " " + first.result();
            }))
        .isEqualTo("\"ID_IN_USE one\"");
  }

  @Test
  void anIdenticalSecondStartIsRefused() {
    assertThat(
            resultAfterFailover((context, input) ->
                child(context, "one").result() + childResultOrErrorCode(context, "one")))
        .isEqualTo("\"oneID_IN_USE\"");
  }
}
