package io.raftoral.workflow.wire;

import io.raftoral.workflow.base.RecordedRule;

/**
 * Names what a group's {@link Format} allows, so that other code needs no format numbers. The
 * group's format can rise during a run, so whatever replay depends on must be recorded in the
 * journal, or be a {@link RecordedRule}.
 */
public enum FormatFeature {
  /** A request may address a specific run. */
  RUN_TARGETS(Format.THIRD),

  /** A worker's failure keeps the type of the gateway's wrapper as a supertype. */
  GATEWAY_FAILURE_TYPES(Format.SIXTH),

  /** Schedules may have a start and an end, and cron expressions beyond crontab's syntax. */
  EXTENDED_TIMINGS(Format.NINTH),

  /** Cron expressions may have full names, and steps that span their whole field. */
  FULL_CRON_NAMES_AND_STEPS(Format.TENTH),
  ;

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
