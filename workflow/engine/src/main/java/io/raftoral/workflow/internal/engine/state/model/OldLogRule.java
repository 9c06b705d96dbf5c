package io.raftoral.workflow.internal.engine.state.model;

/**
 * The frozen table of rules that log entries of formats 1 to 9 are applied without. Only {@code
 * engine.state} may use it, and it gets no further row.
 *
 * <p>A directory of an older release has entries that some members have applied and others have
 * not. Each entry must have the same result on all of them, so it is applied with the rules of its
 * format, and nothing is migrated when the directory is opened. The entry that raises the format is
 * the migration, because every member switches at that index. Nothing executes before it.
 */
public enum OldLogRule {
  /** Timers are stored only with their branch. */
  UNINDEXED_TIMERS(2),

  /** Schedules store their last due time, count all missed ones, and can be retimed. */
  LAST_DUE_TIME(2),

  /** The state links a run to the start of its chain, and to inherited children. */
  RUN_CHAINS(3),

  /** Requests store their requester and fingerprint. */
  REQUEST_DETAILS(3),

  /** Schedules record how their runs ended. */
  SCHEDULE_RESULTS(3),

  /** Nodes announce their builds, and the state records rollouts. */
  DEPLOYMENTS(4),

  /** Runs store their timeout as well as their deadline. */
  STORED_TIMEOUTS(4),

  /** The applier refuses a schedule whose queue is missing. */
  SCHEDULE_QUEUE_CHECKS(4),

  /** A continued run does not inherit responses to completions. */
  COMPLETION_CLEANUP(4),

  /** Branches and handlers may take turns and share one journal. */
  COOPERATIVE_RUNS(5),

  /** Nodes announce their schemas, and the state records their history. */
  SCHEMAS(5),

  /** The state tracks the progress of exporters. */
  EXPORTERS(5),

  /** Finished runs of all slots are indexed in time order. */
  EXPIRY_INDEX(5),

  /** The applier passes a cancellation on to children. */
  CANCEL_PROPAGATION(5),

  /** The state has a running checksum of the applied entries. */
  LOG_CHECKSUM(6),

  /** A restored cluster may hold its workflows, and rollouts ignore standby members. */
  RECOVERY(6),

  /** The end of a run notes whether it may have interrupted a side effect. */
  INTERRUPTED_EFFECTS(6),

  /** Runs record their edition. */
  EDITIONS(6),

  /** Runs store warnings and the time of their cancellation. */
  RUN_WARNINGS(6),

  /** Steps may wait for an operator, and keep their operation keys through a restart. */
  STEP_RETRIES(7),

  /** A run's end reports the compensations that it skips, and steps that may still take effect. */
  SKIPPED_COMPENSATION_WARNINGS(7),

  /** Schedules may have a run timeout, and store the skipped times that they warn about. */
  SCHEDULE_SUPERVISION(7),

  /** A command leaves work beyond its budget to later steps. */
  DEFERRED_WORK(8),

  /** A workflow that keeps passing its children on is warned about their number. */
  INHERITED_CHILD_COUNTS(8),

  /** A run has a warning while it is still cleaning up an hour after its timeout. */
  OVERDUE_CLEANUP_WARNINGS(8),

  /**
   * Runs store the first run of their lineage, and the earlier runs that have their request IDs.
   */
  LINEAGES(8),

  /** A run is warned about a start that has a known request ID and a different signal. */
  DROPPED_SIGNAL_WARNINGS(8),

  /** The end of a run that reuses a scheduled run's ID starts the buffered runs. */
  SCHEDULE_RERUNS(8),

  /**
   * A held run that is restarted at the end of its journal keeps its cancellation, step decisions
   * and start delay.
   */
  HELD_CANCELLATIONS(8),

  /** A cancellation that may end its own sender takes effect after the rest of its checkpoint. */
  QUEUED_ANCESTOR_CANCELLATIONS(8),

  /** Triggers are deduplicated by request ID, and a backfill is buffered completely or refused. */
  EXACT_BACKFILLS(8),

  /** Runs may have edition 3. */
  EDITION_3(9),

  /** Requests store a hash that pairs a value's properties with their values. */
  MESSAGE_HASHES(9),

  /** Continuations forget the request IDs that a restart has remembered. */
  FORGETFUL_CONTINUATIONS(9),

  /** A completion whose response a restart has dropped accepts another. */
  REOPENED_COMPLETIONS(9),

  /** Schedules store the backfilled, triggered and buffered times that they have dropped. */
  DROPPED_DUE_TIMES(9),

  /** Steps are indexed from their first retryable failure, and record their attempt limit. */
  FAILING_STEPS(10),

  /** A trigger that its queue deduplicates is not stored as a dropped time. */
  DEDUPLICATED_TRIGGERS(10),
  ;

  private final int since;

  OldLogRule(int since) {
    this.since = since;
  }

  /** Returns the first format that has this rule. */
  public int since() {
    return since;
  }

  /** Whether {@code format} has this rule. */
  public boolean isIn(int format) {
    return format >= since;
  }
}
