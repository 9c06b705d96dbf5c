package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;

/**
 * Thrown by a side effect to set a minimum delay before its next attempt, for example after HTTP
 * status 429 with {@code Retry-After}. If the {@link RetryPolicy} allows another attempt, it starts
 * after this delay or the policy's backoff, whichever is longer. The delay is durable.
 */
public final class RetryLaterException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** The delay in whole milliseconds, as replicas read it from the journal. */
  private final long delayMs;

  /**
   * Creates an exception that delays the next attempt.
   *
   * @param delay the minimum delay before the next attempt; a negative value is treated as zero
   * @param cause the failure reported by the external service
   */
  public RetryLaterException(Duration delay, Throwable cause) {
    super("retry after " + delay + ": " + cause, cause);
    delayMs = Durations.delayMs(delay);
  }

  /** Returns the minimum delay before the next attempt. */
  public Duration delay() {
    return Duration.ofMillis(delayMs);
  }
}
