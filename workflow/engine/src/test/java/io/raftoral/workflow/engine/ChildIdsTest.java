package io.raftoral.workflow.engine;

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

  private static String second(WorkflowContext context, String input) {
    try {
      return child(context, input).result();
    } catch (RefusedException refused) {
      return refused.code().name();
    }
  }

  private String result(WorkflowCode<String, String> code) {
    TestCluster three = three(type(code), CHILD);
    three.announceAll();
    three.submit("w", "w", "\"in\"");
    three.advance(1_500);
    three.crash(1);
    three.elect(2);
    three.advance(10_000);
    String result = three.describe(2, "w").result();
    assertThat(three.describe(3, "w").result()).isEqualTo(result);
    assertThat(three.node(2).blocked).isEmpty();
    assertThat(three.node(3).blocked).isEmpty();
    return String.valueOf(result);
  }

  @Test
  void aSecondChildOfTheSameIdWithAnotherInputIsRefused() {
    assertThat(
            result(
                (context, input) -> {
                  ChildWorkflow<String> first = child(context, "one");
                  return second(context, "two")
                      + " "
                      + first.result()
                      + " "
                      + second(context, "three");
                }))
        .isEqualTo("\"ID_IN_USE one ID_IN_USE\"");
  }

  @Test
  void aNewLeaderAlsoRejectsAConflictingChildId() {
    assertThat(
            result(
                (context, input) -> {
                  ChildWorkflow<String> first = child(context, "one");
                  context.sleep(Duration.ofSeconds(5));
                  return second(context, "two") + " " + first.result();
                }))
        .isEqualTo("\"ID_IN_USE one\"");
  }

  @Test
  void anIdenticalStartReturnsTheSameChild() {
    assertThat(result((context, input) -> child(context, "one").result() + second(context, "one")))
        .isEqualTo("\"oneone\"");
  }
}
