package io.raftoral.simulation.cluster;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.workflow.ReferenceModel;
import io.raftoral.workflow.internal.engine.EngineStatus;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/**
 * The checks that apply to every workload of the workflow engine: the {@link ReferenceModel} and
 * the {@link OwnerRules}. Deadlines are checked only while the clocks are accurate and the cluster
 * is responsive, as {@link Health} defines it.
 */
final class EngineChecks {
  /** How late a deadline may be met. */
  private static final long DEADLINE_TOLERANCE_MS = 400;

  /** The engine retries a lost or refused command after one second at most. */
  private static final long RETRY_MS = 1_000;

  final ReferenceModel reference;
  final OwnerRules owners;
  private final SimCluster cluster;
  private final boolean clocksAreAccurate;

  /** When an engine last had a legitimate reason to delay runs. */
  private long lastAllowedDelayMs;

  private record IndexWait(WorkflowEngine engine, long index, CompletableFuture<?> reached) {}

  /** By node: a wait for the next entry, like that of a read barrier. */
  private final Map<Integer, IndexWait> indexWaits = new HashMap<>();

  EngineChecks(SimCluster cluster, ReferenceModel reference) {
    this.cluster = cluster;
    this.reference = reference;
    owners = new OwnerRules(cluster);
    clocksAreAccurate =
        cluster.plan().faults().stream()
            .noneMatch(fault ->
                fault instanceof Fault.ClockJump
                    || fault instanceof Fault.ClockRate
                    || fault instanceof Fault.Suspend);
  }

  /** Checks that an entry or a snapshot has ended the waits for it, before the next one can. */
  void onAdvanced(int node, long index) {
    WorkflowEngine engine = new ClusterControl(cluster).engine(node);
    if (engine == null) {
      return;
    }
    IndexWait wait =
        indexWaits.put(
            node, new IndexWait(engine, index + 1, engine.waits().awaitIndex(index + 1)));
    if (wait != null && wait.engine == engine && wait.index <= index && !wait.reached.isDone()) {
      cluster.violated(
          Invariant.TIMELY,
          node,
          "a read to stop waiting once its node has applied index " + wait.index,
          "it still waits at index " + index);
    }
  }

  void sample() {
    if (!clocksAreAccurate || cluster.responsiveMs() == 0) {
      return;
    }
    long nowMs = cluster.nowMs();
    if (!owners.checkOwners(reference.owners()) || isAnyEngineLimited()) {
      lastAllowedDelayMs = nowMs;
    }
    if (Math.min(cluster.responsiveMs(), nowMs - lastAllowedDelayMs)
        > RETRY_MS + DEADLINE_TOLERANCE_MS) {
      cluster.marks().hit(Mark.DEADLINES_CHECKED);
      reference.checkDeadlines(
          nowMs - DEADLINE_TOLERANCE_MS - cluster.health().latencyBoundNanos() / 1_000_000);
    }
  }

  private boolean isAnyEngineLimited() {
    ClusterControl control = new ClusterControl(cluster);
    for (int node = 1; node <= cluster.nodes(); node++) {
      WorkflowEngine engine = control.engine(node);
      if (engine != null) {
        EngineStatus status = engine.status();
        // A node that records crashes may delay the runs that it suspects of causing them.
        if (status.overloaded()
            || status.blockedRuns() > 0
            || status.memory().queuedRuns() > 0
            || Objects.requireNonNull(cluster.engines()).crashStore(node) != null) {
          return true;
        }
      }
    }
    return false;
  }
}
