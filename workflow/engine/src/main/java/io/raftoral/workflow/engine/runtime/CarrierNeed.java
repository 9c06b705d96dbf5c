package io.raftoral.workflow.engine.runtime;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * Computes how many extra carrier threads the virtual thread scheduler needs: one for each carrier that application
 * code has held for a long time. {@link CarrierCompensator} calls it with each sample.
 *
 * <p>The threshold depends on how many carriers are using the CPU. Replacing a blocked carrier costs nothing.
 * Replacing a CPU-bound one slows down all other threads, including the node's own, until the node is considered dead.
 * The JVM also keeps an extra carrier busy for as long as tasks are queued, even when it is no longer needed. So the
 * threshold grows by a factor of {@value #SLOWER} for each further processor count of CPU-bound carriers. This backoff
 * does not apply to code that ignores an interrupt: nothing waits for that code, and it may never finish.
 *
 * <p>Confined to one thread.
 */
final class CarrierNeed {
  /** The sampling interval, and the minimum time for which a carrier must be held before another is added. */
  static final long HELD_NANOS = 100_000_000;

  /** The maximum number of extra carriers. */
  static final int MAX_MORE = 100;

  private static final int SLOWER = 4;

  /** Carriers added per step, at least. With one per step, eight CPU-bound threads would stall a single core for a quarter of an hour. */
  private static final int MIN_BATCH = 2;

  /** Caps the backoff at about seven minutes, so that an endless computation cannot stall all workflows forever. */
  private static final int MAX_STEPS = 6;

  /**
   * The number of samples for which a thread may ignore an interrupt before its carrier is replaced without backoff.
   */
  private static final int MAX_DEAF_LOOKS = 10;

  private Map<Long, Use> uses = new HashMap<>();
  private long looks;
  private int computing;

  /** When a held carrier was last compensated for. */
  private long grownNanos;

  /** The estimated number of waiting threads that are pinned to their carriers, for example in native code. */
  private int pinned;

  private int more;

  /** A virtual thread that runs application code. Compared by identity. */
  static class Guest {
    final long sinceNanos;

    /** Whether the thread is runnable, as opposed to waiting. */
    boolean runs;

    /** Whether the thread has a pending interrupt. */
    boolean isInterrupted;

    /** Whether it is known to be stuck or leaked, so that waiting for its end is pointless. */
    boolean isRunaway;

    private int deafLooks;
    private boolean isCompensated;

    Guest(long sinceNanos) {
      this.sinceNanos = sinceNanos;
    }
  }

  /** A carrier's total CPU time, and the last sample in which it increased. */
  private record Use(long nanos, long look) {}

  /**
   * Records a sample and returns the number of extra carriers that are needed.
   *
   * @param guests the threads that started at least {@link #HELD_NANOS} ago
   * @param cpuNanos the CPU time of each carrier, by thread ID
   * @param usual the scheduler's parallelism without extra carriers
   * @param anyFree whether the latest probe thread got a carrier
   */
  int look(Collection<? extends Guest> guests, Map<Long, Long> cpuNanos, int usual, boolean anyFree, long nowNanos) {
    computing = computing(cpuNanos, usual);
    int batch = Math.max(usual, MIN_BATCH);
    double steps = Math.clamp((double) computing / batch - 1, 0, MAX_STEPS);
    double limitNanos = HELD_NANOS * Math.pow(SLOWER, steps);
    int held = 0;
    int waiting = 0;
    // At most this many uncompensated threads can hold carriers. The rest are waiting for one, however old they are.
    int unknown = more == 0 || nowNanos - grownNanos >= limitNanos ? batch : 0;
    for (Guest guest : guests) {
      guest.deafLooks = guest.runs && guest.isInterrupted ? guest.deafLooks + 1 : 0;
      if (!guest.runs) {
        guest.isCompensated = false;
        waiting++;
      } else if (guest.isRunaway || guest.deafLooks >= MAX_DEAF_LOOKS) {
        guest.isCompensated = true;
      } else if (!guest.isCompensated && unknown > 0 && nowNanos - guest.sinceNanos >= limitNanos) {
        guest.isCompensated = true;
        unknown--;
        grownNanos = nowNanos;
      }
      held += guest.isCompensated ? 1 : 0;
    }
    int still = Math.max(0, usual + more - computing);
    pinned = Math.min(pinned + (anyFree ? 0 : 1), Math.min(waiting, still));
    more = Math.min(MAX_MORE, held + pinned);
    return more;
  }

  /**
   * Counts the carriers that recently used CPU time. The window grows with their number, as each is scheduled less
   * often.
   */
  private int computing(Map<Long, Long> cpuNanos, int usual) {
    looks++;
    Map<Long, Use> before = uses;
    uses = new HashMap<>();
    cpuNanos.forEach(
        (carrier, nanos) -> {
          Use use = before.get(carrier);
          uses.put(carrier, use != null && use.nanos == nanos ? use : new Use(nanos, looks));
        });
    int recent = Math.max(1, Math.ceilDiv(computing, usual));
    return (int) uses.values().stream().filter(use -> looks - use.look < recent).count();
  }
}
