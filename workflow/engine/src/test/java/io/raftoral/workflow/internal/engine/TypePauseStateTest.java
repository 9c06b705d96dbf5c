package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The pause of a workflow type is replicated state. */
class TypePauseStateTest extends Scenarios {
  private final AtomicInteger charges = new AtomicInteger();
  private final WorkflowType<String, String> order =
      type((context, _) ->
          context
              .sideEffect("charge", String.class, _ -> "" + charges.incrementAndGet())
              .withTimeout(Duration.ofSeconds(10))
              .call());

  private static CompletableFuture<Answer> change(TestCluster testCluster, boolean resume) {
    CompletableFuture<Answer> answer =
        testCluster
            .engine(testCluster.leader())
            .requests()
            .execute(new Request.PauseType("w", resume, 0, 1_000, "r" + resume));
    testCluster.advance(100);
    return answer;
  }

  @ParameterizedTest
  @EnumSource
  void aPauseSurvivesFailoversRestartsAndSnapshots(Trouble trouble) {
    TestCluster testCluster = announced(false, order);
    assertThat(change(testCluster, false)).isCompleted();
    testCluster.submit("w", "w", "\"in\"");
    testCluster.advance(100);
    make(trouble, testCluster);
    testCluster.advance(5_000);
    assertThat(charges).hasValue(0);

    assertThat(change(testCluster, true)).isCompleted();
    testCluster.advance(5_000);
    assertThat(charges).hasValue(1);
  }
}
