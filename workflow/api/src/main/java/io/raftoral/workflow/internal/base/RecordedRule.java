package io.raftoral.workflow.internal.base;

/**
 * The rules that a stored run may lack, because its journal was written before they existed. A new
 * run has all of them, so a reader can assume that every {@code has} check is true.
 *
 * <p>A journal holds outcomes, not state: only the rules that wrote it rebuild the run's stack, and
 * keep the position, and thus the key, of a step in flight. Each row therefore states its rule, and
 * the stored prefix that it <i>protects</i>.
 *
 * <p>A change needs a row if workflow code can observe it during a replay: a new entry or refusal,
 * a more lenient check, or another class, cause or message of an exception. A new row has the scope
 * {@code JOURNAL}. A decision that the owner records, and every release replays, needs none.
 */
public enum RecordedRule {
  // Steps.

  /**
   * A step needs a time limit. Unless it states otherwise, it is retried with one idempotency key,
   * finishes after a cancellation, and has its doubtful failures verified. Protects a step in
   * flight, whose key would change, and a failure that the code means to catch.
   */
  STEP_DEFAULTS(Scope.EDITION, 3),

  /**
   * Tasks and jobs have those defaults too, and all attempts of a library's step share one key.
   * Protects a task without a time limit, and the key of an attempt in flight.
   */
  TASK_DEFAULTS(Scope.JOURNAL, 11),

  /** An update's step keeps retrying while it is in doubt. Protects its third, final failure. */
  UPDATES_RESOLVE_DOUBT(Scope.JOURNAL, 11),

  /** All attempts of a step see the same variables. Protects the request of a retry in flight. */
  ONE_REQUEST_PER_STEP(Scope.JOURNAL, 11),

  /** Calls of services' side effects are steps. Protects entries after an unrecorded call. */
  SERVICE_STEPS(Scope.EDITION, 2),

  /** Such calls with Kotlin's default arguments are steps too. Protects the same. */
  DEFAULT_ARGUMENT_STEPS(Scope.JOURNAL, 7),

  /**
   * The run blocks if a step produces state that its outcome lacks. Protects a run whose code
   * depends on such a step, and cannot be corrected without changing its entries.
   */
  UNRECORDED_STATE_BLOCKS(Scope.EDITION, 2),

  /**
   * The run blocks if other code has changed a recorded step's arguments or an initial value, or
   * has reordered an enum. Protects a run that has continued since such a deployment.
   */
  CHANGED_VALUES_BLOCK(Scope.JOURNAL, 11),

  /** Idempotency keys include the cluster's ID. Protects the key of any step in flight. */
  CLUSTER_ID_IN_KEYS(Scope.RUN, 2),

  /** An inherited key waits for its step if a marker has inserted others. Protects that key. */
  KEYS_FOLLOW_INSERTED_STEPS(Scope.RUN, 8),

  /** Completion tokens name their run. Protects the tokens that were issued. */
  RUN_IN_TOKENS(Scope.RUN, 5),

  /** A result that cannot be recorded is not retried. Protects the attempts that followed one. */
  FINAL_RESULT_FAILURES(Scope.RUN, 2),

  /** A step may choose its next backoff. Protects a failure without a recorded decision. */
  REQUESTED_RETRY_DELAYS(Scope.RUN, 3),

  // Cancellation, sagas and children.

  /** Cancelled code starts no unshielded step. Protects steps after a caught cancellation. */
  PERSISTENT_CANCELLATION(Scope.EDITION, 2),

  /** A fork in a compensation hides no later cancellation. Protects entries after such a fork. */
  CANCEL_AFTER_COMPENSATION_FORK(Scope.JOURNAL, 6),

  /**
   * A saga's {@code await} throws another branch's cancellation. Protects a saga that continued.
   */
  CANCELLED_SAGA_CONDITIONS(Scope.JOURNAL, 10),

  /**
   * A cancelled {@code any} throws the cancellation. Protects code that caught a branch's failure.
   */
  CANCELLED_ANY(Scope.EDITION, 3),

