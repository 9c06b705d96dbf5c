package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.internal.engine.cluster.LatencyRecorder;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Detects process pauses by measuring how late a sleeping thread wakes up. A node that pauses for
 * an election timeout loses leadership, and nothing else in its log would explain why.
 *
 * <p>The monotonic clock stops while a machine is suspended, so the process sees only a forward
 * jump of the wall clock. Such a jump therefore counts as a pause, although the clock may just have
 * been set.
 */
final class PauseMonitor implements AutoCloseable {
  /** Shorter pauses are normal for operating systems and garbage collectors, and are ignored. */
  static final long MIN_PAUSE_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Logger log = QueuedLog.of(PauseMonitor.class);
  private static final long SLEEP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Smaller wall clock jumps are routine adjustments. */
  static final long MIN_CLOCK_JUMP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The minimum interval between warnings. */
  private static final long WARNING_INTERVAL_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String node;
  private final long warningThresholdNanos;
  private final LatencyRecorder latencies;
  private final Thread thread;

  /** When the last warning was logged. */
  private long lastWarningNanos = System.nanoTime() - WARNING_INTERVAL_NANOS;

  PauseMonitor(String node, Duration electionTimeout, LatencyRecorder latencies) {
    this.node = node;
    this.latencies = latencies;
    warningThresholdNanos = Math.max(MIN_PAUSE_NANOS, electionTimeout.toNanos() / 2);
    thread = Thread.ofPlatform().daemon().name(node + "-pauses").unstarted(this::run);
  }

  void start() {
    thread.start();
  }

  private void run() {
    try {
      long before = System.nanoTime();
      long beforeMs = System.currentTimeMillis();
      while (true) {
        try {
          TimeUnit.NANOSECONDS.sleep(SLEEP_NANOS);
          long now = System.nanoTime();
          long nowMs = System.currentTimeMillis();
          recordSleep(now - before, TimeUnit.MILLISECONDS.toNanos(nowMs - beforeMs), now);
          before = now;
          beforeMs = nowMs;
        } catch (OutOfMemoryError e) {
          // The next measurement includes this one.
        }
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Records a pause if a sleep took too long: {@code nanos} on the monotonic clock, {@code
   * wallClockNanos} on the wall clock.
   */
  void recordSleep(long nanos, long wallClockNanos, long nowNanos) {
    boolean clockJumped = wallClockNanos - nanos >= MIN_CLOCK_JUMP_NANOS;
    long lateNanos = (clockJumped ? wallClockNanos : nanos) - SLEEP_NANOS;
    if (lateNanos < MIN_PAUSE_NANOS) {
      return;
    }
    latencies.processPaused(lateNanos);
    if (lateNanos >= warningThresholdNanos
        && nowNanos - lastWarningNanos >= WARNING_INTERVAL_NANOS) {
      lastWarningNanos = nowNanos;
      log.warn(
          clockJumped
              ? "The clock of node {} jumped {} ms ahead, and the others may have elected another leader: its machine was"
                  + " suspended, or the clock was set"
              : "The process of node {} was paused for {} ms, and the others may have elected another leader: look for"
                  + " garbage collection, swapping, or CPU throttling",
          node,
          TimeUnit.NANOSECONDS.toMillis(lateNanos));
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
