package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.engine.run.LatencyRecorder;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Notices that no thread of this process was run for a while, by having one that wants to run all the time. A node that is
 * paused for an election timeout loses leadership, and its log shows no reason for that but this.
 *
 * <p>The clock that measures durations stands still while a machine is suspended. All that a process sees of that is a time
 * of day that leaps ahead afterwards, so such a leap counts as a pause, though somebody may have set the clock.
 */
final class PauseWatch implements AutoCloseable {
  /** Shorter ones are in the nature of operating systems and garbage collectors. */
  static final long MIN_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final Logger log = QueuedLog.of(PauseWatch.class);
  private static final long NAP_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

  /** Clocks are set by less in the course of things. */
  static final long MIN_LEAP_NANOS = TimeUnit.SECONDS.toNanos(1);

  /** How often the log says so at most. */
  private static final long QUIET_NANOS = TimeUnit.MINUTES.toNanos(1);

  private final String node;
  private final long reportedNanos;
  private final LatencyRecorder latencies;
  private final Thread thread;

  /** When the log said so last. */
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

  /** The nap has taken so long, and so long by the time of day. */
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
              ? "The clock of node {} leapt {} ms ahead, and the others may have elected another leader: its machine was"
                  + " suspended, or somebody has set the clock"
              : "The process of node {} was not run for {} ms, and the others may have elected another leader: look for"
                  + " garbage collection, swapping, or a limit on its processors",
          node, TimeUnit.NANOSECONDS.toMillis(lateNanos));
    }
  }

  @Override
  public void close() {
    thread.interrupt();
  }
}
