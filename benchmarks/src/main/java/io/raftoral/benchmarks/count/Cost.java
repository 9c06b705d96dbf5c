package io.raftoral.benchmarks.count;

import java.util.Locale;

/** A resource that a step uses, summed over all nodes and the client. */
public enum Cost {
  /** Bytes of heap. */
  ALLOCATED,
  /** Times that each byte of the step's value is allocated on a heap. */
  COPIES,
  /** Commands that the leader appends. */
  COMMANDS,
  /** Syncs of logs. */
  SYNCS,
  /** Times that a thread went to sleep, and had to be woken. */
  WAKE_UPS,
  /** Bytes written to logs. */
  LOG_BYTES,
  /** Frames sent to other nodes and clients. */
  FRAMES,
  /** Bytes in these frames. */
  SENT_BYTES;

  /** Returns whether the count is reproducible. Batching across workflows depends on timing. */
  boolean isReproducible(CountedStep step) {
    if (step == CountedStep.LONE_ORDER || step == CountedStep.LONE_PLAIN_ORDER) {
      // These steps are not paced, so the machine's speed decides on their commit notifications.
      // SLOW_ORDER counts those in virtual time.
      return this == COMMANDS || this == SYNCS || this == LOG_BYTES || this == COPIES;
    }
    return step.workflows() == 1
        || switch (this) {
          case ALLOCATED, COPIES, LOG_BYTES, SENT_BYTES -> true;
          case COMMANDS -> step != CountedStep.MANY_ASSIGNMENTS;
          case SYNCS, WAKE_UPS, FRAMES -> false;
        };
  }

  /**
   * Returns the allowed relative growth. On a busy machine, followers hand more writes to their log
   * threads, which causes more wake-ups.
   */
  double tolerance() {
    return this == WAKE_UPS ? 0.3 : 0.1;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
