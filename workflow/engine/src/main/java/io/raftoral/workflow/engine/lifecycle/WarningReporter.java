package io.raftoral.workflow.engine.lifecycle;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.engine.operation.MutationListener;
import io.raftoral.workflow.engine.replica.RunServices;
import io.raftoral.workflow.engine.state.model.Applied;
import io.raftoral.workflow.engine.state.model.RunInfo;
import java.util.LinkedHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Passes the committed warnings of runs to the log, the meters and the cluster's status. */
final class WarningReporter {
  private static final Logger LOG = QueuedLog.of(WarningReporter.class);

  /** As long as the console shows failed runs. */
  private static final long ATTENTION_MS = 3_600_000;

  private static final int MAX_NAMED_RUNS = 10;

  private final RunServices services;

  /** When a handler last failed, by workflow ID, oldest first. */
  @GuardedBy("this")
  private final LinkedHashMap<String, Long> failures = new LinkedHashMap<>();

  WarningReporter(RunServices services) {
    this.services = services;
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
      listener.warned(run.workflowId(), run.run(), run.rules().edition(), warning);
    }
  }

  private synchronized void onHandlerFailed(String workflowId, long atMs) {
    failures.putLast(workflowId, atMs);
    if (failures.size() > MAX_NAMED_RUNS) {
      failures.pollFirstEntry();
    }
  }

  /** All nodes know the failures, so only the leader reports them. */
  synchronized @Nullable String failedHandlers() {
    failures.values().removeIf(atMs -> atMs < services.clock().nowMs() - ATTENTION_MS);
    return failures.isEmpty() || !services.proposer().isLeader()
        ? null
        : "signal handlers failed within the last hour, most recently in "
            + String.join(", ", failures.sequencedKeySet().reversed())
            + "; raftoral workflow describe shows the signals, which may have to be sent again";
  }
}
