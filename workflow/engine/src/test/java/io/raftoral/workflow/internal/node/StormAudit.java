package io.raftoral.workflow.internal.node;

import static io.raftoral.workflow.internal.node.StormApplication.AT_MOST_ONCE_TASK;

import io.raftoral.workflow.internal.node.StormApplication.Order;
import io.raftoral.workflow.internal.node.StormApplication.Receipt;
import io.raftoral.workflow.internal.node.StormApplication.Step;
import io.raftoral.workflow.internal.node.StormLedger.Event;
import io.raftoral.workflow.internal.node.StormLedger.Execution;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares the results of {@link WorkerStormIT}'s workflows with the task executions in the {@link
 * StormLedger}. An execution is <em>lost</em> if its result did not reach the workflow. That is
 * allowed only during an {@link Outage}, and never because of a deployment or scaling.
 */
final class StormAudit {
  /** A completed run. The times were taken before it was started and after its result arrived. */
  record Run(String id, long input, long startNanos, long endNanos, Order order) {}

  /**
   * The time from killing or freezing a process until the cluster has recovered.
   *
   * @param election whether the leader changed, in which case every node may lose its owner lease
   */
  record Outage(String victim, boolean election, long startNanos, long endNanos) {
    boolean overlaps(Run run) {
      return run.startNanos() - endNanos < 0 && startNanos - run.endNanos() < 0;
    }

    boolean hits(Execution execution) {
      return election || victim.equals(execution.worker()) || victim.equals(execution.node());
    }
  }

  private final List<Outage> outages;
  private final Map<String, List<Execution>> executionsByWorkflow;
  private final Set<Execution> finished;

  StormAudit(StormLedger ledger, List<Outage> outages) throws IOException {
    this.outages = outages;
    executionsByWorkflow =
        ledger.executions().stream().collect(Collectors.groupingBy(Execution::workflowId));
    finished = Set.copyOf(ledger.executionsWith(Event.FINISHED));
  }

  /** Returns a description of each guarantee that a run has violated. */
  @SuppressWarnings("MixedMutabilityReturnType")
  List<String> violations(Run run) {
    List<String> tasks = StormApplication.steps(run.order().version());
    List<Receipt> receipts = run.order().receipts();
    if (receipts.size() != tasks.size()) {
      return List.of(run + " has the wrong number of receipts");
    }
    List<Outage> overlapping = outages.stream().filter(outage -> outage.overlaps(run)).toList();
    List<String> violations = new ArrayList<>();
    long value = run.input();
    for (int step = 0; step < tasks.size(); step++) {
      Receipt receipt = receipts.get(step);
      List<Execution> executions = executions(run, step);
      List<String> problems = checkStep(tasks.get(step), receipt, executions, overlapping);
      if (!receipt.equals(Receipt.UNKNOWN)) {
        value = StormApplication.compute(new Step(step, value));
        if (receipt.value() != value) {
          problems.add("has the wrong value");
        }
      }
      for (String problem : problems) {
        violations.add(
            "step %d of %s %s: %s, %s, during %s"
                .formatted(step, run.id(), problem, receipt, executions, overlapping));
      }
    }
    return violations;
  }

  private List<Execution> executions(Run run, int step) {
    return executionsByWorkflow.getOrDefault(run.id(), List.of()).stream()
        .filter(execution -> execution.step() == step)
        .toList();
  }

  private List<String> checkStep(
      String task, Receipt receipt, List<Execution> executions, List<Outage> overlapping) {
    List<String> problems = new ArrayList<>();
    boolean atMostOnce = task.equals(AT_MOST_ONCE_TASK);
    boolean unknown = receipt.equals(Receipt.UNKNOWN);
    if (atMostOnce && executions.size() > 1) {
      problems.add("is at-most-once and began twice");
    }
    if (unknown && !atMostOnce) {
      problems.add("is at-least-once and has an unknown outcome");
    }
    if (!unknown
        && executions.stream()
            .noneMatch(each -> each.id().equals(receipt.execution()) && finished.contains(each))) {
      problems.add("has a result that none of its executions returned");
    }
    if (executions.stream().map(Execution::operationKey).distinct().count() > 1) {
      problems.add("changed its operation key");
    }
    for (Execution execution : executions) {
      if (!execution.id().equals(receipt.execution())
          && overlapping.stream().noneMatch(outage -> outage.hits(execution))) {
        problems.add("lost execution " + execution.id() + ", which no fault hit");
      }
    }
    // A fault can also lose an attempt before its handler begins, which leaves no ledger entry.
    boolean failedAttempt = unknown || executions.stream().anyMatch(each -> each.attempt() > 1);
    if (failedAttempt && overlapping.isEmpty()) {
      problems.add("failed an attempt without a fault");
    }
    return problems;
  }
}