  /** A shield does not let a race's loser continue. Protects the entries of one that did. */
  LOSERS_STOP(Scope.EDITION, 3),

  /** A saga compensates if it loses just before it resumes. Protects a saga that was kept. */
  LATE_LOSERS_COMPENSATE(Scope.JOURNAL, 8),

  /** A loser cancels its open children. Protects a join that ended with a child open. */
  LOSERS_CANCEL_CHILDREN(Scope.EDITION, 2),

  /** A loser waits for the children that it cancels. Protects a race that did not wait. */
  RACES_END_CHILDREN(Scope.EDITION, 3),

  /** A saga ends its children before it compensates. Protects compensations beside a child. */
  SAGAS_END_CHILDREN(Scope.EDITION, 3),

  /** The journal marks the entries of compensations. Protects restarts of an unmarked saga. */
  COMPENSATION_MARKS(Scope.JOURNAL, 6),

  /**
   * A timeout cancels the run wherever it is, and cleanup has no time limit, not even while it
   * waits for a child. Protects compensations that began beside a child that was still open.
   */
  UNLIMITED_CLEANUP(Scope.JOURNAL, 11),

  /**
   * A saga waits for the answer to a step in doubt, and succeeds if its body returns without
   * receiving a cancellation. Protects compensations that followed an abandoned or a last step.
   */
  SAGAS_RESOLVE_DOUBT(Scope.JOURNAL, 11),

  /** A branch that returns after its step has succeeded beats a timer. Protects the timer's win. */
  STEPS_BEAT_TIMERS(Scope.JOURNAL, 11),

  /** The run may compensate after its deadline or journal limit. Protects a caught limit. */
  COMPENSATION_AT_LIMITS(Scope.RUN, 2),

  /** An {@code all} with too many items does not fill the journal. Protects its caught refusal. */
  STEPS_AFTER_REFUSED_ITEMS(Scope.JOURNAL, 9),

  // Continue-as-new.

  /** A saga compensates fully before the run continues. Protects skipped compensations. */
  CONTINUATIONS_COMPENSATE(Scope.EDITION, 3),

  /** Later messages are left to the next run. Protects those that the cleanup handled. */
  MESSAGES_FOLLOW_CONTINUATION(Scope.EDITION, 3),

  /** The run waits for its handlers, as after a return. Protects their cancellation. */
  CONTINUATIONS_AWAIT_HANDLERS(Scope.JOURNAL, 11),

  /** A scheduled run may read its due time only if the scheduler can see that call. */
  VISIBLE_DUE_TIME(Scope.JOURNAL, 11),

  /** The arguments are matched to the entry method's parameters. Protects the recorded input. */
  MATCHED_CONTINUE_ARGUMENTS(Scope.JOURNAL, 8),

  // Messages and handlers.

  /** Start messages are handled at the first step or wait. Protects those handled earlier. */
  EAGER_START_MESSAGES(Scope.EDITION, 2),

  /** The run waits for its handlers. Protects the cancellation of a handler at the run's end. */
  AWAITED_HANDLERS(Scope.EDITION, 2),

  /** A handler is not part of the cleanup around it. Protects its steps after a cancellation. */
  UNSHIELDED_HANDLERS(Scope.EDITION, 2),

  /** A signal handler's exception ends only the handler. Protects main code that received one. */
  ISOLATED_HANDLER_FAILURES(Scope.EDITION, 2),

  /** All shielded code defers a handler's exception. Protects a shield that one interrupted. */
  SHIELDS_DEFER_HANDLER_FAILURES(Scope.EDITION, 2),

  /** A handler's exception waits for compensations. Protects code that received it at once. */
  DEFERRED_HANDLER_FAILURES(Scope.JOURNAL, 6),

  /** {@code handlersFinished} records a check of the inbox. Protects the positions after it. */
  INBOX_CHECKS(Scope.JOURNAL, 6),

