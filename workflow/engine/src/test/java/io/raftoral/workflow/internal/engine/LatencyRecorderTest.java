package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Only the node that executed a run or effect records its latency. */
class LatencyRecorderTest {
  private static final WorkflowType<String, String> NAP =
      WorkflowType.of(
          "nap",
          1,
          String.class,
          String.class,
          (context, input) -> {
            context.sleep(Duration.ofSeconds(5));
            return input;
          });
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (context, input) -> input);

  private final List<String> recorded = new ArrayList<>();
  private final AtomicReference<TestCluster> currentCluster = new AtomicReference<>();

  private TestCluster clusterWithRecorders(WorkflowType<?, ?>... types) {
    TestCluster cluster = TestCluster.of(3, types);
    currentCluster.set(cluster);
    for (int node = 1; node <= 3; node++) {
      cluster.engine(node).latencies().register(this, new Recorder(node));
    }
    cluster.elect(1);
    cluster.settle();
    return cluster;
  }

  private final class Recorder implements LatencyRecorder {
    private final int node;

    Recorder(int node) {
      this.node = node;
    }

    @Override
    public void effectEnded(String workflowType, String effect, EffectEnd end, long nanos) {
      recorded.add(
          "n" + node + " " + workflowType + " " + effect + " " + end + " " + nanos / 1_000_000);
    }

    @Override
    public void runEnded(String workflowType, RunStatus status, long millis) {
      recorded.add("n" + node + " " + workflowType + " " + status + " " + millis);
    }

    @Override
    public void requestEnded(String operation, String outcome, long nanos) {}

    @Override
    public void commandApplied(long nanos) {}

    @Override
    public void logSynced(long nanos) {}

    @Override
    public void processPaused(long nanos) {}
  }

  @Test
  void runLatencyIsRecordedByTheLeaderAtCompletion() {
    TestCluster cluster = clusterWithRecorders(NAP);
    cluster.submit("nap", "a", "\"\"");
    cluster.advance(5_000);
    cluster.submit("nap", "b", "\"\"");
    cluster.settle();
    cluster.elect(2);
    cluster.advance(5_000);

    assertThat(recorded).containsExactly("n1 nap COMPLETED 5000", "n2 nap COMPLETED 5000");
  }

  @Test
  void aCompletionCommittedByTheNextLeaderIsRecordedByItsProposer() {
    TestCluster cluster = clusterWithRecorders(ECHO);
    cluster.submit("echo", "a", "\"\"");
    cluster.commit();
    cluster.deliver(1);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.uncommitted()).isPositive();
    cluster.elect(2, cluster.uncommitted());
    cluster.settle();

    assertThat(recorded).containsExactly("n1 echo COMPLETED 0");
  }

  private static WorkflowType<String, String> effect(EffectBody<String> body) {
    return WorkflowType.of(
        "effect",
        1,
        String.class,
        String.class,
        (context, input) ->
            context
                .sideEffect("call", String.class, body)
                .withRetry(RetryPolicy.exponential(9, Duration.ofSeconds(1)))
                .withTimeout(Duration.ofSeconds(3))
                .call());
  }

  @Test
  void eachEffectAttemptIsRecordedWithItsOutcome() {
    TestCluster cluster =
        clusterWithRecorders(
            effect(call -> {
              switch (call.attempt()) {
                case 1 -> throw new IOException("no");
                case 2 -> currentCluster.get().runtime.block();
                default -> {}
              }
              return "done";
            }));
    cluster.submit("effect", "w", "\"\"");
    cluster.advance(60_000);

    assertThat(recorded)
        .containsExactly(
            "n1 effect call FAILED 0",
            "n1 effect call TIMED_OUT 3000",
            "n1 effect call COMPLETED 0",
            "n1 effect COMPLETED 6000");
  }

  @Test
  void anInterruptedEffectIsRecordedByBothLeaders() {
    TestCluster cluster =
        clusterWithRecorders(
            effect(call -> {
              currentCluster.get().world.call(call);
              return "done";
            }));
    cluster.world.block();
    cluster.submit("effect", "w", "\"\"");
    cluster.advance(2_000);
    assertThat(cluster.engine(1).status().oldestEffectMs()).isEqualTo(2_000);
    assertThat(cluster.engine(2).status().oldestEffectMs()).isZero();

    cluster.world.unblock();
    cluster.world.block();
    cluster.settle();
    recorded.clear();
    cluster.submit("effect", "v", "\"\"");
    cluster.advance(1_000);
    cluster.elect(2);
    cluster.settle();
    cluster.world.unblock();
    cluster.settle();

    assertThat(recorded)
        .contains(
            "n1 effect call INTERRUPTED 1000",
            "n2 effect call COMPLETED 0",
            "n2 effect COMPLETED 1000");
    assertThat(cluster.engine(2).status().oldestEffectMs()).isZero();
  }
}
