package io.raftoral.workflow.wire;

import io.raftoral.workflow.base.RecordedRule;

/**
 * Names what a group's {@link Format} allows, so that other code needs no format numbers. The
 * group's format can rise during a run, so whatever replay depends on must be recorded in the
 * journal, or be a {@link RecordedRule}.
 */
public enum FormatFeature {
  /** Runs and schedules store headers. */
  RUN_HEADERS(Format.SECOND),

  /** A start may have a signal or a request ID, or reuse a workflow ID. */
  START_OPTIONS(Format.SECOND),

  /** Nodes announce their newest format. */
  FORMAT_ANNOUNCEMENTS(Format.SECOND),

  /** Timers are stored only with their branch. */
  UNINDEXED_TIMERS(Format.SECOND),

  /** A sleeping run stores what it waits for. */
  SLEEPING_ACTIVITIES(Format.SECOND),

  /** Replicas report divergences through the log. */
  DIVERGENCE_REPORTS(Format.SECOND),

  /** Schedules store their last due time, count all missed ones, and can be retimed. */
  LAST_DUE_TIME(Format.SECOND),

  /** A history cursor names its run. */
  RUN_IN_CURSOR(Format.SECOND),

  /** Any node may own workflows, and nodes announce their configuration. */
  OWNERS(Format.THIRD),

  /** Runs and side effects may wait in queues. */
  QUEUES(Format.THIRD),

  /** Stored values may be encrypted. */
  ENCRYPTION(Format.THIRD),

  /** A start may be delayed. */
  START_DELAY(Format.THIRD),

  /** A request may address a specific run. */
  RUN_TARGETS(Format.THIRD),

  /** The state links a run to the start of its chain, and to inherited children. */
  RUN_CHAINS(Format.THIRD),

  /** Side effects and continued runs record counters. */
  RUN_COUNTERS(Format.THIRD),

  /** A run's end records the release of its code. */
  CODE_RELEASES(Format.THIRD),

  /** Side effects record their input and the fingerprints of their arguments. */
  EFFECT_INPUTS(Format.THIRD),

  /** Requests store their requester and fingerprint. */
  REQUEST_DETAILS(Format.THIRD),

  /** A message may ask its run to reject unknown fields. */
  STRICT_MESSAGES(Format.THIRD),

  /** Schedules may be replaced, and changes may be conditional. */
  SCHEDULE_CHANGES(Format.THIRD),

  /** Schedules record how their runs ended. */
  SCHEDULE_RESULTS(Format.THIRD),

  /** A restart keeps the times of the entries that it copies. */
  RESTART_TIMES(Format.THIRD),

  /** A history cursor may point past the last entry of a branch. */
  CURSOR_AFTER_ENTRY(Format.THIRD),

  /** Nodes announce their builds, and the state records rollouts. */
  DEPLOYMENTS(Format.FOURTH),

  /** Clients may delete runs. */
  RUN_DELETION(Format.FOURTH),

  /** Runs store their timeout as well as their deadline. */
  STORED_TIMEOUTS(Format.FOURTH),

  /** A failed attempt records how it is handled, so replicas need not compute that. */
  RETRY_DECISIONS(Format.FOURTH),

  /** A parent records the status with which its child ended. */
  CHILD_STATUS(Format.FOURTH),

  /** Values that a new run inherits are encrypted with the current key. */
  REENCRYPTION(Format.FOURTH),

  /** The owner table marks slots that have long-running side effects. */
  GRACE_MARKS(Format.FOURTH),

  /** A signal records whether the node that received it could decode it. */
  SIGNAL_TYPE_CHECKS(Format.FOURTH),

  /** The applier refuses a schedule whose queue is missing. */
  SCHEDULE_QUEUE_CHECKS(Format.FOURTH),

  /** A continued run does not inherit responses to completions. */
  COMPLETION_CLEANUP(Format.FOURTH),

  /** Branches and handlers may take turns and share one journal. */
  COOPERATIVE_RUNS(Format.FIFTH),

  /** Nodes announce their schemas, and the state records their history. */
  SCHEMAS(Format.FIFTH),

  /** The state tracks the progress of exporters. */
  EXPORTERS(Format.FIFTH),

  /** Finished runs of all slots are indexed in time order. */
  EXPIRY_INDEX(Format.FIFTH),

  /** Large values may be replaced with references to the payload store. */
  PAYLOAD_STORE(Format.FIFTH),

  /** The state records which worker executes a task. */
  EXECUTION_RECORDS(Format.FIFTH),

  /** Workflow code may send messages to other workflows. */
  WORKFLOW_MESSAGES(Format.FIFTH),

  /** A start may include an update. */
  UPDATE_WITH_START(Format.FIFTH),

  /** The applier passes a cancellation on to children. */
  CANCEL_PROPAGATION(Format.FIFTH),

  /** Owners may extend their leases through witnesses. */
  LEASE_EXTENSIONS(Format.FIFTH),

  /** Members may move, and their names may be reused. */
  MEMBER_MOVES(Format.FIFTH),

  /** The state has a running checksum of the applied entries. */
  LOG_CHECKSUM(Format.SIXTH),

  /** Every member serves watches. They change nothing that is stored. */
  WATCHES(Format.SIXTH),

  /** A restored cluster may hold its workflows, and rollouts ignore standby members. */
  RECOVERY(Format.SIXTH),