  /** The journal records where a handler returned. Protects the positions after a handler. */
  HANDLER_END_MARKS(Scope.JOURNAL, 6),

  /** Messages that arrive while the run ends are handled. Protects the position of its end. */
  END_OF_RUN_MESSAGES(Scope.JOURNAL, 6),

  /** A signal with an update's name is validated. Protects such a signal that was handled. */
  VALIDATED_SIGNALS(Scope.JOURNAL, 6),

  /** A class has the handlers of package-private superclasses. Protects their ignored messages. */
  BRIDGED_HANDLERS(Scope.JOURNAL, 8),

  /** Handlers start while cleanup awaits a condition. Protects cleanup that ran without them. */
  MESSAGES_FOR_WAITING_CLEANUP(Scope.EDITION, 3),

  /** Handlers start if cleanup could otherwise never end. Protects the same. */
  MESSAGES_FOR_STUCK_CLEANUP(Scope.JOURNAL, 9),

  /** Conditions are evaluated after an undecodable message. Protects the entries after one. */
  CONDITIONS_AFTER_IGNORED_MESSAGES(Scope.JOURNAL, 6),

  /** A marker or a rejection can follow out-of-turn entries. Protects a run blocked in mid-turn. */
  DECISIONS_AFTER_OUT_OF_TURN_ENTRIES(Scope.JOURNAL, 8),

  /** An undecodable message is told from its handler's error. Protects one stored unchecked. */
  MESSAGE_PAYLOAD_ERRORS(Scope.RUN, 2),

  // Values. Each row protects a stored value that the rule would write, read or refuse differently.

  /** Values are encoded by their declared type, including its type arguments. */
  DECLARED_TYPES(Scope.RUN, 2),

  /** Recorded results were decodable when they were written. */
  READABLE_RESULTS(Scope.RUN, 4),

  /** The run detects input properties that its code does not know. */
  UNKNOWN_INPUT_CHECKS(Scope.RUN, 4),

  /** Stored values are checked for schema changes and decoding loss. */
  SCHEMA_CHECKS(Scope.RUN, 5),

  /** Values may be as large as the payload store allows. */
  LARGE_VALUES(Scope.RUN, 5),

  /** Decoding restores everything that the JSON contains, or fails. */
  LOSSLESS_VALUES(Scope.JOURNAL, 6),

  /** A value that would lose state is rejected, and not only reported. */
  REJECTED_VALUE_LOSS(Scope.EDITION, 2),

  /** Exceptions in values have kept their classes in all entries, including copied ones. */
  EXCEPTION_VALUES(Scope.JOURNAL, 7),

  /** No value was refused by the checks of 0.6.0, which are stricter and use other words. */
  LENIENT_VALUE_CHECKS(Scope.JOURNAL, 7),

  /** A bulk operation of a replicated list is one checkpoint. */
  BULK_CHECKPOINTS(Scope.JOURNAL, 7),

  /** No fraction is truncated, sets have one order, and exceptions may be rebuilt in part. */
  EIGHTH_CODEC(Scope.JOURNAL, 8),

  /** A step's result type is not erased by a bridge method or a {@code Class} argument. */
  GENERIC_RESULTS(Scope.JOURNAL, 8),

  /** Untyped numbers keep their digits, and a number that does not fit its type is rejected. */
  EXACT_NUMBERS(Scope.EDITION, 3),

  /** Maps and sets keep their order, and an untyped optional keeps every decimal. */
  ORDERED_VALUES(Scope.JOURNAL, 11),

  /** The entry set of a replicated map is a view, and not a snapshot. */
  MAP_ENTRY_VIEWS(Scope.JOURNAL, 11),

  /** A replicated collection may record a change instead of its whole contents. */
  COLLECTION_CHANGES(Scope.JOURNAL, 11),

  // Exceptions. Each row protects the entries of code that inspected a replayed exception.

  /**
   * Exceptions that indicate bugs block the run. Protects code that caught one, and then waited.
   */
  BUGS_BLOCK(Scope.JOURNAL, 11),

