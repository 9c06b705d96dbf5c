package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.ContinueOptions;
import io.raftoral.workflow.ParentClosePolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.wire.Request;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

/**
 * A run that continues as new can pass its children to its successor.
 *
 * <p>{@link Scenarios#everywhere} repeats a scenario with each kind of fault at each step.
 */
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

  private static void request(TestCluster testCluster, Request.Command request) {
    CompletableFuture<?> answer =
        testCluster.engine(testCluster.leader()).requests().execute(request);
    testCluster.settle();
    assertThat(answer).isCompleted();
  }

  private static Consumer<TestCluster> signalTo(String id, String name) {
    return testCluster ->
        request(testCluster, new Request.Signal(id, name + id, name, json("\"!\""), false));
  }

  @Test
  void aRunCanAwaitChildrenOfItsPredecessors() {
    everywhere(
        LOOP, "wait!lateover", signalTo("w", "begin"), signalTo("w", "on"), signalTo("open", "go"));
  }

  private static TestCluster startParent(WorkflowCode<String, String> code) {
    TestCluster testCluster =
        TestCluster.of(3, config -> config.withRetentionMs(RETENTION_MS), type(code), CHILD);
    testCluster.elect(1);
    testCluster.settle();

    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    return testCluster;
  }

  @Test
  void inheritedChildrenOutliveTheRunThatStartedThem() {
    TestCluster testCluster = startParent(LOOP);
    signalTo("w", "begin").accept(testCluster);
    testCluster.advance(5 * RETENTION_MS);
    signalTo("w", "on").accept(testCluster);
    testCluster.advance(5 * RETENTION_MS);
    signalTo("open", "go").accept(testCluster);
    testCluster.settle();
    for (int node = 1; node <= 3; node++) {
      assertThat(testCluster.describe(node, "w").result()).isEqualTo("\"wait!lateover\"");
    }
    testCluster.advance(3 * RETENTION_MS);
    assertThat(testCluster.engine(2).status().endedRuns())
        .as("finished runs after the retention period")
        .isZero();
    assertThat(testCluster.digests()).containsOnly(testCluster.digests().getFirst());
  }

  @Test
  void theParentClosePolicyAppliesWhenTheLastRunEnds() {
    TestCluster testCluster =
        startParent((context, input) -> {
          if (input.equals("in")) {
            context.startChild(CHILD, "closed", "wait");
            context.startChild(CHILD, "free", "wait", ParentClosePolicy.ABANDON);
            return context.continueAsNew("1", WITH_CHILDREN);
          }
          return context.receive("end", String.class);
        });
    assertThat(testCluster.describe(1, "closed").summary().status()).isEqualTo(RunStatus.RUNNING);
    signalTo("w", "end").accept(testCluster);
    testCluster.settle();
    assertThat(testCluster.describe(1, "closed").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(testCluster.describe(1, "free").summary().status()).isEqualTo(RunStatus.RUNNING);
  }

  @Test
  void childrenAreNotInheritedByDefault() {
    TestCluster testCluster =
        startParent((context, input) -> {
          if (input.equals("in")) {
            context.startChild(CHILD, "child", "wait", ParentClosePolicy.ABANDON);
            return context.continueAsNew("1");
          }
          ChildWorkflow<String> child = context.child("child", String.class);
          try {
            return child.result();
          } catch (WorkflowFailedException failure) {
            return Objects.requireNonNull(failure.getMessage()).contains("was not started")
                ? "a stranger"
                : "";
          }
        });
    assertThat(testCluster.describe(3, "w").result()).isEqualTo("\"a stranger\"");
  }

  @Test
  void aRestartedRunKeepsInheritedChildren() {
    TestCluster testCluster = startParent(LOOP);
    signalTo("w", "begin").accept(testCluster);
    testCluster.settle();
    request(testCluster, new Request.Restart("w", 0, 0, "again"));
    testCluster.settle();
    signalTo("w", "on").accept(testCluster);
    signalTo("open", "go").accept(testCluster);
    testCluster.settle();
    assertThat(testCluster.describe(2, "w").result()).isEqualTo("\"wait!lateover\"");
  }
}
