package io.raftoral.workflow.internal.worker;

import io.raftoral.proto.log.QueuedLog;
import java.util.function.IntConsumer;
import java.util.function.IntSupplier;
import org.slf4j.Logger;

/**
 * Reports a worker's task handlers that still run although their executions have ended, usually
 * because they ignore the interrupt. Without this, a worker whose handlers all hang would look
 * idle. Guarded by the worker's lock.
 */
final class AbandonedHandlers {
  private static final Logger LOG = QueuedLog.of(AbandonedHandlers.class);
  private static final long INTERVAL_MS = 2_000;

  private long dueMs = Long.MIN_VALUE;
  private int lastReportedCount;
  private int lastLoggedCount;

  /** Passes the count to {@code report} periodically while it is positive, and once afterwards. */
  void check(String worker, long nowMs, IntSupplier count, IntConsumer report) {
    if (nowMs < dueMs) {
      return;
    }
    dueMs = nowMs + INTERVAL_MS;
    int handlers = count.getAsInt();
    // A handler that was interrupted a moment ago is no reason for a warning.
    int stuckHandlers = Math.min(handlers, lastReportedCount);
    if (stuckHandlers > lastLoggedCount) {
      LOG.warn(
          "Worker {} has {} handlers that did not return when they were interrupted, and still occupy its capacity. Add timeouts to their calls, or restart the worker",
          worker,
          stuckHandlers);
    }
    if (handlers > 0 || lastReportedCount > 0) {
      report.accept(handlers);
    }
    lastLoggedCount = stuckHandlers;
    lastReportedCount = handlers;
  }
}
