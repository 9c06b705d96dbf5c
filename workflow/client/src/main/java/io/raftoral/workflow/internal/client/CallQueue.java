package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.RefusedException;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Limits how many asynchronous calls are in flight, and queues the others. A call's timeout starts
 * when it is sent, so a large burst does not time out. A queued call fails only if no call has made
 * progress for a whole timeout. Thread-safe.
 */
final class CallQueue {
  private final Semaphore permits;
  private final Duration timeout;

  /** Expires when no call has succeeded or been promptly rejected for the length of the timeout. */
  private volatile Deadline stallDeadline = Deadline.afterMs(0);

  CallQueue(int maxInFlight, Duration timeout) {
    permits = new Semaphore(maxInFlight, true);
    this.timeout = timeout;
  }

  /** Blocks until the call may be sent, and then runs {@code exchange}. */
  <T extends @Nullable Object> T run(ClientCall call, Supplier<T> exchange)
      throws InterruptedException {
    Deadline queueDeadline = Deadline.after(timeout);
    boolean mustWait = permits.availablePermits() == 0 || permits.hasQueuedThreads();
    permits.acquire();
    try {
      if (mustWait && queueDeadline.isOver() && stallDeadline.isOver()) {
        throw new RefusedException(
            RefusedException.Code.OVERLOADED,
            call
                + " was not sent: the calls before it made no progress for "
                + timeout
                + "; check the cluster, and retry");
      }
      return send(exchange);
    } finally {
      permits.release();
    }
  }

  private <T extends @Nullable Object> T send(Supplier<T> exchange) {
    // A prompt rejection, such as of an ID in use, is progress too.
    Deadline promptResponseDeadline = Deadline.after(timeout.dividedBy(2));
    boolean succeeded = false;
    try {
      T result = exchange.get();
      succeeded = true;
      return result;
    } finally {
      if (succeeded || !promptResponseDeadline.isOver()) {
        stallDeadline = Deadline.after(timeout);
      }
    }
  }
}
