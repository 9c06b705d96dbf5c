package io.raftoral.workflow.base;

/**
 * The table of differences between editions, each with the first edition that has it. Other code
 * asks for a feature instead of comparing edition numbers.
 *
 * <p>Two editions matter to a run. Whatever replay can observe follows the <em>run's</em> edition,
 * which is fixed at its start: query it with the run's {@code has} method. Checks and default
 * options follow the edition of the <em>deployed code</em>, as written options do: query them with
 * {@link #isIn}.
 */
public enum EditionFeature {
  // Edition 2: features of a run.

  /** Cancelled code starts no unshielded step, and its continuation is cancelled too. */
  PERSISTENT_CANCELLATION(2),

  /** A cancellation interrupts a signal that waits for space in its target's inbox. */
  CANCELLABLE_SENDS(2),

  /** A signal is refused if its target has ended by the time it is applied. */
  CONFIRMED_SENDS(2),

  /** Start messages are handled before the run's first step. */
  EAGER_START_MESSAGES(2),

  /** Later messages may be handled before code resumes from the message that it awaited. */
  MESSAGES_BEFORE_RESUMING(2),

  /** The run waits for its handlers before it ends. */
  AWAITED_HANDLERS(2),

  /** A signal handler's exception does not interrupt the main code. */
  ISOLATED_HANDLER_FAILURES(2),

  /** A handler is not part of the cleanup during which its message arrives. */
  UNSHIELDED_HANDLERS(2),

  /** All shielded code defers a handler's exception, not only compensations. */
  SHIELDS_DEFER_HANDLER_FAILURES(2),

  /** A branch cancels its open children if another branch decides the join. */
  LOSERS_CANCEL_CHILDREN(2),

  /** A child's ID must be unused, unless a run before any number of restarts started that child. */
  EXCLUSIVE_CHILD_IDS(2),

  /** Calls of services' side effects are steps. */
  SERVICE_STEPS(2),

  /** The run blocks if a side effect produces state that its recorded outcome lacks. */
  UNRECORDED_STATE_BLOCKS(2),

  /** Rebuilding an exception also restores the fields of classes that are closed to reflection. */
  REBUILT_CLOSED_FIELDS(2),

  /** A replayed query of a finished run fails if the code no longer ends as recorded. */
  STRICT_FINISHED_QUERIES(2),

  /** Values and arguments that differ from the recorded ones are reported. */
  CHANGED_VALUE_REPORTS(2),

  /** A value that would lose state is rejected, and not only reported. */
  REJECTED_VALUE_LOSS(2),

  /** A restart without a position is refused if it might repeat a step. */
  CAUTIOUS_RESTARTS(2),

  /** A simulated test fails on a warning about a mistake in the workflow's code. */
  WARNINGS_FAIL_TESTS(2),

  // Edition 2: features of the deployed code.

  /** Branches and handlers always take turns, so the code declares no scheduler. */
  ALWAYS_COOPERATIVE(2),

  /** Calls of services' side effects are woven and checked. */
  WOVEN_SERVICE_CALLS(2),

  /** Registration rejects what javac rejects, including the findings in plain API code. */
  STRICT_REGISTRATION(2),

  /** Mistakes with cancellation, exceptions, handlers and side effects' writes are lint errors. */
  STATE_LINT_ERRORS(2),

  /** Public getters and setters do not hide a non-public entry method. */
  NON_PUBLIC_ENTRY_METHODS(2),

  // Edition 3: features of a run.

  /**
   * All attempts of an at-least-once step have one idempotency key. In a run of an older edition,
   * that starts with the first attempt that code of this edition has seen fail.
   */
  STABLE_IDEMPOTENCY_KEYS(3),

  /** Messages that arrive after {@code continueAsNew} was called are left to the next run. */
  MESSAGES_FOLLOW_CONTINUATION(3),

  /** A saga compensates fully if a handler, or one of its compensations, continues as new. */
  CONTINUATIONS_COMPENSATE(3),

  /** Handlers start while the cleanup of cancelled handlers or branches awaits a condition. */
  MESSAGES_FOR_WAITING_CLEANUP(3),

  /** Shielded code does not let a loser keep its saga, start further items or await a child. */
  LOSERS_STOP(3),

  /** A saga cancels its open children, and waits for them, before it compensates. */
  SAGAS_END_CHILDREN(3),

  /** The loser of a race waits for the children that it cancels. */
  RACES_END_CHILDREN(3),

  /** {@code receive} returns before later updates are handled, unless signals have handlers too. */
  RECEIVE_BEFORE_UPDATES(3),

  /** A due timer or child result does not wait for messages that arrive later. */
  EVENTS_BEFORE_LATER_MESSAGES(3),

  /** A cancelled {@code any} throws the cancellation, even if its first branch has failed. */
  CANCELLED_ANY(3),

  /** A run is warned if its successful end cancels a child that it has not awaited. */
  UNAWAITED_CHILD_WARNINGS(3),

  /** While the run is open, no step is retried in a descendant whose failure it has received. */
  FINAL_CHILD_FAILURES(3),

  /** After two continuations, the run forgets the request IDs from before its ID was reused. */
  FORGOTTEN_ID_REUSE(3),

  /** A message with a known request ID is refused wherever it is seen to differ. */
  STRICT_REDELIVERIES(3),

  /** Side effects use their run's chat memory, and never the application's. */
  PRIVATE_CHAT_MEMORY(3),

  /** Untyped numbers keep their digits, and a number that does not fit its type is rejected. */
  EXACT_NUMBERS(3),

  // Edition 3: features of the deployed code.

  /** Every side effect needs a timeout, a total timeout or a heartbeat timeout. */
  REQUIRED_TIME_LIMITS(3),

  /** Registration rejects a replicated list or map whose contents cannot be stored. */
  CHECKED_COLLECTIONS(3),

  /** A side effect that states nothing else is retried, and finishes after a cancellation. */
  SAFE_STEP_DEFAULTS(3),

  /** Lint findings that older editions only warn about are errors, wherever they are certain. */
  CERTAIN_FINDINGS_ARE_ERRORS(3),

  /** A step that may have taken effect unnoticed is reported even if nothing compensates it. */
  UNACCOUNTED_STEP_WARNINGS(3),

  /** Any exception of an at-most-once step is verified, unless it is known to be definite. */
  VERIFIED_FAILURES(3),

  /** Children without an explicit policy are cancelled when their parent ends, not terminated. */
  CANCEL_CHILDREN_ON_CLOSE(3),

  /** A node that registers the code and sets no bootstrap policy needs all initial members. */
  UNANIMOUS_BOOTSTRAP(3),
  ;

  /** The newest edition that this release supports. */
  public static final int NEWEST_EDITION = 3;

  /** The editions that code may declare, for error messages. */
  public static final String EDITIONS = "1, 2 or 3";

  private final int since;

  EditionFeature(int since) {
    this.since = since;
  }

  /** Whether {@code edition} has this feature. An undeclared edition, 0, has none. */
  public boolean isIn(int edition) {
    return edition >= since;
  }
}
