package io.raftoral.workflow;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Repairs, restarts and deletes runs, and pauses workflow types. This part of {@link
 * RaftoralClient} is for operators and their tools.
 */
public interface RunOperator {

  /**
   * Retries a failed side effect or task now, with the same operation key. In an open run, this
   * ends the step's backoff, or its {@linkplain Effect#thenWait wait for an operator}. A run that
   * the step has ended is restarted just before it.
   *
   * <p>A retry that may take effect twice needs a {@linkplain #retryStep(String, String, String,
   * boolean) confirmation}: a request of the step has had no answer for a day, so its service may
   * have forgotten the key, or the step is at-most-once and in doubt.
   *
   * <p>For a finished run, the call is refused in the following cases, because reusing the key
   * would be unsafe. Check the history and restart the run instead.
   *
   * <ul>
   *   <li>Another step ran after the failure, such as a refund. The old key would return the old
   *       receipt without charging.
   *   <li>Every attempt failed with an exception listed in {@code notOn} or {@code notExecutedOn}.
   *       The service may have stored that rejection under the key.
   *   <li>The step is {@code AT_MOST_ONCE}.
   *   <li>The retry would repeat a successful or interrupted step of another branch.
   *   <li>An ancestor has received the failure, and is still open. The message says how to finish
   *       the work.
   *   <li>The run's parent or another ancestor has continued since it received the failure, even if
   *       it only waits or has returned. Recover that ancestor instead. As an exception, a batch
   *       with several children of this type may await the others or return; you can then
   *       {@linkplain #retryStep(String, String, String, boolean) confirm} the retry.
   *   <li>One of the run's children has been cancelled or terminated.
   *   <li>The run was terminated or cancelled. As an exception, you can retry a cancelled run's
   *       last compensation if it failed.
   * </ul>
   *
   * @param step the name of the side effect; empty for all that wait, or have ended the run
   * @throws RefusedException with code {@code BAD_REQUEST} if there is no such step, or if a failed
   *     run cannot safely keep the key
   */
  default void retryStep(String id, String step) {
    retryStep(id, step, UUID.randomUUID().toString());
  }

  /** Retries a step, deduplicating by request ID; see {@link #retryStep(String, String)}. */
  default void retryStep(String id, String step, String requestId) {
    retryStep(id, step, requestId, false);
  }

  /**
   * Like {@link #retryStep(String, String, String)}.
   *
   * @param confirmed whether to retry although the step may take effect twice. For the child of a
   *     batch that has returned, it does if the batch, or its caller, repeats the failed items
   */
  void retryStep(String id, String step, String requestId, boolean confirmed);

  /**
   * Gives up on a side effect or task that is in a backoff, {@linkplain Effect#thenWait waits for
   * an operator} or is held by a pause. The workflow code receives its last failure, or an {@link
   * IllegalStateException} if it has had no attempt, and a saga compensates.
   *
   * <p>For a {@linkplain FailingStepGroup#isBug bug}, this lets its exception through once. In a
   * signal handler, that drops the rest of the one signal's handling, and the run continues.
   *
   * @param step the name of the side effect or bug
   * @throws RefusedException with code {@code RUN_ENDED}, or {@code BAD_REQUEST} if the step is not
   *     waiting
   */
  default void failStep(String id, String step) {
    failStep(id, step, UUID.randomUUID().toString());
  }

  /** Fails a step, deduplicating by request ID; see {@link #failStep(String, String)}. */
  void failStep(String id, String step, String requestId);

  /**
   * Gives a side effect or task its result without running it, for example because someone has done
   * its work by hand. The step must be in a backoff, {@linkplain Effect#thenWait wait for an
   * operator} or be held by a pause. Once this method returns, the call's body never runs again, so
   * a {@code transactions.once} in it writes no rows. A saga compensates the step like any other.
   *
   * @param step the name of the side effect
   * @param result a value with all properties of the step's result type; null exactly if the step
   *     returns nothing
   * @return a warning if an earlier attempt may have taken effect too; otherwise empty
   * @throws RefusedException with code {@code RUN_ENDED}, or {@code BAD_REQUEST} if the result does
   *     not fit, an attempt is in flight, several calls of this name wait, or the run is blocked
   */
  default String completeStep(String id, String step, @Nullable Object result) {
    return completeStep(id, step, "", result, UUID.randomUUID().toString());
  }

  /**
   * Completes one call of a step, deduplicating by request ID; see {@link #completeStep(String,
   * String, Object)}.
   *
   * @param at the call's latest attempt: its {@linkplain HistoryEntry#branch branch} followed by
   *     its position, such as {@code 1.0.4}. The request is refused if another attempt has started
   *     since. Empty for the only waiting call of this name
   */
  String completeStep(String id, String step, String at, @Nullable Object result, String requestId);

  /**
   * Like {@link #completeStep(String, String, String, Object, String)}, with the result as JSON.
   */
  String completeStepJson(String id, String step, String at, String resultJson, String requestId);

