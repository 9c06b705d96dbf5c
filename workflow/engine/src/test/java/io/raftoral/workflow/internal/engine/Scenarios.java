package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.wire.Result;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;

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

  /** The most recently started cluster, for side effects that are defined before it exists. */
  final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  static WorkflowType<String, String> type(WorkflowCode<String, String> code) {
    return WorkflowType.of("w", 1, String.class, String.class, code);
  }

  /** Starts three nodes, of which node 1 leads. Steps make {@link SingleAttempts}. */
  TestCluster three(WorkflowType<?, ?>... types) {
    return elected(Stream.of(types).map(SingleAttempts::of).toArray(WorkflowType<?, ?>[]::new));
  }

  /** Like {@link #three}, but with unchanged types. */
  final TestCluster elected(WorkflowType<?, ?>... types) {
    TestCluster testCluster = TestCluster.of(3, types);
    cluster.set(testCluster);
    testCluster.elect(1);
    testCluster.settle();
    return testCluster;
  }

  /** Like {@link #three}, a second later. If {@code shared}, every node owns workflows. */
  final TestCluster announced(boolean shared, WorkflowType<?, ?> type) {
    TestCluster testCluster =
        shared
            ? TestCluster.shared(3, SingleAttempts.of(type))
            : TestCluster.of(3, SingleAttempts.of(type));
    cluster.set(testCluster);
    testCluster.elect(1);
    testCluster.settle();
    testCluster.announceAll();
    testCluster.advance(1_000);
    return testCluster;
  }

  /** Starts a three-node cluster and a run of {@code code} with the ID "w" and the input "in". */
  final TestCluster started(WorkflowCode<String, String> code) {
    TestCluster testCluster = three(type(code), CHILD);
    testCluster.submit("w", "w", "\"in\"");
    testCluster.settle();
    return testCluster;
  }

  /** The faults that can be injected between a scenario's steps. */
  enum Trouble {
    NONE,
    LEADER_CRASHES,
    ALL_RESTART,
    SNAPSHOT
  }

  /** Injects a fault, and lets the cluster recover from it. */
  static void make(Trouble trouble, TestCluster testCluster) {
    testCluster.settle();
    int leader = testCluster.leader();
    switch (trouble) {
      case NONE -> {}
      case LEADER_CRASHES -> {
        testCluster.crash(leader);
        testCluster.elect(1 + leader % 3);
        testCluster.settle();
        testCluster.restart(leader);
      }
      case ALL_RESTART -> {
        testCluster.crashAll();
        for (int node = 1; node <= 3; node++) {
          testCluster.restart(node);
        }
        testCluster.elect(1 + leader % 3);
      }
      case SNAPSHOT -> {
        int laggingNode = 1 + leader % 3;
        testCluster.crash(laggingNode);
        testCluster.restart(laggingNode);
        testCluster.sendSnapshot(leader, laggingNode);
        testCluster.elect(laggingNode);
      }
    }
    testCluster.advance(50);
  }

  /**
   * Runs the steps once for each fault at each position, and asserts the same result every time.
   */
  @SafeVarargs
  final void everywhere(
      WorkflowCode<String, String> code, String result, Consumer<TestCluster>... steps) {
    for (Trouble trouble : Trouble.values()) {
      for (int faultStep = 0; faultStep <= steps.length; faultStep++) {
        TestCluster testCluster = started(code);
        for (int step = 0; step <= steps.length; step++) {
          if (step == faultStep) {
            make(trouble, testCluster);
          }
          if (step < steps.length) {
            steps[step].accept(testCluster);
            testCluster.settle();
          }
        }
        testCluster.advance(120_000);
        for (int node = 1; node <= 3; node++) {
          assertThat(testCluster.describe(node, "w").result())
              .as(
                  "%s before step %s, on n%s: %s",
                  trouble, faultStep, node, testCluster.describe(node, "w"))
              .isEqualTo("\"" + result + "\"");
          assertThat(testCluster.node(node).blocked)
              .as("%s before step %s, on n%s", trouble, faultStep, node)
              .isEmpty();
        }
        assertThat(testCluster.digests()).hasSize(3).containsOnly(testCluster.digests().getFirst());
      }
    }
  }

  static Consumer<TestCluster> signal(String name, String requestId, String value) {
    return testCluster -> send(testCluster, name, requestId, value, false);
  }

  static void send(
      TestCluster testCluster, String name, String requestId, String value, boolean update) {
    CompletableFuture<?> sent = sent(testCluster, name, requestId, value, update);
    if (sent.isCompletedExceptionally()) {
      throw new AssertionError(sent.exceptionNow());
    }
  }

  /** Sends a signal or update to workflow "w", and returns the response. */
  static CompletableFuture<?> sent(
      TestCluster testCluster, String name, String requestId, String value, boolean update) {
    CompletableFuture<?> sent =
        testCluster
            .engine(testCluster.leader())
            .requests()
            .execute(new Request.Signal("w", requestId, name, json("\"" + value + "\""), update));
    testCluster.settle();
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

  /** Returns a branch that waits for a signal, and returns the signal's name and value. */
  static Callable<String> waitsFor(WorkflowContext context, String signal) {
    return () -> {
      String own = context.replicated("v" + signal, String.class, "").update(before -> signal);
      return own + context.receive(signal, String.class);
    };
  }
}
