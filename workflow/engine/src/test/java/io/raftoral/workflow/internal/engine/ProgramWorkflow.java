package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;

/**
 * A workflow that interprets each letter of its input as an operation. It accumulates every value
 * that it observes, passes that state to its effects, and returns it. Tests recompute the state
 * from the journal to detect outcomes that came from different executions.
 *
 * <pre>
 * a  assigns what was seen so far     c  computes a fresh value
 * l  effect, at least once            m  effect, at most once
 * n  reads the clock                  u  draws a UUID
 * t  sleeps a second
 * </pre>
 *
 * <p>The at-least-once effect is named {@code alo}, and the at-most-once effect {@code amo}.
 */
final class ProgramWorkflow {
  static final Duration SLEEP = Duration.ofSeconds(1);
  static final String UNKNOWN = "unknown";

  /** Never expires, because tests keep calls blocked for as long as they like. */
  private static final Duration STEP_TIMEOUT = Duration.ofDays(365);

  private final AtomicReference<TestCluster> cluster = new AtomicReference<>();

  final WorkflowType<String, String> type =
      WorkflowType.of(
          "program",
          1,
          String.class,
          String.class,
          (context, program) -> {
            ReplicatedVar<String> seen = context.replicated("seen", String.class, "");
            StringBuilder trace = new StringBuilder();
            for (int i = 0; i < program.length(); i++) {
              char operation = program.charAt(i);
              switch (operation) {
                case 'a' -> seen.set(trace.toString());
                case 'c' ->
                    appendToTrace(
                        trace, context.compute("fresh", Long.class, () -> world().fresh()));
                case 'n' -> appendToTrace(trace, context.now());
                case 'u' -> appendToTrace(trace, context.randomUuid());
                case 't' -> context.sleep(SLEEP);
                case 'l' -> {
                  String traceSoFar = trace.toString();
                  appendToTrace(
                      trace,
                      context
                          .sideEffect(
                              "alo",
                              Long.class,
                              effect -> {
                                world().call(effect, traceSoFar);
                                return world().fresh();
                              })
                          .withTimeout(STEP_TIMEOUT)
                          .call());
                }
                case 'm' -> {
                  String traceSoFar = trace.toString();
                  try {
                    appendToTrace(
                        trace,
                        context
                            .sideEffect(
                                "amo",
                                Long.class,
                                effect -> {
                                  world().call(effect, traceSoFar);
                                  return world().fresh();
                                })
                            .withTimeout(STEP_TIMEOUT)
                            .withDelivery(Delivery.AT_MOST_ONCE)
                            .call());
                  } catch (OutcomeUnknownException unknown) {
                    appendToTrace(trace, UNKNOWN);
                  }
                }
                default -> throw new IllegalArgumentException("no such operation: " + operation);
              }
            }
            return trace.toString();
          });

  private World world() {
    return cluster.get().world;
  }

  private static void appendToTrace(StringBuilder trace, Object value) {
    trace.append(value).append(' ');
  }

  /** Returns a cluster with this workflow registered. */
  TestCluster on(int nodes) {
    TestCluster testCluster = TestCluster.of(nodes, type);
    cluster.set(testCluster);
    return testCluster;
  }

  /** Returns a cluster in which every node owns workflows. */
  TestCluster shared(int nodes) {
    return on(TestCluster.shared(nodes, type));
  }

  TestCluster on(TestCluster testCluster) {
    cluster.set(testCluster);
    return testCluster;
  }

  /** Checks a finished run's invariants on node {@code id} and in the external service. */
  static void check(TestCluster cluster, int id, String workflow) {
    RunDescription run = cluster.describe(id, workflow);
    assertThat(run.summary().status())
        .as("%s on n%s: %s", workflow, id, run)
        .isEqualTo(RunStatus.COMPLETED);
    List<String> traceByPosition = new ArrayList<>();
    traceByPosition.add("");
    StringBuilder trace = new StringBuilder();
    for (RunDescription.Checkpoint checkpoint : run.journal()) {
      String value = checkpoint.value();
      switch (checkpoint.kind()) {
        case "assign" ->
            assertThat(value)
                .as("the value follows from the earlier journal entries: %s", checkpoint)
                .isEqualTo("\"" + trace + "\"");
        case "completed" ->
            assertThat(value)
                .as("the value follows from the earlier journal entries: %s", checkpoint)
                .isEqualTo("\"" + trace + "\"");
        case "timer-set", "timer-fired" -> {}
        default -> appendToTrace(trace, value);
      }
      traceByPosition.add(trace.toString());
    }
    assertThat(run.result()).isEqualTo("\"" + trace + "\"");
    checkWorld(cluster, run, traceByPosition);
  }

  private static void checkWorld(
      TestCluster cluster, RunDescription run, List<String> traceByPosition) {
    String workflow = run.summary().workflowId();
    Set<String> atMostOnceKeys = new HashSet<>();
    Set<Long> executedPositions = new HashSet<>();
    for (World.Call call : cluster.world.calls()) {
      if (!call.context().workflowId().equals(workflow)) {
        continue;
      }
      int position = (int) call.position();
      executedPositions.add(call.position());
      assertThat(call.shown())
          .as("output commit: the state that %s received matches the journal", call)
          .isEqualTo(traceByPosition.get(position - 1));
      assertThat(call.applied())
          .as("output commit: %s started after everything before it was applied", call)
          .isGreaterThanOrEqualTo(position - 1L);
      if (call.context().effect().equals("amo")) {
        assertThat(atMostOnceKeys.add(call.context().idempotencyKey()))
            .as("at most once: %s", call)
            .isTrue();
      }
    }
    for (RunDescription.Checkpoint checkpoint : run.journal()) {
      if (checkpoint.kind().equals("effect") && !checkpoint.value().equals(UNKNOWN)) {
        assertThat(executedPositions)
            .as("at least once: %s", checkpoint)
            .contains(checkpoint.position());
      }
    }
  }

  /** How many positions the journal of a program has, its end included. */
  static int positions(String program) {
    return (int)
        (program.length() + program.chars().filter(operation -> operation == 't').count() + 1);
  }

  static String result(TestCluster cluster, int node, String workflow) {
    return Objects.requireNonNull(cluster.describe(node, workflow).result());
  }
}
