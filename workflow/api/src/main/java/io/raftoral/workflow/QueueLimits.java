package io.raftoral.workflow;

import java.time.Duration;

/**
 * The cluster-wide concurrency, rate and length limits of a queue; see {@link Queues#put}.
 *
 * @param running the maximum number of concurrent runs; 0 for unlimited
 * @param runningPerKey the maximum number of concurrent runs per {@linkplain QueueEntry#key
 *     concurrency key}; 0 for unlimited. It does not apply to runs without a key
 * @param rate the maximum number of starts per {@code period}; 0 for unlimited
 * @param period the period of the rate, from one millisecond to one day
 * @param burst the number of runs that may start at once after an idle period. In any interval
 *     <i>t</i>, at most {@code burst} + {@code rate} · <i>t</i> / {@code period} runs start
 * @param waiting the maximum queue length; further starts are refused with {@link
 *     RefusedException.Code#OVERLOADED}
 * @param keptFor the minimum time, from the start of a side effect, for which its permit is
 *     retained unless its body returns. It applies after an interrupt, node failure or partition,
 *     when the remote service may still be processing the call. From {@value #MIN_KEPT_SECONDS}
 *     seconds to one day
 * @param longSleep a run that may wait at least this long releases its permit when it is suspended,
 *     and does not reacquire one on resuming. Runs are suspended after 10 to 20 s of waiting, and
 *     only if at least a minute remains. Zero means that runs keep their permits
 */
public record QueueLimits(
    int running,
    int runningPerKey,
    int rate,
    Duration period,
    int burst,
    long waiting,
    Duration keptFor,
    Duration longSleep) {
  /** The default maximum queue length. */
  public static final long DEFAULT_WAITING = 1_000_000;

  /** The default {@code keptFor}: 40 seconds. */
  public static final Duration DEFAULT_KEPT = Duration.ofSeconds(40);

  /**
   * The minimum {@code keptFor}, in seconds. It leaves time for a node to send several heartbeats.
   */
  public static final int MIN_KEPT_SECONDS = 5;

  /** The maximum {@code rate} and {@code burst}. */
  public static final int MAX_RATE = 1_000_000;

  /**
   * The default burst covers this many milliseconds of starts, so that scheduling delays do not
   * keep a queue below its rate.
   */
  private static final long BURST_MS = 50;

  /** No concurrency or rate limit: runs start immediately. */
  public static final QueueLimits NONE =
      new QueueLimits(
          0, 0, 0, Duration.ofSeconds(1), 1, DEFAULT_WAITING, DEFAULT_KEPT, Duration.ZERO);

  /** Validates that all values are in range. */
  public QueueLimits {
    if (running < 0 || runningPerKey < 0) {
      throw new ConfigurationException(
          "a queue's concurrency limit must be positive, or 0 for unlimited, but is "
              + Math.min(running, runningPerKey)
              + "; to stop dispatching, pause the queue");
    }
    if (rate < 0 || rate > MAX_RATE || burst < 1 || burst > MAX_RATE) {
      throw new ConfigurationException(
          "the rate of a queue must be 0 to "
              + MAX_RATE
              + " and its burst 1 to "
              + MAX_RATE
              + ", but they are "
              + rate
              + " and "
              + burst);
    }
    if (period.compareTo(Duration.ofMillis(1)) < 0 || period.compareTo(Duration.ofDays(1)) > 0) {
      throw new ConfigurationException(
          "the period of a queue's rate limit must be 1 millisecond to 1 day, but is " + period);
    }
    if (waiting < 1) {
      throw new ConfigurationException(
          "the maximum number of queued runs must be at least 1, but is " + waiting);
    }
    if (keptFor.compareTo(Duration.ofSeconds(MIN_KEPT_SECONDS)) < 0
        || keptFor.compareTo(Duration.ofDays(1)) > 0) {
      throw new ConfigurationException(
          "the permit retention time (keptFor) must be "
              + MIN_KEPT_SECONDS
              + " seconds to 1 day, but is "
              + keptFor);
    }
    if (longSleep.isNegative()) {
      throw new ConfigurationException(
          "longSleep must be positive, or zero if sleeping runs keep their permits, but is "
              + longSleep);
    }
  }

  /**
   * Returns limits that allow at most {@code running} concurrent runs, or any number if it is 0.
   */
  public static QueueLimits atMost(int running) {
    return NONE.withRunning(running);
  }

  /** Returns a copy with the given maximum number of concurrent runs. */
  public QueueLimits withRunning(int changed) {
    return new QueueLimits(
        changed, runningPerKey, rate, period, burst, waiting, keptFor, longSleep);
  }

  /**
   * Returns a copy with the given maximum number of concurrent runs per key. With 1, the runs of a
   * key execute sequentially, in start order within each priority.
   */
  public QueueLimits withRunningPerKey(int changed) {
    return new QueueLimits(running, changed, rate, period, burst, waiting, keptFor, longSleep);
  }

  /**
   * Returns a copy that allows {@code changed} starts per period {@code each}. Also sets {@code
   * burst} to 1 plus the whole number of starts that the rate allows in 50 ms, so rates below 20
   * per second never start two runs at once.
   */
  public QueueLimits withRate(int changed, Duration each) {
    long defaultBurst = 1 + Math.max(0L, changed) * BURST_MS / Math.max(1, each.toMillis());
    return new QueueLimits(
        running,
        runningPerKey,
        changed,
        each,
        (int) Math.min(MAX_RATE, defaultBurst),
        waiting,
        keptFor,
        longSleep);
  }

  /**
   * Returns a copy with the given burst size. With a smaller burst than {@link #withRate} sets,
   * throughput may stay below the rate.
   */
  public QueueLimits withBurst(int changed) {
    return new QueueLimits(
        running, runningPerKey, rate, period, changed, waiting, keptFor, longSleep);
  }

  /** Returns a copy with the given maximum queue length. */
  public QueueLimits withWaiting(long changed) {
    return new QueueLimits(
        running, runningPerKey, rate, period, burst, changed, keptFor, longSleep);
  }

  /**
   * Returns a copy with the given minimum time for retaining the permit of an interrupted or lost
   * side effect.
   */
  public QueueLimits withKeptFor(Duration changed) {
    return new QueueLimits(
        running, runningPerKey, rate, period, burst, waiting, changed, longSleep);
  }

  /** Returns a copy with the given minimum wait for which a suspended run releases its permit. */
  public QueueLimits withLongSleep(Duration changed) {
    return new QueueLimits(running, runningPerKey, rate, period, burst, waiting, keptFor, changed);
  }
}
