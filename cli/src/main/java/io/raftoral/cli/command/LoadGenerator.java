package io.raftoral.cli.command;

import io.raftoral.workflow.RefusedException;
import java.io.IOException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;

/**
 * Starts runs at a fixed rate, or whenever a caller is free.
 *
 * <p>The concurrency limit delays a start, but never moves its due time, from which latency counts.
 * A stall therefore shows in every run that it has delayed, and there is no coordinated omission.
 *
 * @param count the maximum number of runs
 * @param durationNanos for how long runs are started
 * @param rate starts per second, or 0 for a closed loop
 * @param concurrency the maximum number of outstanding runs
 */
record LoadGenerator(long count, long durationNanos, double rate, int concurrency) {
  /**
   * Generates the load, and waits for the outstanding runs unless it is interrupted. If the first
   * start fails, it throws that exception instead.
   *
   * @param starter starts a run with an ID and an input, and returns the wait for its outcome
   */
  void run(
      String idPrefix,
      JsonLines inputs,
      BiFunction<String, String, Runnable> starter,
      LoadStatistics statistics)
      throws IOException, InterruptedException {
    Semaphore permits = new Semaphore(concurrency);
    long runs = rate == 0 ? count : dueBefore(durationNanos);
    try {
      for (long number = 1; number <= runs; number++) {
        long scheduledNanos = rate == 0 ? 0 : (long) ((number - 1) * 1e9 / rate);
        TimeUnit.NANOSECONDS.sleep(scheduledNanos - statistics.elapsedNanos());
        boolean delayed = !permits.tryAcquire(0, TimeUnit.NANOSECONDS);
        long leftNanos = durationNanos - statistics.elapsedNanos();
        if ((rate == 0 && number > 1 && leftNanos <= 0)
            || (delayed && !permits.tryAcquire(leftNanos, TimeUnit.NANOSECONDS))) {
          break;
        }
        String id = idPrefix + number;
        JsonLines.Line input = inputs.next();
        long dueNanos = rate == 0 ? statistics.elapsedNanos() : scheduledNanos;
        statistics.onAttempt(delayed && rate > 0);
        Runnable call =
            number == 1
                ? startFirst(starter, id, input)
                : () -> starter.apply(id, input.json()).run();
        Thread.startVirtualThread(() -> {
          try {
            call.run();
            statistics.onSuccess(dueNanos);
          } catch (RuntimeException e) {
            statistics.onError(dueNanos, id + " (input line " + input.number() + ")", e);
          } finally {
            permits.release();
          }
        });
      }
    } finally {
      statistics.onScheduleEnd(dueBefore(Math.min(durationNanos, statistics.elapsedNanos())));
    }
    permits.acquire(concurrency);
  }

  private long dueBefore(long nanos) {
    return Math.min(count, (long) Math.ceil(nanos * rate / 1e9));
  }

  /** Starts a run before all others, so that a wrong type or kind of input ends the load. */
  private static Runnable startFirst(
      BiFunction<String, String, Runnable> starter, String id, JsonLines.Line input) {
    try {
      return starter.apply(id, input.json());
    } catch (RefusedException e) {
      throw new RefusedException(
          e.code(),
          "the first start (input line " + input.number() + ") failed: " + e.getMessage());
    }
  }
}
