package io.raftoral.workflow.engine.runtime;

import java.util.Collection;
import java.util.HashMap;
import java.util.Map;

/**
 * How many carriers Java needs more than usual, as {@link CarrierCompensator} finds at each look: one for each that application code has
 * held for long.
 *
 * <p>How long that is depends on how many carriers compute. Another one costs nothing beside those that hang. Beside those that compute it
 * slows all of them down, and the node's own threads, until the node counts as dead. And Java keeps it busy for as long as work waits,
 * needed or not. So for each processor's worth of carriers that compute beyond the usual ones, it takes {@value #SLOWER} times as long.
 * That does not hold for code that ignores an interrupt: nobody waits for its end, which may never come.
 *
 * <p>Confined to one thread.
 */
final class CarrierNeed {
  /** How long a carrier may be held before there is another one, and how often that is looked at. */
  static final long HELD_NANOS = 100_000_000;

  /** How many carriers there may be more than usual. */
  static final int MAX_MORE = 100;

  private static final int SLOWER = 4;

  /** Carriers added per step, at least. With one per step, eight CPU-bound threads would stall a single core for a quarter of an hour. */
  private static final int MIN_BATCH = 2;

  /** Seven minutes at most until there are more: code that computes for ever does not stop all workflows for ever. */
  private static final int MAX_STEPS = 6;

  /** For so many looks code may go on after an interrupt. */
  private static final int MAX_DEAF_LOOKS = 10;

  private Map<Long, Use> uses = new HashMap<>();
  private long looks;
  private int computing;

  /** When one was made up for last. */
  private long grownNanos;

  /** How many of those who wait are thought to keep their carriers: in native code, for example. */
  private int pinned;

  private int more;

  /** A thread that runs an application's code. Compared by identity. */
  static class Guest {
    final long sinceNanos;

    /** Whether it runs or is ready to, or else waits. */
    boolean runs;

    /** Whether it was interrupted, and has not taken notice. */
    boolean isInterrupted;

    /** Whether it is known to be stuck or leaked, so that waiting for its end is pointless. */
    boolean isRunaway;

    private int deafLooks;
    private boolean isCompensated;

    Guest(long sinceNanos) {
      this.sinceNanos = sinceNanos;
    }
  }

  /** How much processor time a carrier has had, and at which look it had more last. */
  private record Use(long nanos, long look) {}

  /**
   * How many more are needed now.
   *
   * @param guests those that have begun {@link #HELD_NANOS} ago or earlier
   * @param cpuNanos the processor time of each carrier, by its id
   * @param usual how many carriers Java has by itself
   * @param anyFree whether a thread that was started to find out has got a carrier
   */
  int look(Collection<? extends Guest> guests, Map<Long, Long> cpuNanos, int usual, boolean anyFree, long nowNanos) {
    computing = computing(cpuNanos, usual);
    int batch = Math.max(usual, MIN_BATCH);
    double steps = Math.clamp((double) computing / batch - 1, 0, MAX_STEPS);
    double limitNanos = HELD_NANOS * Math.pow(SLOWER, steps);
    int held = 0;
    int waiting = 0;
    // No more can have carriers that are not made up for: the others wait for one, and may be as old as they like.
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

  /** How many carriers have had a processor of late. The more there are, the longer each waits for its turn. */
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
