package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ChildWorkflow;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.Verified;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests that a workflow recovers when the leader crashes after executing an operation, but before
 * its outcome is replicated. The crash is injected at every journal position.
 */
class LostOutcomesTest {
  /** The keys of the posts that the external service has received. */
  private final List<String> posts = new ArrayList<>();

  /** Parts that were copied, in order. */
  private final List<Integer> copiedParts = new ArrayList<>();

  private final WorkflowType<String, String> verifiedPost =
      WorkflowType.of(
          "verified",
          1,
          String.class,
          String.class,
          (context, text) ->
              context
                  .<String>sideEffect(
                      "post",
                      String.class,
                      effect -> {
                        posts.add(effect.idempotencyKey());
                        return "posted " + text;
                      })
                  .withTimeout(Duration.ofHours(1))
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
                  // This service has no requests in flight, so a missing post will never arrive.
                  .withVerify(effect ->
                      posts.contains(effect.idempotencyKey())
                          ? Verified.happened("posted " + text)
                          : Verified.ruledOut())
                  .call());

  private final WorkflowType<Integer, Integer> resumableCopy =
      WorkflowType.of(
          "copying",
          1,
          Integer.class,
          Integer.class,
          (context, parts) ->
              context
                  .<Integer>sideEffect(
                      "copy",
                      Integer.class,
                      effect -> {
                        int from = effect.progress().last(Integer.class).orElse(0);
                        for (int part = from + 1; part <= parts; part++) {
                          copiedParts.add(part);
                          effect.progress().report(part);
                        }
                        return parts;
                      })
                  .withTimeout(Duration.ofHours(1))
                  .call());

  private final WorkflowType<Integer, String> parentWithBranches =
      WorkflowType.of(
          "family",
          1,
          Integer.class,
          String.class,
          (context, parts) -> {
            ChildWorkflow<Integer> child =
                context.startChild(resumableCopy, context.workflowId() + "-copy", parts);
            return context.all(List.of(() -> "a", () -> "b")) + " " + child.result();
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(verifiedPost, resumableCopy, parentWithBranches)
          .reset(() -> {
            posts.clear();
            copiedParts.clear();
          })
          .build();

  @Test
  void anEffectThatIsVerifiedHappensOnceAndItsOutcomeIsKnown() {
    cluster
        .everyStepOf(verifiedPost, "crash-replay", "x")
        .withCheck(run -> assertThat(posts).hasSize(1))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void aLongEffectResumesFromItsProgressWithoutSkippingWork() {
    cluster
        .everyStepOf(resumableCopy, "crash-replay", 5)
        .withCheck(run -> assertThat(copiedParts).contains(1, 2, 3, 4, 5))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void branchesAndChildrenHaveTheSameResultsWhereverTheLeaderDies() {
    cluster.everyStepOf(parentWithBranches, "crash-replay", 2).survives(Disaster.LEADER_CRASH);
  }
}