  /**
   * Restarts a workflow from a journal position, as a new run with the same ID. This is an operator
   * action, which ends the old run if it is still open. Operations recorded up to the position are
   * kept and not executed again. Signals received after it are redelivered. The new run keeps the
   * original headers and queue, and gets its full timeout again.
   *
   * <p>A blocked run needs a position before the blocking operation. If kept operations predate a
   * {@code changed} marker, the code must still have its old branch. A run that has reused the ID
   * of a finished child is never taken for that child.
   *
   * @param position the last position of the main branch to keep, as shown by {@link
   *     RunInspector#history}; 0 restarts from the beginning
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW}, or {@code BAD_REQUEST} if the
   *     position does not exist or, with {@link Scheduling#THREADS}, parallel branches are active
   *     at that position
   */
  void restart(String id, long position);

  /**
   * Restarts a workflow from a journal position, deduplicating by request ID; see {@link
   * #restart(String, long)}.
   */
  void restart(String id, long position, String requestId);

  /**
   * Restarts a workflow from a journal position, choosing whether later signals are redelivered or
   * dropped. Calls are deduplicated by request ID. See {@link #restart(String, long)}.
   */
  void restart(String id, long position, LaterSignals later, String requestId);

  /**
   * Returns the position from which to {@linkplain #restart(String, long) restart} a run in order
   * to retry its last unhandled failure. This is the position before that side effect's first
   * attempt, or before its saga if earlier steps were compensated. Without such a failure, the
   * position keeps the whole journal.
   *
   * <p>The journal does not show what a compensation undid. It is assumed to undo the step of its
   * {@code saga.step}, or the first step after its {@code compensateWith}.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the caller has to choose a position;
   *     see {@link #restartPlan}
   */
  default long restartPoint(String id) {
    return restartPlan(id, 0).positionOrThrow();
  }

  /**
   * Returns a run's {@linkplain #restartPoint(String) restart point}, whether it is clearly safe,
   * and which steps were undone. Reads the whole journal.
   *
   * @param run the run number, or 0 for the latest run
   */
  RestartPlan restartPlan(String id, long run);

  /**
   * Deletes the latest run of a workflow ID with its history, so that the ID can be started again.
   * Earlier runs of the ID are kept. A client {@linkplain RaftoralClient#forRun for one run}
   * deletes that run.
   *
   * <p>The client's own retries never delete a second run. To repeat the call yourself while the ID
   * may be reused, use {@link #delete(String, long)}.
   *
   * @return false if the ID had no run
   * @throws RefusedException as {@link #delete(String, long)} does
   */
  boolean delete(String id);

  /**
   * Deletes one finished run with its history. Safe to repeat: run numbers are never reused. Waits
   * until every attached {@linkplain NodeBuilder#exporter exporter} has the run, and does not
   * delete their copies.
   *
   * @param run its number, {@link RunSummary#run}
   * @return false if the ID had no such run, for example because an earlier call deleted it
   * @throws RefusedException with code {@code BAD_REQUEST} if the run is open, if its parent is
   *     open, or if the latest run of the ID was restarted from it or took over its children
   */
  boolean delete(String id, long run);

  /**
   * Deletes all runs of a workflow ID, and removes their large values from the {@link PayloadStore}
   * without waiting for its backup window. This includes the values of runs that have expired.
   * Backups then lack those values. Exported copies are not deleted. Safe to repeat; do not start
   * the ID until it has returned. For objects that it cannot find after an upgrade, see {@code
   * UPGRADING.md}.
   *
   * @throws RefusedException as {@link #delete(String, long)} does, or if another workflow, such as
   *     the parent, still refers to one of the values
   */
  void erase(String id);

  /**
   * Replays a run's blocked replicas from the journal, on every node. Operators call this after
   * fixing the cause. A replica that diverges again is blocked again. This also releases a
   * quarantined run on every node that is up.
   *
   * @return the state of the replicas afterwards
   */
  List<RunReplica> retry(String id);

  /** Replays a run's blocked replica on one node; see {@link #retry(String)}. */
  List<RunReplica> retry(String id, String node);

  /**
   * Stops executing a run's code on the nodes where it is blocked, until they become its owner.
   * This is an operator action. The nodes still store the run's journal.
   *
   * @return the state of the replicas afterwards
   */
  List<RunReplica> skip(String id);

  /** Stops executing a blocked run's code on one node; see {@link #skip(String)}. */
  List<RunReplica> skip(String id, String node);

  /**
   * Pauses all versions of a workflow type: none of its side effects, tasks or compensations starts
   * until it is {@linkplain #resumeType(String) resumed}. Attempts in flight finish. Starts and
   * messages are still accepted, and timers continue. Paused time does not count towards run
   * timeouts.
   *
   * <p>Returns once the pause is committed. A node that has yet to apply it can still start the
   * steps that were already due. Does nothing if the type is paused.
   *
   * @throws RefusedException with code {@code UNKNOWN_TYPE} if no node has the type
   */
  void pauseType(String type);

  /** Resumes a {@linkplain #pauseType paused} workflow type, and starts all its held steps. */
  default void resumeType(String type) {
    resumeType(type, 0, Duration.ofSeconds(1));
  }

  /**
   * Resumes a {@linkplain #pauseType paused} workflow type, and starts its held steps at a limited
   * rate, oldest first. Steps that become due later are not limited. Call it again to change the
   * rate.
   *
   * @param rate how many held steps may start per {@code period}; 0 for unlimited
   * @param period from one millisecond to one day
   */
  void resumeType(String type, int rate, Duration period);

  /** Returns the workflow types that are paused or still have held steps, ordered by name. */
  List<PausedType> pausedTypes();
}