  /** A rebuilt exception has its causes and stack frames. */
  REBUILT_CAUSES(Scope.RUN, 3),

  /** Rebuilding an exception also checks its causes and unreadable values. */
  STRICT_REBUILDS(Scope.RUN, 5),

  /** Rebuilding also restores the fields of classes that are closed to reflection. */
  REBUILT_CLOSED_FIELDS(Scope.EDITION, 2),

  /** Replay decrypts the reason why a completion's response was unreadable. */
  DECRYPTED_COMPLETION_ERRORS(Scope.JOURNAL, 8),

  // Agents. Each row protects a conversation in progress.

  /** A LangChain4j agent throws if its model repeats a tool whose outcome was not recorded. */
  REJECTED_TOOL_REPETITIONS(Scope.JOURNAL, 8),

  /** Side effects use their run's chat memory, and never the application's. */
  PRIVATE_CHAT_MEMORY(Scope.EDITION, 3),

  /** Workflow code cannot call a model that does not record its responses. */
  REJECTED_UNRECORDED_MODELS(Scope.JOURNAL, 11),

  // The applier. Each row protects log entries that one member applied before an upgrade, and
  // that another applies after it.

  /** A signal is refused if its target has ended by the time it is applied. */
  CONFIRMED_SENDS(Scope.EDITION, 2),

  /** A child's ID must be unused, unless a run before any number of restarts started that child. */
  EXCLUSIVE_CHILD_IDS(Scope.EDITION, 2),

  /** A run is warned if its successful end cancels a child that it has not awaited. */
  UNAWAITED_CHILD_WARNINGS(Scope.EDITION, 3),

  /** After two continuations, the run forgets the request IDs from before its ID was reused. */
  FORGOTTEN_ID_REUSE(Scope.EDITION, 3),

  /** A message with a known request ID is refused wherever it is seen to differ. */
  STRICT_REDELIVERIES(Scope.EDITION, 3),

  /** A restart adopts a child of this format if it has continued as new, and no other lineage's. */
  EXACT_CHILDREN(Scope.RUN, 9),

  /** A restart adopts a child of this format even if the runs in between are deleted. */
  CHILDREN_OF_DELETED_RESTARTS(Scope.RUN, 10),

  /** The run is only ever in the time-ordered expiry index, which may list its keys. */
  EXPIRY_MANIFEST(Scope.RUN, 5),

  /** The run records the format in which its journal was started. */
  JOURNAL_FORMAT(Scope.RUN, 7),
  ;

  /** The edition that every new run records. */
  public static final int CURRENT_EDITION = 3;

  /** The rules of later formats build on the current edition, so no older one has them. */
  private static final int LAST_FORMAT_WITH_EDITIONS = 10;

  /** The number in a run's record that decides whether it has a rule. */
  private enum Scope {
    /** The run's edition. Releases 0.6.0 to 0.10.0 let a workflow type choose it. */
    EDITION,

    /** The cluster's format when the run started. */
    RUN,

    /**
     * The format in which the journal started, which must be 6 or later. A restart copies entries
     * into a run of the current format, and they have to replay as they were written.
     */
    JOURNAL
  }

  private final Scope scope;
  private final int since;

  RecordedRule(Scope scope, int since) {
    this.scope = scope;
    this.since = since;
  }

  /** Whether a run with these numbers in its record has this rule. */
  public boolean appliesTo(int edition, int runFormat, int journalFormat) {
    return switch (scope) {
      case EDITION -> isIn(edition);
      case RUN -> isIn(runFormat);
      case JOURNAL ->
          isIn(journalFormat) && (since <= LAST_FORMAT_WITH_EDITIONS || edition == CURRENT_EDITION);
    };
  }

  /** Returns the first format or edition that has this rule. */
  public int since() {
    return since;
  }

  /** Whether a format or an edition, whichever decides this rule, has it. */
  public boolean isIn(int formatOrEdition) {
    return formatOrEdition >= since;
  }
}
