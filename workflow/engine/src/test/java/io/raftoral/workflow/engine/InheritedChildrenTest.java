package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/** A run that continues as new can pass its children to its successor. */
class InheritedChildrenTest extends Scenarios {
  private static final ContinueOptions WITH_CHILDREN = ContinueOptions.DEFAULT.withChildren();
  private static final long RETENTION_MS = 60_000;

  /** Starts children, continues as new twice, and then returns their results. */
  private static final WorkflowCode<String, String> LOOP =
      (context, input) -> {
        if (input.equals("in")) {
          context.receive("begin", String.class);
          context.startChild(CHILD, "over", "over");
          context.startChild(CHILD, "open", "wait", ParentClosePolicy.REQUEST_CANCEL);
          return context.continueAsNew("1", WITH_CHILDREN);
        }
        if (input.equals("1")) {
          context.receive("on", String.class);
          context.startChild(CHILD, "late", "late");
          return context.continueAsNew("2", WITH_CHILDREN);
        }
        return context.child("open", String.class).result()
            + context.child("late", String.class).result()
            + context.child("over", String.class).result();
      };

  private static void request(TestCluster three, Request.Command request) {
    CompletableFuture<?> answer = three.engine(three.leader()).requests().execute(request);
    three.settle();
    assertThat(answer).isCompleted();
  }

  private static Consumer<TestCluster> signalTo(String id, String name) {
    return three -> request(three, new Request.Signal(id, name + id, name, json("\"!\""), false));
  }

  @Test
  void aRunCanAwaitChildrenOfItsPredecessors() {
    everywhere(
        LOOP,
        "wait!lateover",
        TestCluster::announceAll,
        signalTo("w", "begin"),
        signalTo("w", "on"),
        signalTo("open", "go"));
  }

  private static TestCluster looping(WorkflowCode<String, String> code) {
    TestCluster three =
        TestCluster.of(3, config -> config.withRetentionMs(RETENTION_MS), type(code), CHILD);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.submit("w", "w", "\"in\"");
    three.settle();
    return three;
  }

  @Test
  void inheritedChildrenOutliveTheRunThatStartedThem() {
    TestCluster three = looping(LOOP);
    signalTo("w", "begin").accept(three);
    three.advance(5 * RETENTION_MS);
    signalTo("w", "on").accept(three);
    three.advance(5 * RETENTION_MS);
    signalTo("open", "go").accept(three);
    three.settle();
    for (int node = 1; node <= 3; node++) {
      assertThat(three.describe(node, "w").result()).isEqualTo("\"wait!lateover\"");
    }
    three.advance(3 * RETENTION_MS);
    assertThat(three.engine(2).status().endedRuns()).as("nothing stays for ever").isZero();
    assertThat(three.digests()).containsOnly(three.digests().getFirst());
  }

  @Test
  void theParentClosePolicyAppliesWhenTheLastRunEnds() {
    TestCluster three =
        looping(
            (context, input) -> {
              if (input.equals("in")) {
                context.startChild(CHILD, "closed", "wait");
                context.startChild(CHILD, "free", "wait", ParentClosePolicy.ABANDON);
                return context.continueAsNew("1", WITH_CHILDREN);
              }
              return context.receive("end", String.class);
            });
    assertThat(three.describe(1, "closed").summary().status()).isEqualTo(RunStatus.RUNNING);
    signalTo("w", "end").accept(three);
    three.settle();
    assertThat(three.describe(1, "closed").summary().status()).isEqualTo(RunStatus.TERMINATED);
    assertThat(three.describe(1, "free").summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void childrenAreNotInheritedByDefault() {
    TestCluster three =
        looping(
            (context, input) -> {
              if (input.equals("in")) {
                context.startChild(CHILD, "child", "wait", ParentClosePolicy.ABANDON);
                return context.continueAsNew("1");
              }
              ChildWorkflow<String> child = context.child("child", String.class);
              try {
                return child.result();
              } catch (WorkflowFailedException stranger) {
                return Objects.requireNonNull(stranger.getMessage()).contains("was not started")
                    ? "a stranger"
                    : "";
              }
            });
    assertThat(three.describe(3, "w").result()).isEqualTo("\"a stranger\"");
  }

  @Test
  void aRestartedRunKeepsInheritedChildren() {
    TestCluster three = looping(LOOP);
    signalTo("w", "begin").accept(three);
    three.settle();
    request(three, new Request.Restart("w", 0, 0, "again"));
    three.settle();
    signalTo("w", "on").accept(three);
    signalTo("open", "go").accept(three);
    three.settle();
    assertThat(three.describe(2, "w").result()).isEqualTo("\"wait!lateover\"");
  }

  @Test
  void inheritingChildrenFailsTheRunInAMixedCluster() {
    WorkflowType<String, String> hasty =
        type((context, input) -> context.continueAsNew("1", WITH_CHILDREN));
    TestCluster three = three(hasty);
    three.submit("w", "w", "\"in\"");
    three.settle();
    for (int node = 1; node <= 3; node++) {
      assertThat(three.describe(node, "w").summary().status()).isEqualTo(RunStatus.FAILED);
      assertThat(three.describe(node, "w").failureTrace())
          .contains("children cannot be transferred to the next run while a member");
      assertThat(three.node(node).blocked).isEmpty();
    }
  }
}
