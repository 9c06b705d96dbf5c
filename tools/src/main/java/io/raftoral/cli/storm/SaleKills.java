package io.raftoral.cli.storm;

import java.io.IOException;
import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.concurrent.TimeUnit;

/**
 * Statistics of the node kills during a {@link Sale} chaos test. The intervals are 0 with fewer
 * than two kills.
 *
 * @param late the kills that were delayed because the previous node was still down
 */
record SaleKills(int count, int late, long meanIntervalMs, long longestIntervalMs) {
  /** The clock and the nodes of a sale. */
  interface Environment {
    long nowNanos();

    /** Waits until the given time, and returns false if the sale has ended by then. */
    boolean awaitWhileRunning(long nanos) throws InterruptedException;

    /** Kills a node, and returns when it has restarted. */
    void killAndRestart() throws IOException, InterruptedException;
  }

  /**
   * Kills a node at a fixed interval until the sale ends. To preserve the quorum, a kill waits
   * until the previous node is back, and the interval restarts from there.
   */
  static SaleKills killPeriodically(Duration interval, Environment environment)
      throws IOException, InterruptedException {
    LongSummaryStatistics intervalsMs = new LongSummaryStatistics();
    int count = 0;
    int late = 0;
    long lastNanos = 0;
    long dueNanos = environment.nowNanos() + interval.toNanos();
    boolean isLate = false;
    while (environment.awaitWhileRunning(dueNanos)) {
      long nowNanos = environment.nowNanos();
      if (count++ > 0) {
        intervalsMs.accept(TimeUnit.NANOSECONDS.toMillis(nowNanos - lastNanos));
      }
      late += isLate ? 1 : 0;
      lastNanos = nowNanos;
      environment.killAndRestart();
      long restartedNanos = environment.nowNanos();
      isLate = restartedNanos > dueNanos + interval.toNanos();
      dueNanos = isLate ? restartedNanos : dueNanos + interval.toNanos();
    }
    return new SaleKills(
        count, late, Math.round(intervalsMs.getAverage()), Math.max(0, intervalsMs.getMax()));
  }
}
