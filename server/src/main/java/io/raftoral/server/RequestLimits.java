package io.raftoral.server;

import io.raftoral.server.NotAppliedException.Reason;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * The bounds on a server's requests. The pending limits apply to commands and to reads separately.
 */
record RequestLimits(Duration timeout, int maxCommandBytes, int maxPending, long maxPendingBytes) {
  static final RequestLimits DEFAULTS =
      new RequestLimits(Duration.ofSeconds(10), 1 << 20, 16_384, 64L << 20);

  /**
   * The highest configurable {@code maxCommandBytes}; well within the limits of the transport and
   * the driver.
   */
  static final int MAX_COMMAND_BYTES = 2 << 20;

  /** Returns the exception for a request that is too large; null if the size is allowed. */
  @Nullable NotAppliedException checkSize(String what, int bytes) {
    return bytes <= maxCommandBytes
        ? null
        : new NotAppliedException(
            Reason.TOO_LARGE,
            "the " + what + " has " + bytes + " bytes, but maxCommandBytes is " + maxCommandBytes);
  }

  /**
   * Returns the exception for one more request while {@code pending} others are in flight; null if
   * there is capacity.
   */
  @Nullable NotAppliedException checkCapacity(
      String what, int pending, long pendingBytes, int bytes) {
    return pending < maxPending && pendingBytes + bytes <= maxPendingBytes
        ? null
        : new NotAppliedException(
            Reason.OVERLOADED,
            pending
                + " "
                + what
                + " with "
                + pendingBytes
                + " bytes are pending, and the limits are "
                + maxPending
                + " and "
                + maxPendingBytes
                + "; retry after some have completed");
  }

  /**
   * Returns whether {@code queued} requests would keep the state machine busy for more than a
   * quarter of the timeout. The estimate may stem from earlier, slower requests, so it counts only
   * once the queue has failed to drain for a while.
   */
  boolean isBacklogTooLong(int queued, long nanosEach, long backloggedNanos) {
    long budgetNanos = timeout.toNanos() / 4;
    return queued > 1 && backloggedNanos > budgetNanos / 10 && nanosEach > budgetNanos / queued;
  }

  NotAppliedException backlogRejection(String what) {
    return new NotAppliedException(
        Reason.OVERLOADED,
        "the state machine cannot keep up: the pending "
            + what
            + " need more than a quarter of the request timeout of "
            + timeout.toMillis()
            + " ms; retry after a delay");
  }
}
