package io.raftoral.workflow;

import java.time.Duration;

/**
 * How many runs a queue lets begin. All limits hold for the whole cluster, whichever nodes run the workflows.
 *
 * @param running how many may run at a time; 0 for any number
 * @param runningPerKey how many of one {@linkplain QueueEntry#key key}; 0 for any number. Runs without a key are not limited by it
 * @param rate how many may begin in a {@code period}; 0 for any number
 * @param period of the rate, from a millisecond to a day
 * @param burst how many may begin at once if none has for a while: in a time <i>t</i>, at most {@code burst} + {@code rate} ·
 *     <i>t</i> / {@code period} begin
 * @param waiting how many may wait; more are refused with {@link RefusedException.Code#OVERLOADED}
 * @param keptFor how long, at least, a side effect's place is kept from when it has begun, unless its body returns: for when it is
 *     interrupted, or its process dies or is cut off, and the service that it has called may still be at it. From {@value
 *     #MIN_KEPT_SECONDS} s to a day
 * @param longSleep a run whose wait is to last for so long, or may, gives its place back when it falls asleep, and goes on without one.
 *     That is after 10 to 20 s, and only if a minute is left then; zero if runs keep their places
 */
public record QueueLimits(int running, int runningPerKey, int rate, Duration period, int burst, long waiting, Duration keptFor, Duration longSleep) {
  /** How many runs wait at most in a queue of which nothing else is said. */
  public static final long DEFAULT_WAITING = 1_000_000;

  /** How long a place is kept of which nothing else is said. */
  public static final Duration DEFAULT_KEPT = Duration.ofSeconds(40);

  /** The least {@code keptFor}, in seconds: a process needs a few tries to say that it is there. */
  public static final int MIN_KEPT_SECONDS = 5;

  /** The highest {@code rate} and {@code burst}. */
  public static final int MAX_RATE = 1_000_000;

  /** The least that may begin at once so that a rate is reached: a run begins some milliseconds after its time has come. */
  private static final long BURST_MS = 50;

  /** Runs begin at once, however many there are. */
  public static final QueueLimits NONE = new QueueLimits(0, 0, 0, Duration.ofSeconds(1), 1, DEFAULT_WAITING, DEFAULT_KEPT, Duration.ZERO);

  /** Checks that all numbers are in their ranges. */
  public QueueLimits {
    if (running < 0 || runningPerKey < 0) {
      throw new ConfigurationException(
          "a queue lets any number of runs begin (0), or a positive one, not " + Math.min(running, runningPerKey) + "; pause it to let none begin");
    }
    if (rate < 0 || rate > MAX_RATE || burst < 1 || burst > MAX_RATE) {
      throw new ConfigurationException(
          "the rate of a queue is 0 to " + MAX_RATE + " and its burst 1 to " + MAX_RATE + ", but they are " + rate + " and " + burst);
    }
    if (period.compareTo(Duration.ofMillis(1)) < 0 || period.compareTo(Duration.ofDays(1)) > 0) {
      throw new ConfigurationException("the period of a queue's rate is a millisecond to a day, not " + period);
    }
    if (waiting < 1) {
      throw new ConfigurationException("in a queue at least one run may wait, not " + waiting);
    }
    if (keptFor.compareTo(Duration.ofSeconds(MIN_KEPT_SECONDS)) < 0 || keptFor.compareTo(Duration.ofDays(1)) > 0) {
      throw new ConfigurationException("a place is kept for " + MIN_KEPT_SECONDS + " seconds to a day, not for " + keptFor);
    }
    if (longSleep.isNegative()) {
      throw new ConfigurationException("a long sleep is a positive time, or zero if runs keep their places, and not " + longSleep);
    }
  }

  /** At most so many run at a time; 0 for any number. */
  public static QueueLimits atMost(int running) {
    return NONE.withRunning(running);
  }

  /** The same with another {@code running}. */
  public QueueLimits withRunning(int changed) {
    return new QueueLimits(changed, runningPerKey, rate, period, burst, waiting, keptFor, longSleep);
  }

  /** The same with another {@code runningPerKey}: with 1, runs of a key follow one another, those of one priority in their order. */
  public QueueLimits withRunningPerKey(int changed) {
    return new QueueLimits(running, changed, rate, period, burst, waiting, keptFor, longSleep);
  }

  /**
   * The same with another rate. Also sets {@code burst} to 1 plus the whole number of starts that the rate allows in 50 ms, so rates below
   * 20 per second never start two at once.
   */
  public QueueLimits withRate(int changed, Duration each) {
    long burstAtOnce = 1 + Math.max(0L, changed) * BURST_MS / Math.max(1, each.toMillis());
    return new QueueLimits(running, runningPerKey, changed, each, (int) Math.min(MAX_RATE, burstAtOnce), waiting, keptFor, longSleep);
  }

  /** The same with another {@code burst}. With a smaller one than {@link #withRate} sets, the rate may not be reached. */
  public QueueLimits withBurst(int changed) {
    return new QueueLimits(running, runningPerKey, rate, period, changed, waiting, keptFor, longSleep);
  }

  /** The same with another {@code waiting}. */
  public QueueLimits withWaiting(long changed) {
    return new QueueLimits(running, runningPerKey, rate, period, burst, changed, keptFor, longSleep);
  }

  /** The same with another {@code keptFor}. */
  public QueueLimits withKeptFor(Duration changed) {
    return new QueueLimits(running, runningPerKey, rate, period, burst, waiting, changed, longSleep);
  }

  /** The same with another {@code longSleep}. */
  public QueueLimits withLongSleep(Duration changed) {
    return new QueueLimits(running, runningPerKey, rate, period, burst, waiting, keptFor, changed);
  }
}
