package io.raftoral.workflow.wire;

/**
 * Names what a {@link Format} allows, so that other code needs no format numbers. Pass the group's
 * format to decide what may be written, and a run's format to decide how it encodes values.
 */
public enum FormatFeature {
  /** Branches and handlers may take turns and share one journal. */
  COOPERATIVE_RUNS(Format.FIFTH),

  /** The state has a running checksum of the applied entries. */
  LOG_CHECKSUM(Format.SIXTH),

  /** Runs record their edition. */
  EDITIONS(Format.SIXTH),

  /** Runs store warnings and the time of their cancellation. */
  RUN_WARNINGS(Format.SIXTH),

  /** A restarted run waits for a child that is still compensating, and then replaces it. */
  CHILD_REPLACEMENT(Format.SIXTH);

  private final int since;

  FormatFeature(int since) {
    this.since = since;
  }

  /** Returns the first format that has this feature. */
  public int since() {
    return since;
  }

  /** Whether {@code format} has this feature. */
  public boolean isIn(int format) {
    return format >= since;
  }
}
