package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.read.RunEnd;
import io.raftoral.workflow.internal.wire.Answer;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests a basic workflow: a retry loop with replicated state around an external call. */
class SampleProgramTest {
  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  private final WorkflowType<Integer, String> program =
      WorkflowType.of(
          "call-api",
          1,
          Integer.class,
          String.class,
          (context, failures) -> {
            ReplicatedVar<Integer> retryCount = context.replicated("retry_count", Integer.class, 0);
            ReplicatedVar<String> result = context.replicated("result", String.class, "");
            while (true) {
              int attempt = retryCount.update(count -> count + 1);
              try {
                String answer =
                    context
                        .sideEffect(
                            "call",
                            String.class,
                            effect -> {
                              currentCluster.get().world.call(effect);
                              if (attempt <= failures) {
                                throw new IOException("no answer to request " + attempt);
                              }
                              return "answer " + attempt;
                            })
                        .withTimeout(Duration.ofMinutes(10))
                        .withRetry(RetryPolicy.NONE)
                        .call();
                result.set(answer);
                return answer;
              } catch (SideEffectFailedException failed) {
                result.set(failed.failureMessage());
              }
            }
          });

  @Test
  void theLoopRunsUntilTheCallSucceeds() {
    TestCluster cluster = TestCluster.of(3, program);
    currentCluster.set(cluster);
    cluster.elect(1);
    cluster.settle();

    CompletableFuture<Answer> started = cluster.start("call-api", "w", "2");
    CompletableFuture<RunEnd> endOnFollower = cluster.engine(3).waits().awaitEnd("w");
    cluster.settle();

    assertThat(started).isCompleted();
    assertThat(endOnFollower)
        .isCompletedWithValueMatching(end -> "\"answer 3\"".equals(end.result()));
    assertThat(cluster.world.calls())
        .hasSize(3)
        .allMatch(call -> call.context().node().equals("n1"));
    for (int node = 1; node <= 3; node++) {
      assertThat(cluster.variables(node, "w"))
          .containsEntry("retry_count", "3")
          .containsEntry("result", "\"answer 3\"");
      assertThat(cluster.describe(node, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
    }
    assertThat(cluster.digests()).containsOnly(cluster.digests().getFirst());
  }
}
