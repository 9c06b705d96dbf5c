package io.raftoral.workflow;

import java.time.Duration;
import java.util.List;

/**
 * Determines whether and when a failed side effect is retried. The attempt count and backoff timers
 * are durable and survive failover.
 *
 * @param maxAttempts the maximum number of attempts, including the first; at least 1
 * @param initialBackoff the delay after the first failure; it doubles after each further failure
 * @param maxBackoff the maximum delay between attempts
 * @param nonRetryable the names of exception classes that are never retried, including their
 *     subclasses
 * @param notExecuted the names of exception classes, including their subclasses, that prove the
 *     side effect was not performed, such as a refused connection or a declined card. An {@link
 *     Delivery#AT_MOST_ONCE} side effect is retried only after one of these
 * @param jitter the maximum fraction, from 0 to 1, by which a delay is extended so that side
 *     effects that failed together do not retry together. The actual fraction is derived from the
 *     side effect's key, so it is the same on every replica
 */
public record RetryPolicy(
    int maxAttempts,
    Duration initialBackoff,
    Duration maxBackoff,
    List<String> nonRetryable,
    List<String> notExecuted,
    double jitter) {

  /** The policy that makes a single attempt and never retries. */
  public static final RetryPolicy NONE =
      new RetryPolicy(1, Duration.ZERO, Duration.ZERO, List.of(), List.of(), 0);

  /** Validates the ranges and copies the lists. */
  public RetryPolicy {
    nonRetryable = List.copyOf(nonRetryable);
    notExecuted = List.copyOf(notExecuted);
    if (maxAttempts < 1) {
      throw new ConfigurationException("maxAttempts must be at least 1, but is " + maxAttempts);
    }
    if (!(jitter >= 0 && jitter <= 1)) {
      throw new ConfigurationException("jitter must be 0 to 1, but is " + jitter);
    }
    if (initialBackoff.isNegative() || maxBackoff.compareTo(initialBackoff) < 0) {
      throw new ConfigurationException(
          "back-off must not be negative nor its maximum below its start: "
              + initialBackoff
              + " to "
              + maxBackoff);
    }
  }

  /**
   * Returns a policy of up to {@code maxAttempts} attempts with exponential backoff. The delay
   * starts at {@code initialBackoff} and is capped at one minute, or at {@code initialBackoff} if
   * that is longer.
   */
  public static RetryPolicy exponential(int maxAttempts, Duration initialBackoff) {
    Duration minute = Duration.ofMinutes(1);
    return new RetryPolicy(
        maxAttempts,
        initialBackoff,
        initialBackoff.compareTo(minute) > 0 ? initialBackoff : minute,
        List.of(),
        List.of(),
        0);
  }

  /** Returns a copy with the given maximum delay between attempts. */
  public RetryPolicy withMaxBackoff(Duration longest) {
    return new RetryPolicy(maxAttempts, initialBackoff, longest, nonRetryable, notExecuted, jitter);
  }

  /** Returns a copy that never retries after the given exception types. */
  public RetryPolicy notOn(List<Class<? extends Throwable>> exceptions) {
    return new RetryPolicy(
        maxAttempts, initialBackoff, maxBackoff, names(exceptions), notExecuted, jitter);
  }

  /**
   * Returns a copy that treats the given exception types as proof that the side effect was not
   * performed.
   */
  public RetryPolicy notExecutedOn(List<Class<? extends Throwable>> exceptions) {
    return new RetryPolicy(
        maxAttempts, initialBackoff, maxBackoff, nonRetryable, names(exceptions), jitter);
  }

  /** Returns a copy with the given {@link #jitter}, from 0 to 1. */
  public RetryPolicy withJitter(double changed) {
    return new RetryPolicy(
        maxAttempts, initialBackoff, maxBackoff, nonRetryable, notExecuted, changed);
  }

  private static List<String> names(List<Class<? extends Throwable>> exceptions) {
    return exceptions.stream().map(Class::getName).toList();
  }

  /**
   * Returns the delay, before jitter, that follows the failure of the given attempt. Attempts are
   * numbered from 1.
   */
  public Duration backoffAfter(int attempt) {
    long factor = 1L << Math.min(attempt - 1, 30);
    Duration backoff =
        initialBackoff.isZero() || initialBackoff.compareTo(maxBackoff.dividedBy(factor)) > 0
            ? (initialBackoff.isZero() ? Duration.ZERO : maxBackoff)
            : initialBackoff.multipliedBy(factor);
    return backoff;
  }
}
