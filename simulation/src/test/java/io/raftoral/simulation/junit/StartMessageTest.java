package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** When the handler of a signal that was sent with the start runs. */
class StartMessageTest {
  private final Map<String, String> calls = new LinkedHashMap<>();

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Batch.class, calls)
          .register(Counter.class)
          .reset(calls::clear)
          .build();

  @DistributedWorkflow
  static class Batch {
    private final Map<String, String> calls;
    private final List<String> items = new ArrayList<>();

    Batch(Map<String, String> calls) {
      this.calls = calls;
    }

    public int run() {
      for (String item : items) {
        call("ship " + item);
      }
      return items.size();
    }

    @Signal
    public void add(String item) {
      call("reserve " + item);
      items.add(item);
    }

    @SideEffect
    void call(String what) {
      calls.put(Workflow.operationKey(), what);
    }
  }

  @DistributedWorkflow
  static class Counter {
    @Replicated private int count;

    public int run(int initial) {
      count = initial;
      audit();
      return count;
    }

    @Signal
    public void add(int more) {
      count += more;
    }

    @SideEffect
    void audit() {}
  }

  @Test
  void firstStepSeesTheSignalWithACrashAtEveryStep() {
    cluster
        .everyStepOf(Batch::run, "w")
        .withOptions(StartOptions.DEFAULT.withSignal("add", "a"))
        .withCheck(_ -> assertThat(calls.values()).containsExactly("reserve a", "ship a"))
        .survives(Disaster.LEADER_CRASH);
    cluster.client().restart("w", cluster.describe("w").summary().checkpoints() - 1);
    cluster.advance(Duration.ofSeconds(5));
    assertThat(cluster.describe("w").result()).isEqualTo("1");
  }

  @Test
  void initializationDoesNotOverwriteTheSignal() {
    assertThat(
            cluster
                .client()
                .with(StartOptions.DEFAULT.withSignal("add", 5))
                .start(Counter::run, "w", 100)
                .result())
        .isEqualTo(105);
  }
}