  /** The end of a run notes whether it may have interrupted a side effect. */
  INTERRUPTED_EFFECTS(Format.SIXTH),

  /** Runs record their edition. */
  EDITIONS(Format.SIXTH),

  /** Runs store warnings and the time of their cancellation. */
  RUN_WARNINGS(Format.SIXTH),

  /** A restarted run waits for a child that is still compensating, and then replaces it. */
  CHILD_REPLACEMENT(Format.SIXTH),

  /** A worker's failure keeps the type of the gateway's wrapper as a supertype. */
  GATEWAY_FAILURE_TYPES(Format.SIXTH),

  /** Schedules record when and for which version their input was written. */
  SCHEDULE_INPUT_WRITES(Format.SIXTH),

  /** Members verify that they share one payload store. */
  STORE_VERIFICATION(Format.SIXTH),
  /** Steps may wait for an operator, and keep their operation keys through a restart. */
  STEP_RETRIES(Format.SEVENTH),

  /** An operator may discard or reorder pending messages of a held run. */
  DISCARDED_MESSAGES(Format.SEVENTH),

  /** An attempt notes that it was allowed to finish after a cancellation. */
  FINISH_ON_CANCEL(Format.SEVENTH),

  /** Members probe each other, and may be drained or set aside. */
  SLOW_NODES(Format.SEVENTH),

  /** A run's end reports the compensations that it skips, and steps that may still take effect. */
  SKIPPED_COMPENSATION_WARNINGS(Format.SEVENTH),

  /** In edition 1, a handler's failed step can end a wait for a child. */
  INTERRUPTED_CHILD_WAITS(Format.SEVENTH),

  /** Schedules may have a run timeout, and store the skipped times that they warn about. */
  SCHEDULE_SUPERVISION(Format.SEVENTH),

  /** A command leaves work beyond its budget to later steps. */
  DEFERRED_WORK(Format.EIGHTH),

  /** A workflow that keeps passing its children on is warned about their number. */
  INHERITED_CHILD_COUNTS(Format.EIGHTH),

  /** A run has a warning while it is still cleaning up an hour after its timeout. */
  OVERDUE_CLEANUP_WARNINGS(Format.EIGHTH),

  /** The owner gives a marker the answer that another branch of the run has received. */
  RUN_WIDE_MARKERS(Format.EIGHTH),

  /** A handler that blocks its run first records the at-most-once effect that it interrupted. */
  BLOCKING_HANDLERS(Format.EIGHTH),

  /**
   * Runs store the first run of their lineage, and the earlier runs that have their request IDs.
   */
  LINEAGES(Format.EIGHTH),

  /** A run is warned about a start that has a known request ID and a different signal. */
  DROPPED_SIGNAL_WARNINGS(Format.EIGHTH),

  /** The end of a run that reuses a scheduled run's ID starts the buffered runs. */
  SCHEDULE_RERUNS(Format.EIGHTH),

  /** An outbox start is deduplicated by the ID in its {@link RequestIdHeader}. */
  OUTBOX_REQUEST_IDS(Format.EIGHTH),

  /**
   * A held run that is restarted at the end of its journal keeps its cancellation, step decisions
   * and start delay.
   */
  HELD_CANCELLATIONS(Format.EIGHTH),

  /** A cancellation that may end its own sender takes effect after the rest of its checkpoint. */
  QUEUED_ANCESTOR_CANCELLATIONS(Format.EIGHTH),

  /** Triggers are deduplicated by request ID, and a backfill is buffered completely or refused. */
  EXACT_BACKFILLS(Format.EIGHTH),

  /** Runs may have edition 3. */
  EDITION_3(Format.NINTH),

  /** Requests store a hash that pairs a value's properties with their values. */
  MESSAGE_HASHES(Format.NINTH),

  /** Continuations forget the request IDs that a restart has remembered. */
  FORGETFUL_CONTINUATIONS(Format.NINTH),

  /** A restart adopts the children that have continued as new, and no other lineage's. */
  EXACT_CHILDREN(Format.NINTH),

  /** A completion whose response a restart has dropped accepts another. */
  REOPENED_COMPLETIONS(Format.NINTH),

  /** Schedules may have a start and an end, and cron expressions beyond crontab's syntax. */
  EXTENDED_TIMINGS(Format.NINTH),

  /** Schedules store the backfilled, triggered and buffered times that they have dropped. */
  DROPPED_DUE_TIMES(Format.NINTH),

  /** A workflow type may be paused. */
  TYPE_PAUSES(Format.TENTH),

  /** Steps are indexed from their first retryable failure, and record their attempt limit. */
  FAILING_STEPS(Format.TENTH),

  /** A restart adopts an earlier run's children even if the runs in between are deleted. */
  CHILDREN_OF_DELETED_RESTARTS(Format.TENTH),

  /** A trigger that its queue deduplicates is not stored as a dropped time. */
  DEDUPLICATED_TRIGGERS(Format.TENTH),

  /** Cron expressions may have full names, and steps that span their whole field. */
  FULL_CRON_NAMES_AND_STEPS(Format.TENTH),

  /** Entries note the steps that only read, and a child may pass warnings to its parent's saga. */
  WORK_LEDGER(Format.TENTH),

  /** An operator may supply the result of a step, which the end of its backoff records. */
  SUPPLIED_RESULTS(Format.TENTH),

  /** A follower commits the entries that it and the leader have stored. */
  FOLLOWER_COMMITS(Format.TENTH),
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
