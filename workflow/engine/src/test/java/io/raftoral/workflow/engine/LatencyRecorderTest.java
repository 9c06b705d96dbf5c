package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.cluster.LatencyRecorder;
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
  private final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  private TestCluster led(WorkflowType<?, ?>... types) {
    TestCluster three = TestCluster.of(3, types);
    cluster.set(three);
    for (int node = 1; node <= 3; node++) {
      three.engine(node).latencies().register(this, new Recorder(node));
    }
    three.elect(1);
    three.settle();
    return three;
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
    TestCluster three = led(NAP);
    three.submit("nap", "a", "\"\"");
    three.advance(5_000);
    three.submit("nap", "b", "\"\"");
    three.settle();
    three.elect(2);
    three.advance(5_000);

    assertThat(recorded).containsExactly("n1 nap COMPLETED 5000", "n2 nap COMPLETED 5000");
  }

  @Test
  void aCompletionCommittedByTheNextLeaderIsRecordedByItsProposer() {
    TestCluster three = led(ECHO);
    three.submit("echo", "a", "\"\"");
    three.commit();
    three.deliver(1);
    three.runtime.runUntilIdle();
    assertThat(three.uncommitted()).isPositive();
    three.elect(2, three.uncommitted());
    three.settle();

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
    TestCluster three =
        led(
            effect(
                call -> {
                  switch (call.attempt()) {
                    case 1 -> throw new IOException("no");
                    case 2 -> cluster.get().runtime.block();
                    default -> {}
                  }
                  return "done";
                }));
    three.submit("effect", "w", "\"\"");
    three.advance(60_000);

    assertThat(recorded)
        .containsExactly(
            "n1 effect call FAILED 0",
            "n1 effect call TIMED_OUT 3000",
            "n1 effect call COMPLETED 0",
            "n1 effect COMPLETED 6000");
  }

  @Test
  void anInterruptedEffectIsRecordedByBothLeaders() {
    TestCluster three =
        led(
            effect(
                call -> {
                  cluster.get().world.call(call);
                  return "done";
                }));
    three.world.block();
    three.submit("effect", "w", "\"\"");
    three.advance(2_000);
    assertThat(three.engine(1).status().oldestEffectMs()).isEqualTo(2_000);
    assertThat(three.engine(2).status().oldestEffectMs()).isZero();

    three.world.unblock();
    three.world.block();
    three.settle();
    recorded.clear();
    three.submit("effect", "v", "\"\"");
    three.advance(1_000);
    three.elect(2);
    three.settle();
    three.world.unblock();
    three.settle();

    assertThat(recorded)
        .contains(
            "n1 effect call INTERRUPTED 1000",
            "n2 effect call COMPLETED 0",
            "n2 effect COMPLETED 1000");
    assertThat(three.engine(2).status().oldestEffectMs()).isZero();
  }
}
