package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Base class for programming model tests. Most scenarios must give the same result without faults,
 * and with a leader crash, a full restart or a snapshot installation after any step.
 */
abstract class Scenarios {
  static final WorkflowType<String, String> CHILD =
      WorkflowType.of(
          "child",
          1,
          String.class,
          String.class,
          (context, input) -> {
            String signal = input.equals("wait") ? context.receive("go", String.class) : "";
            if (input.equals("fail")) {
              throw new IllegalStateException("the child fails");
            }
            return input + signal;
          });

  final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  TestCluster three(WorkflowType<?, ?>... types) {
    TestCluster three = TestCluster.of(3, types);
    cluster.set(three);
    three.elect(1);
    three.settle();
    return three;
  }

  /**
   * Returns three nodes that have announced their capabilities, which enables queues. If {@code
   * shared}, every node owns workflows.
   */
  final TestCluster announced(boolean shared, WorkflowType<?, ?> type) {
    TestCluster three = shared ? TestCluster.shared(3, type) : TestCluster.of(3, type);
    cluster.set(three);
    three.elect(1);
    three.settle();
    three.announceAll();
    three.advance(1_000);
    return three;
  }

  final TestCluster started(WorkflowCode<String, String> code) {
    TestCluster three = three(type(code), CHILD);
    three.submit("w", "w", "\"in\"");
    three.settle();
    return three;
  }

  /** The faults that can be injected between a scenario's steps. */
  enum Trouble {
    NONE,
    LEADER_CRASHES,
    ALL_RESTART,
    SNAPSHOT
  }

  static void make(Trouble trouble, TestCluster three) {
    three.settle();
    int leader = three.leader();
    switch (trouble) {
      case NONE -> {}
      case LEADER_CRASHES -> {
        three.crash(leader);
        three.elect(1 + leader % 3);
        three.settle();
        three.restart(leader);
      }
      case ALL_RESTART -> {
        three.crashAll();
        for (int node = 1; node <= 3; node++) {
          three.restart(node);
        }
        three.elect(1 + leader % 3);
      }
      case SNAPSHOT -> {
        int behind = 1 + leader % 3;
        three.crash(behind);
        three.restart(behind);
        three.sendSnapshot(leader, behind);
        three.elect(behind);
      }
    }
    three.advance(50);
  }

  /**
   * Runs the steps once for each fault at each position, and asserts the same result every time.
   */
  @SafeVarargs
  final void everywhere(
      WorkflowCode<String, String> code, String result, Consumer<TestCluster>... steps) {
    for (Trouble trouble : Trouble.values()) {
      for (int at = 0; at <= steps.length; at++) {
        TestCluster three = started(code);
        for (int step = 0; step <= steps.length; step++) {
          if (step == at) {
            make(trouble, three);
          }
          if (step < steps.length) {
            steps[step].accept(three);
            three.settle();
          }
        }
        three.advance(120_000);
        for (int node = 1; node <= 3; node++) {
          assertThat(three.describe(node, "w").result())
              .as("%s before step %s, on n%s: %s", trouble, at, node, three.describe(node, "w"))
              .isEqualTo("\"" + result + "\"");
          assertThat(three.node(node).blocked)
              .as("%s before step %s, on n%s", trouble, at, node)
              .isEmpty();
        }
        assertThat(three.digests()).hasSize(3).containsOnly(three.digests().getFirst());
      }
    }
  }

  static Consumer<TestCluster> signal(String name, String requestId, String value) {
    return three -> send(three, name, requestId, value, false);
  }

  static void send(TestCluster three, String name, String requestId, String value, boolean update) {
    CompletableFuture<?> sent = sent(three, name, requestId, value, update);
    if (sent.isCompletedExceptionally()) {
      throw new AssertionError(sent.exceptionNow());
    }
  }

  static CompletableFuture<?> sent(
      TestCluster three, String name, String requestId, String value, boolean update) {
    CompletableFuture<?> sent =
        three
            .engine(three.leader())
            .requests()
            .execute(new Request.Signal("w", requestId, name, json("\"" + value + "\""), update));
    three.settle();
    return sent;
  }

  static byte[] json(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }

  static String text(Result result) {
    return result instanceof Result.Value value
        ? new String(value.json(), StandardCharsets.UTF_8)
        : ((Result.Failure) result).type();
  }

  static Callable<String> waitsFor(WorkflowContext context, String signal) {
    return () -> {
      String own = context.replicated("v" + signal, String.class, "").update(before -> signal);
      return own + context.receive(signal, String.class);
    };
  }
}
