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

/** Outcomes lost in a leader crash are recovered at every journal position. */
class LostOutcomesTest {
  /** The keys of the posts that the external service has received. */
  private final List<String> posts = new ArrayList<>();

  /** Parts that were copied, in order. */
  private final List<Integer> copied = new ArrayList<>();

  private final WorkflowType<String, String> verified =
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
                  .withDelivery(Delivery.AT_MOST_ONCE)
                  .withRetry(RetryPolicy.exponential(3, Duration.ofSeconds(1)))
                  // This service has no requests in flight, so a missing post will never arrive.
                  .withVerify(
                      effect ->
                          posts.contains(effect.idempotencyKey())
                              ? Verified.happened("posted " + text)
                              : Verified.ruledOut())
                  .call());

  private final WorkflowType<Integer, Integer> copying =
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
                          copied.add(part);
                          effect.progress().report(part);
                        }
                        return parts;
                      })
                  .call());

  private final WorkflowType<Integer, String> family =
      WorkflowType.of(
          "family",
          1,
          Integer.class,
          String.class,
          (context, parts) -> {
            ChildWorkflow<Integer> child =
                context.startChild(copying, context.workflowId() + "-copy", parts);
            return context.all(List.of(() -> "a", () -> "b")) + " " + child.result();
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(verified, copying, family)
          .reset(
              () -> {
                posts.clear();
                copied.clear();
              })
          .build();

  @Test
  void anEffectThatIsVerifiedHappensOnceAndItsOutcomeIsKnown() {
    cluster.assertSurvivesCrashAtEveryStep(verified, "x", run -> assertThat(posts).hasSize(1));
  }

  @Test
  void aLongEffectResumesFromItsProgressWithoutSkippingWork() {
    cluster.assertSurvivesCrashAtEveryStep(
        copying, 5, run -> assertThat(copied).contains(1, 2, 3, 4, 5));
  }

  @Test
  void branchesAndChildrenHaveTheSameResultsWhereverTheLeaderDies() {
    cluster.assertSurvivesCrashAtEveryStep(family, 2);
  }
}
