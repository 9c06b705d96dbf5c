package io.raftoral.workflow.internal.engine.runtime;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Computes how many extra carrier threads the virtual thread scheduler needs: one for each carrier
 * that application code has held for a long time. {@link CarrierCompensator} calls it with each
 * sample.
 *
 * <p>The threshold depends on how many carriers are using the CPU. Replacing a blocked carrier
 * costs nothing. Replacing a CPU-bound one slows down all other threads, including the node's own,
 * until the node is considered dead. The JVM also keeps an extra carrier busy for as long as tasks
 * are queued, even when it is no longer needed. So the threshold grows by a factor of {@value
 * #BACKOFF_FACTOR} each time the number of CPU-bound carriers grows by the number of processors.
 * This backoff does not apply to code that ignores an interrupt: nothing waits for that code, and
 * it may never finish.
 *
 * <p>Confined to one thread.
 */
final class CarrierDemand {
  /**
   * The sampling interval, and the minimum time for which a carrier must be held before another is
   * added.
   */
  static final long HELD_NANOS = 100_000_000;

  /** The maximum number of extra carriers. */
  static final int MAX_EXTRA_CARRIERS = 100;

  private static final int BACKOFF_FACTOR = 4;

  /**
   * The minimum number of carriers that one backoff step may add. With one per step, eight
   * CPU-bound threads would stall a single core for a quarter of an hour.
   */
  private static final int MIN_BATCH = 2;

  /**
   * Caps the backoff at about seven minutes, so that an endless computation cannot stall all
   * workflows forever.
   */
  private static final int MAX_BACKOFF_STEPS = 6;

  /**
   * The number of samples for which a thread may ignore an interrupt before its carrier is replaced
   * without backoff.
   */
  private static final int MAX_INTERRUPTED_SAMPLES = 10;

  private Map<Long, CpuUsage> cpuUsage = new HashMap<>();
  private long samples;
  private int busyCarriers;

  /** When a held carrier was last compensated for. */
  private long lastGrowthNanos;

  /**
   * The estimated number of waiting threads that are pinned to their carriers, for example in
   * native code.
   */
  private int pinned;

  private int extraCarriers;

  /** A virtual thread that runs application code. Compared by identity. */
  static class SampledThread {
    final long sinceNanos;

    /** Whether the thread is runnable, as opposed to waiting. */
    boolean isRunnable;

    /** Whether the thread has a pending interrupt. */
    boolean isInterrupted;

    /** Whether it was not seen on a carrier, and so may have had no chance to notice that. */
    boolean mayAwaitCarrier;

    /** Whether it is known to be stuck or leaked, so that waiting for its end is pointless. */
    boolean isRunaway;

    private int interruptedSamples;
    private boolean isCompensated;

    SampledThread(long sinceNanos) {
      this.sinceNanos = sinceNanos;
    }
  }

  /** A carrier's total CPU time, and the last sample in which it increased. */
  private record CpuUsage(long nanos, long lastActiveSample) {}

  /**
   * Records a sample and returns the number of extra carriers that are needed.
   *
   * @param threads the threads that started at least {@link #HELD_NANOS} ago
   * @param cpuNanos the CPU time of each carrier, by thread ID
   * @param baseParallelism the scheduler's parallelism without extra carriers
   * @param anyFree whether the latest probe thread got a carrier
   */
  int sample(
      Collection<? extends SampledThread> threads,
      Map<Long, Long> cpuNanos,
      int baseParallelism,
      boolean anyFree,
      long nowNanos) {
    busyCarriers = busyCarriers(cpuNanos, baseParallelism);
    int batch = Math.max(baseParallelism, MIN_BATCH);
    double steps = Math.clamp((double) busyCarriers / batch - 1, 0, MAX_BACKOFF_STEPS);
    double limitNanos = HELD_NANOS * Math.pow(BACKOFF_FACTOR, steps);
    int heldCarriers = 0;
    int waitingThreads = 0;
    // At most this many uncompensated threads can hold carriers. The rest are waiting for one,
    // however old they are.
    int allowance = extraCarriers == 0 || nowNanos - lastGrowthNanos >= limitNanos ? batch : 0;
    for (SampledThread thread : threads) {
      thread.interruptedSamples =
          thread.isRunnable && thread.isInterrupted ? thread.interruptedSamples + 1 : 0;
      if (!thread.isRunnable) {
        thread.isCompensated = false;
        waitingThreads++;
      } else if (!thread.mayAwaitCarrier
          && (thread.isRunaway || thread.interruptedSamples >= MAX_INTERRUPTED_SAMPLES)) {
        thread.isCompensated = true;
      } else if (!thread.isCompensated
          && allowance > 0
          && nowNanos - thread.sinceNanos >= limitNanos) {
        thread.isCompensated = true;
        allowance--;
        lastGrowthNanos = nowNanos;
      }
      heldCarriers += thread.isCompensated ? 1 : 0;
    }
    int idleCarriers = Math.max(0, baseParallelism + extraCarriers - busyCarriers);
    pinned = Math.min(pinned + (anyFree ? 0 : 1), Math.min(waitingThreads, idleCarriers));
    extraCarriers = Math.min(MAX_EXTRA_CARRIERS, heldCarriers + pinned);
    return extraCarriers;
  }

  /**
   * Counts the carriers that recently used CPU time. The window grows with their number, as each is
   * scheduled less often.
   */
  private int busyCarriers(Map<Long, Long> cpuNanos, int baseParallelism) {
    samples++;
    Map<Long, CpuUsage> previousUsage = cpuUsage;
    cpuUsage = new HashMap<>();
    cpuNanos.forEach((carrier, nanos) -> {
      CpuUsage use = previousUsage.get(carrier);
      cpuUsage.put(carrier, use != null && use.nanos == nanos ? use : new CpuUsage(nanos, samples));
    });
    int windowSamples = Math.max(1, Math.ceilDiv(busyCarriers, baseParallelism));
    return (int)
        cpuUsage.values().stream()
            .filter(use -> samples - use.lastActiveSample < windowSamples)
            .count();
  }
}
