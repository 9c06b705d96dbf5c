package io.raftoral.simulation.workload;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * Makes some replicas of one process diverge from their journals, and rebuilds them as an operator
 * would. Each divergence must be reported; {@link RunRules} checks that reports are stored.
 */
final class DivergenceFaults {
  /** How long a replica stays blocked before the operator rebuilds it. */
  private static final long BLOCKED_MS = 200;

  private final int node;
  private final WorkflowCluster cluster;
  private final ReferenceState reference;
  private final BooleanSupplier trigger;
  private final Set<String> injectedWorkflowIds = new HashSet<>();
  private final Map<String, Long> blockedSinceMs = new TreeMap<>();
  private final Set<List<Object>> unreportedDivergences = new LinkedHashSet<>();
  private final List<Request.Diverged> reports = new ArrayList<>();

  DivergenceFaults(
      int node, WorkflowCluster cluster, ReferenceState reference, BooleanSupplier trigger) {
    this.node = node;
    this.cluster = cluster;
    this.reference = reference;
    this.trigger = trigger;
  }

  /**
   * Decides whether a starting replica takes a wrong first step. It does so only after the right
   * one is committed, so the journal stays valid.
   */
  boolean shouldDiverge(String workflowId) {
    RunRules.Run run = reference.runs().newest(workflowId);
    if (run == null
        || !trigger.getAsBoolean()
        || reference.reader().variable(run.info, OperatedWorkflow.STEP) == null) {
      return false;
    }
    injectedWorkflowIds.add(workflowId);
    return true;
  }

  /** Records a blocked replica. Returns whether an injected divergence explains it. */
  boolean onBlocked(String workflowId, RunProblem problem) {
    if (problem.kind() != RunProblem.Kind.DIVERGED || !injectedWorkflowIds.contains(workflowId)) {
      return false;
    }
    blockedSinceMs.put(workflowId, cluster.nowMs());
    unreportedDivergences.add(List.of(workflowId, problem));
    return true;
  }

  /** Rebuilds blocked replicas, and returns the new reports for the leader. */
  List<Request.Diverged> poll(WorkflowEngine engine) {
    engine.setDivergenceReporter(reports::add);
    List<Request.Diverged> newReports = List.copyOf(reports);
    reports.clear();
    newReports.forEach(report ->
        unreportedDivergences.remove(List.of(report.workflowId(), report.divergence().problem())));
    if (!unreportedDivergences.isEmpty()) {
      cluster.violated(
          Invariant.COMMANDS,
          node,
          "every divergence to be reported",
          unreportedDivergences.toString());
    }
    new TreeMap<>(blockedSinceMs)
        .forEach((id, sinceMs) -> {
          if (cluster.nowMs() - sinceMs >= BLOCKED_MS) {
            blockedSinceMs.remove(id);
            var _ = engine.views().resolveBlocked(id, true);
          }
        });
    return newReports;
  }
}
