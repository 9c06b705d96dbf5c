package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.engine.replica.RunServices;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import org.jspecify.annotations.Nullable;

/**
 * The timeout of one attempt of a task. Unlike that of a local side effect, it may have begun on
 * another node, and restarts if a worker declines the task. Thread-safe.
 */
final class TaskTimeout {
  private final ShortLock lock = ShortLock.outer();
  private final RunServices services;
  private final long attemptTimeoutMs;

  /** The deadline that no restart extends, on the group's clock. */
  private final long finalDeadlineMs;

  // Guarded by the lock.
  private @Nullable Runnable onTimeout;
  private EngineRuntime.@Nullable Cancellable timer;

  private volatile long startedMs;

  TaskTimeout(RunServices services, long attemptTimeoutMs, long finalDeadlineMs) {
    this.services = services;
    this.attemptTimeoutMs = attemptTimeoutMs;
    this.finalDeadlineMs = finalDeadlineMs;
  }

  /** Starts the timeout, and returns the handle that ends it. */
  EngineRuntime.Cancellable start(Runnable action) {
    setAction(action);
    return () -> setAction(null);
  }

  private void setAction(@Nullable Runnable action) {
    try (ShortLock _ = lock.hold()) {
      onTimeout = action;
      setPaused(false);
    }
  }

  /** Pauses or restarts the attempt timeout. */
  void setPaused(boolean paused) {
    try (ShortLock _ = lock.hold()) {
      if (timer != null) {
        timer.cancel();
      }
      startedMs = services.clock().nowMs();
      long dueMs = paused ? finalDeadlineMs : deadlineMs();
      timer =
          onTimeout == null || dueMs == RunHead.NEVER
              ? null
              : services.runtime().schedule(Math.max(1, dueMs - startedMs), onTimeout);
    }
  }

  long startedMs() {
    return startedMs;
  }

  long deadlineMs() {
    long sinceMs = startedMs;
    return attemptTimeoutMs >= finalDeadlineMs - sinceMs
        ? finalDeadlineMs
        : sinceMs + attemptTimeoutMs;
  }

  boolean isPastFinalDeadline() {
    return services.clock().nowMs() >= finalDeadlineMs;
  }
}
