package io.raftoral.cli.storm;

import java.io.IOException;
import java.time.Duration;
import java.util.LongSummaryStatistics;
import java.util.concurrent.TimeUnit;

/**
 * How nodes were killed during a sale. The intervals are 0 with fewer than two kills.
 *
 * @param late how many kills came after their time, since the node before was not back
 */
record SaleKills(int count, int late, long meanIntervalMs, long longestIntervalMs) {
  /** The clock and the nodes of a sale. */
  interface Scene {
    long nowNanos();

    /** Waits for a moment; false if the sale is over by then. */
    boolean lastsUntil(long nanos) throws InterruptedException;

    /** Returns when the node is back. */
    void killAndRestart() throws IOException, InterruptedException;
  }

  /**
   * Kills a node at each beat until the sale is over. While one is down, another would leave no majority: that kill waits for it, and the
   * beat goes on from there.
   */
  static SaleKills onABeat(Duration beat, Scene scene) throws IOException, InterruptedException {
    LongSummaryStatistics intervalsMs = new LongSummaryStatistics();
    int count = 0;
    int late = 0;
    long lastNanos = 0;
    long dueNanos = scene.nowNanos() + beat.toNanos();
    boolean isLate = false;
    while (scene.lastsUntil(dueNanos)) {
      long nowNanos = scene.nowNanos();
      if (count++ > 0) {
        intervalsMs.accept(TimeUnit.NANOSECONDS.toMillis(nowNanos - lastNanos));
      }
      late += isLate ? 1 : 0;
      lastNanos = nowNanos;
      scene.killAndRestart();
      long backNanos = scene.nowNanos();
      isLate = backNanos > dueNanos + beat.toNanos();
      dueNanos = isLate ? backNanos : dueNanos + beat.toNanos();
    }
    return new SaleKills(count, late, Math.round(intervalsMs.getAverage()), Math.max(0, intervalsMs.getMax()));
  }
}
