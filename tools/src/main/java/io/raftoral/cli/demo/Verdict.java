package io.raftoral.cli.demo;

import io.raftoral.examples.orders.Expectation;
import io.raftoral.examples.orders.Order;
import io.raftoral.examples.orders.OrderFulfilment;
import io.raftoral.examples.service.MemoryLedger;
import io.raftoral.examples.service.ServiceCall;
import io.raftoral.workflow.NodeStatus;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The result of checking the demo's {@link Evidence} against Raftoral's guarantees.
 *
 * @param rows every order, in the file's order
 * @param lost checkpoints that were committed and are gone, one line each
 * @param stray calls by a workflow's former owner, one line each
 * @param other all other problems, except those of individual orders
 */
record Verdict(List<Row> rows, List<String> lost, List<String> stray, List<String> other) {
  /**
   * The result for one order.
   *
   * @param outcome the outcome's label in the table
   * @param calls by the effect's name; an effect that was never called is absent
   * @param problems the deviations from the expectation
   */
  record Row(
      Order order,
      Expectation expectation,
      String outcome,
      Map<String, Calls> calls,
      List<String> problems) {
    Calls calls(String effect) {
      return calls.getOrDefault(effect, Calls.NONE);
    }
  }

  /**
   * How often an effect was called.
   *
   * @param effective the number of distinct idempotency keys
   * @param executions the number of calls, including duplicates
   */
  record Calls(int effective, int executions) {
    static final Calls NONE = new Calls(0, 0);

    Calls plus(Calls other) {
      return new Calls(effective + other.effective, executions + other.executions);
    }
  }

  /** Returns whether all checks passed. */
  boolean ok() {
    return problems().isEmpty() && rows.stream().allMatch(row -> row.problems().isEmpty());
  }

  /** Returns one message per problem, except those of individual orders. */
  List<String> problems() {
    return Stream.of(lost, stray, other).flatMap(List::stream).toList();
  }

  /** All calls of one effect. */
  Calls total(String effect) {
    return rows.stream().map(row -> row.calls(effect)).reduce(Calls.NONE, Calls::plus);
  }

  /** Runs all checks on {@code evidence}. */
  static Verdict of(Evidence evidence) {
    Map<String, Map<String, Calls>> calls = new HashMap<>();
    for (MemoryLedger.Entry entry : evidence.calls()) {
      calls
          .computeIfAbsent(entry.call().workflow(), id -> new TreeMap<>())
          .merge(entry.call().step(), new Calls(entry.effective() ? 1 : 0, 1), Calls::plus);
    }
    List<Row> rows = new ArrayList<>();
    for (Order order : evidence.orders()) {
      Map<String, Calls> actualCalls = calls.getOrDefault(evidence.prefix() + order.id(), Map.of());
      rows.add(row(order, evidence.ends().get(order.id()), actualCalls));
    }
    List<String> problems = new ArrayList<>(evidence.problems());
    if (evidence.failoverNanos().isEmpty()) {
      problems.add(
          "none of " + evidence.kill().node() + "'s workflows resumed after it was killed");
    }
    if (evidence.restart().isEmpty()) {
      problems.add(evidence.kill().node() + " did not catch up after its restart");
    }
    digestProblem(evidence.statuses()).ifPresent(problems::add);
    return new Verdict(
        List.copyOf(rows), evidence.lost(), strayCalls(evidence), List.copyOf(problems));
  }

  private static Row row(Order order, @Nullable OrderOutcome end, Map<String, Calls> calls) {
    Expectation expectation = Expectation.of(order);
    List<String> problems = new ArrayList<>();
    String outcome =
        switch (end) {
          case null -> {
            problems.add("no outcome was recorded");
            yield "unknown";
          }
          case OrderOutcome.Problem problem -> {
            problems.add(problem.what());
            yield "trouble";
          }
          case OrderOutcome.Receipt(var receipt) -> {
            if (receipt.status() != expectation.status()) {
              problems.add(
                  "ended as "
                      + receipt.status().label()
                      + ", not as "
                      + expectation.status().label());
            }
            if (!receipt.orderId().equals(order.id())) {
              problems.add("has the receipt of order " + receipt.orderId());
            }
            yield receipt.status().label();
          }
        };
    for (String effect : OrderFulfilment.EFFECTS) {
      Calls actualCalls = calls.getOrDefault(effect, Calls.NONE);
      if (actualCalls.effective() != expectation.calls(effect)) {
        problems.add(
            effect
                + " took effect "
                + times(actualCalls.effective())
                + " instead of "
                + times(expectation.calls(effect)));
      }
    }
    return new Row(order, expectation, outcome, Map.copyOf(calls), List.copyOf(problems));
  }

  /**
   * Finds calls by a workflow's former owner: those that follow another node's call with the same
   * or a higher fencing token.
   */
  private static List<String> strayCalls(Evidence evidence) {
    List<String> stray = new ArrayList<>();
    Map<String, ServiceCall> newest = new HashMap<>();
    for (MemoryLedger.Entry entry : evidence.calls()) {
      ServiceCall call = entry.call();
      ServiceCall before = newest.get(call.workflow());
      if (before != null && !before.node().equals(call.node()) && before.term() >= call.term()) {
        stray.add(
            "%s of %s ran on %s with token %d, when %s had taken over with token %d"
                .formatted(
                    call.step(),
                    call.workflow(),
                    call.node(),
                    call.term(),
                    before.node(),
                    before.term()));
      } else {
        newest.put(call.workflow(), call);
      }
    }
    return stray;
  }

  private static Optional<String> digestProblem(List<NodeStatus> statuses) {
    List<String> unreachable =
        statuses.stream().filter(status -> !status.reachable()).map(NodeStatus::node).toList();
    if (!unreachable.isEmpty()) {
      return Optional.of("at the end, " + String.join(" and ", unreachable) + " did not respond");
    }
    if (converged(statuses)) {
      return Optional.empty();
    }
    return Optional.of(
        statuses.stream()
            .map(status ->
                status.node() + " has " + shortDigest(status) + " at index " + status.digestIndex())
            .collect(Collectors.joining(", ", "the replicated states differ: ", "")));
  }

  /** Whether all nodes have the same state at the same index. */
  static boolean converged(List<NodeStatus> statuses) {
    return !statuses.isEmpty()
        && statuses.stream().allMatch(NodeStatus::reachable)
        && statuses.stream().map(NodeStatus::digestIndex).distinct().count() == 1
        && statuses.stream().map(NodeStatus::stateDigest).distinct().count() == 1;
  }

  static String shortDigest(NodeStatus status) {
    return status.stateDigest().substring(0, Math.min(16, status.stateDigest().length()));
  }

  private static String times(int n) {
    return switch (n) {
      case 0 -> "never";
      case 1 -> "once";
      case 2 -> "twice";
      default -> n + " times";
    };
  }
}
