package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.engine.cluster.LatencyRecorder;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Detects process pauses by measuring how late a sleeping thread wakes up. A node that pauses for an election timeout
 * loses leadership, and nothing else in its log would explain why.
 *
 * <p>The monotonic clock stops while a machine is suspended, so the process sees only a forward jump of the wall
 * clock. Such a jump therefore counts as a pause, although the clock may just have been set.
 */
final class PauseWatch implements AutoCloseable {
  /** Shorter pauses are normal for operating systems and garbage collectors, and are ignored. */
  static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Logger log = QueuedLog.of(PauseWatch.class);
  private static final long NAP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Smaller wall clock jumps are routine adjustments. */
  static final long MIN_LEAP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** The minimum interval between warnings. */
  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String node;
  private final long reportedNanos;
  private final LatencyRecorder latencies;
  private final Thread thread;

  /** When the last warning was logged. */
  private long saidNanos = System.nanoTime() - QUIET_NANOS;

  PauseWatch(String node, Duration electionTimeout, LatencyRecorder latencies) {
    this.node = node;
    this.latencies = latencies;
    reportedNanos = Math.max(MIN_NANOS, electionTimeout.toNanos() / 2);
    thread = Thread.ofPlatform().daemon().name(node + "-pauses").unstarted(this::run);
  }

  void begin() {
    thread.start();
  }

  private void run() {
    try {
      long before = System.nanoTime();
      long beforeMs = System.currentTimeMillis();
      while (true) {
        TimeUnit.NANOSECONDS.sleep(NAP_NANOS);
        long now = System.nanoTime();
        long nowMs = System.currentTimeMillis();
        slept(now - before, TimeUnit.MILLISECONDS.toNanos(nowMs - beforeMs), now);
        before = now;
        beforeMs = nowMs;
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  /**
   * Records a pause if a sleep took too long: {@code nanos} on the monotonic clock, {@code dayNanos} on the wall
   * clock.
   */
  void slept(long nanos, long dayNanos, long nowNanos) {
    boolean leapt = dayNanos - nanos >= MIN_LEAP_NANOS;
    long lateNanos = (leapt ? dayNanos : nanos) - NAP_NANOS;
    if (lateNanos < MIN_NANOS) {
      return;
    }
    latencies.paused(lateNanos);
    if (lateNanos >= reportedNanos && nowNanos - saidNanos >= QUIET_NANOS) {
      saidNanos = nowNanos;
      log.warn(
          leapt
              ? "The clock of node {} jumped {} ms ahead, and the others may have elected another leader: its machine was"
                  + " suspended, or the clock was set"
              : "The process of node {} was paused for {} ms, and the others may have elected another leader: look for"
                  + " garbage collection, swapping, or CPU throttling",
          node, TimeUnit.NANOSECONDS.toMillis(lateNanos));
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
