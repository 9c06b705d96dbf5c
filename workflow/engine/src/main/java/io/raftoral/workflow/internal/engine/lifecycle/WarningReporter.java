package io.raftoral.workflow.internal.engine.lifecycle;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.operation.MutationListener;
import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.WaitingStepTable;
import io.raftoral.workflow.internal.wire.Result;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Passes the committed warnings of runs to the log, the meters and the cluster's status. */
final class WarningReporter {
  private static final Logger LOG = QueuedLog.of(WarningReporter.class);

  /** As long as the console shows failed runs. */
  private static final long ATTENTION_MS = 3_600_000;

  private static final int MAX_NAMED_RUNS = 10;

  private final RunServices services;

  /**
   * When a handler last failed, by workflow ID, oldest first. The apply thread copies it on write.
   */
  private volatile LinkedHashMap<String, Long> failures = new LinkedHashMap<>();

  WarningReporter(RunServices services) {
    this.services = services;
  }

  /**
   * Registers a failing step's gauges on every node, and logs on the owner if it starts to wait.
   */
  void onApplied(Applied.FailingStepChanged event) {
    RunInfo run = event.info();
    Outcome.EffectDone failed = event.failed();
    if (failed == null) {
      return;
    }
    services.latencies().failingStepSeen(run.type(), failed.name());
    if (event.beginsWait()
        && failed.result() instanceof Result.Failure failure
        && services.ownership().owns(run.ownerSlot())) {
      LOG.warn(
          "workflow {}: step {} waits for an operator, because attempt {} failed with {}; see raftoral workflow failing",
          run,
          failed.name(),
          failed.attempt(),
          WaitingStepTable.causeOf(failure).type());
    }
  }

  /** Registers the gauges of a bug, which is listed as a failing step. */
  void onApplied(Applied.RequestsChanged event) {
    if (event.requests().steps().hasBug()) {
      String step = event.requests().steps().getBug().getStep().getEffect();
      services.latencies().failingStepSeen(event.info().type(), step);
    }
  }

  /** Called on the apply thread of every node. */
  void onApplied(Applied.Warned event) {
    RunInfo run = event.info();
    RunWarning warning = event.warning();
    if (services.ownership().owns(run.ownerSlot())) {
      services.latencies().runWarned(run.type(), warning);
      if (event.isFirst()) {
        LOG.warn("workflow {}: {}", run, warning.message());
      }
    }
    if (warning.kind().equals(RunWarning.HANDLER_FAILED)) {
      onHandlerFailed(run.workflowId(), event.atMs());
    }
    if (services.listener() instanceof MutationListener listener) {
      listener.warned(run.workflowId(), run.run(), warning);
    }
  }

  private void onHandlerFailed(String workflowId, long atMs) {
    LinkedHashMap<String, Long> changed = new LinkedHashMap<>(failures);
    changed.putLast(workflowId, atMs);
    if (changed.size() > MAX_NAMED_RUNS) {
      changed.pollFirstEntry();
    }
    failures = changed;
  }

  /** All nodes know the failures, so only the leader reports them. */
  @Nullable String failedHandlers() {
    long sinceMs = services.clock().nowMs() - ATTENTION_MS;
    List<String> recent =
        failures.entrySet().stream()
            .filter(each -> each.getValue() >= sinceMs)
            .map(Map.Entry::getKey)
            .toList();
    return recent.isEmpty() || !services.proposer().isLeader()
        ? null
        : "signal handlers failed within the last hour, most recently in "
            + String.join(", ", recent.reversed())
            + "; raftoral workflow describe shows the signals, which may have to be sent again";
  }
}
