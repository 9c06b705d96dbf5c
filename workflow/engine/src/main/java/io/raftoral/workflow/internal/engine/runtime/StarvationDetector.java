package io.raftoral.workflow.internal.engine.runtime;

/**
 * Decides from periodic samples whether virtual threads are starved: a probe thread has waited for
 * three seconds while long-running threads held every carrier. A long queue of short tasks is
 * overload, not starvation. Counting samples instead of time keeps a pause of the whole process
 * from counting. Not thread-safe.
 */
final class StarvationDetector {
  static final int SAMPLES_TO_STARVE = 30;
  static final int SAMPLES_TO_RECOVER = 20;

  /** A probe that waits for this many samples restarts the recovery period. */
  private static final int SAMPLES_TO_RELAPSE = 5;

  private int stalledSamples;
  private int goodSamples;
  private boolean starved;

  /**
   * Records a sample and returns whether virtual threads are starved.
   *
   * @param probeRan whether the latest probe thread has run
   * @param allCarriersHeld whether every active carrier runs the same virtual thread as in the
   *     previous sample
   */
  boolean sample(boolean probeRan, boolean allCarriersHeld) {
    if (probeRan) {
      stalledSamples = 0;
      goodSamples = Math.min(goodSamples + 1, SAMPLES_TO_RECOVER);
    } else if (allCarriersHeld && ++stalledSamples >= SAMPLES_TO_RELAPSE) {
      goodSamples = 0;
    }
    starved = stalledSamples >= SAMPLES_TO_STARVE || starved && goodSamples < SAMPLES_TO_RECOVER;
    return starved;
  }
}
