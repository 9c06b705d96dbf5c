package io.raftoral.simulation.junit;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.internal.base.OldRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Tests when the handler runs for a signal that is sent with the start request: after the workflow
 * has initialized its state, and before its first side effect ends. A new run handles it at its
 * first step or wait. A stored edition 1 run handles it as soon as the initialization has ended.
 */
class StartMessageTest {
  private static final WorkflowType<String, String> PLAIN =
      WorkflowType.of(
          "plain",
          1,
          String.class,
          String.class,
          (context, initial) -> {
            ReplicatedVar<String> text = context.replicated("text", String.class, initial);
            context.onSignal("add", String.class, more -> text.set(text.get() + more));
            context.onSignal("clear", String.class, _ -> text.set(""));
            return text.get();
          });

  private static final WorkflowType<Integer, Integer> PLAIN_INITIALIZED =
      WorkflowType.of(
          "initialized",
          1,
          Integer.class,
          Integer.class,
          (context, initial) -> {
            ReplicatedVar<Integer> sum = context.replicated("sum", Integer.class, 0);
            context.onSignal("add", Integer.class, more -> sum.set(sum.get() + more));
            sum.set(initial);
            return sum.get();
          });

  private final Map<String, String> calls = new LinkedHashMap<>();

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(WorkflowType.of(Batch.class, calls).withOldRules(OldRules.EDITION_1))
          .register(Counter.class)
          .register(WorkflowType.of(Delivery.class, calls).withOldRules(OldRules.EDITION_1))
          .register(Total.class)
          .register(WorkflowType.of(Relay.class).withOldRules(OldRules.EDITION_1))
          .register(PLAIN.withOldRules(OldRules.EDITION_1))
          .register(PLAIN_INITIALIZED.withOldRules(OldRules.EDITION_1))
          .reset(calls::clear)
          .build();

  @DistributedWorkflow
  @AllowNondeterminism(reason = "its stored runs handle the signal before they read")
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

    @SideEffect(timeout = "1h")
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

    @SideEffect(timeout = "1h")
    void audit() {}
  }

  @DistributedWorkflow
  @AllowNondeterminism(reason = "its stored runs handle the signal before they read")
  static class Delivery {
    private final Map<String, String> calls;
    private final List<String> items = new ArrayList<>();
    @Replicated private int count;
    private String customer = "";

    Delivery(Map<String, String> calls) {
      this.calls = calls;
    }

    public int run(String name) {
      count = 10;
      customer = name;
      for (String item : List.copyOf(items)) {
        ship(item);
      }
      return count;
    }

    @Signal
    public void add(String item) {
      items.add(item + " for " + customer);
      count++;
    }

    @SideEffect(timeout = "1h")
    void ship(String item) {
      calls.put(Workflow.operationKey(), item);
    }
  }

  @DistributedWorkflow
  static class Total {
    private int total;

    public int run(int parts) {
      for (int i = 0; i < parts; i++) {
        total = i + 1;
      }
      audit();
      return total;
    }

    @Signal
    public void multiply(int factor) {
      total *= factor;
    }

    @SideEffect(timeout = "1h")
    void audit() {}
  }

  /** Its first run sends itself a signal and ends without waiting. */
  @DistributedWorkflow
  @AllowNondeterminism(reason = "its stored runs handle the signal before they read")
  static class Relay {
    @Replicated private int count;

    public int run(int initial) {
      count = initial;
      if (initial == 0) {
        Workflow.context().signal(Workflow.id(), "add", 5);
        return Workflow.continueAsNew(100 + count);
      }
      return count;
    }

    @Signal
    public void add(int more) {
      count += more;
    }
  }

  @Test
  void aStoredEdition1RunHandlesTheSignalBeforeItsFirstStepWithACrashAtEveryStep() {
    cluster
        .everyStepOf(Delivery::run, "w", "acme")
        .withOptions(StartOptions.DEFAULT.withSignal("add", "a"))
        .withCheck(_ -> assertThat(calls.values()).containsExactly("a for acme"))
        .survives(Disaster.LEADER_CRASH);
    assertThat(cluster.describe("w").result()).isEqualTo("11");
  }

  @Test
  void handlerDoesNotInterruptAnInitializingLoop() {
    var client = cluster.client().with(StartOptions.DEFAULT.withSignal("multiply", 10));
    assertThat(client.start(Total::run, "w", 3).result()).isEqualTo(30);
  }

  @Test
  void aStoredEdition1ContinuationSeesTheSignalThatItsPredecessorLeft() {
    assertThat(cluster.client().start(Relay::run, "w", 0).result()).isEqualTo(105);
  }

  @Test
  void aStoredEdition1RunOfPlainCodeSeesTheSignalAfterRegisteringItsHandlers() {
    var options = StartOptions.DEFAULT.withSignal("add", "b");
    assertThat(cluster.client().start(PLAIN, "w", "a", options).result()).isEqualTo("ab");
  }

  @Test
  void aStoredEdition1RunOfPlainCodeDoesNotOverwriteTheSignal() {
    var options = StartOptions.DEFAULT.withSignal("add", 5);
    assertThat(cluster.client().start(PLAIN_INITIALIZED, "w", 100, options).result())
        .isEqualTo(105);
  }

  @Test
  void theFirstStepOfAStoredEdition1RunSeesTheSignalWithACrashAtEveryStep() {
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
