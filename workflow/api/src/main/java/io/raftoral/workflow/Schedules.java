package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.spi.Providers;
import java.io.Serializable;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Creates and manages schedules, which start runs on a recurring basis; see {@link
 * RaftoralClient#schedules}. Schedules are replicated: each due time starts one run, even if nodes
 * fail. The workflow ID is the schedule ID followed by {@code @} and the due time, such as {@code
 * report@2027-01-31T05:00:00Z}.
 *
 * <p>Every modifying method but {@code declare} returns once the change is committed, and can be
 * retried.
 */
public interface Schedules {
  /**
   * Creates a schedule. Does nothing if an identical schedule with this ID exists.
   *
   * @param id the schedule ID, at most 200 bytes of UTF-8
   * @throws RefusedException with code {@code ID_IN_USE} if a different schedule has this ID,
   *     {@code BAD_REQUEST} if the cron expression is invalid or never due, or {@code UNKNOWN_TYPE}
   *     if the workflow type is not registered
   */
  <I> void create(
      String id,
      ScheduleTiming timing,
      WorkflowType<I, ? extends @Nullable Object> type,
      I input,
      ScheduleOptions options);

  /** Creates a schedule from a workflow type name and JSON input. */
  void create(
      String id, ScheduleTiming timing, String type, String inputJson, ScheduleOptions options);

  /**
   * Creates a schedule or updates the existing one with this ID. An identical schedule is left
   * unchanged, so a service can call this at every startup, even after the schedule's end, and
   * change the timing in a later release.
   *
   * <p>An updated schedule keeps its paused state and its counters. A time that is already due, or
   * is waiting for the previous run, still starts a run, with the new input. Open runs are not
   * affected.
   *
   * @param id the schedule ID, at most 200 bytes of UTF-8
   * @throws RefusedException with code {@code BAD_REQUEST} if the cron expression is invalid or
   *     never due, or {@code UNKNOWN_TYPE} if the workflow type is not registered
   */
  <I> void put(
      String id,
      ScheduleTiming timing,
      WorkflowType<I, ? extends @Nullable Object> type,
      I input,
      ScheduleOptions options);

  /** Creates or updates a schedule from a workflow type name and JSON input. */
  void put(
      String id, ScheduleTiming timing, String type, String inputJson, ScheduleOptions options);

  /**
   * Creates or updates a schedule from a reference to an entry method with no parameters; see
   * {@link #put(String, ScheduleTiming, WorkflowType, Object, ScheduleOptions)}. The compiler
   * checks the types.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, R extends @Nullable Object> void put(
      String id, ScheduleTiming timing, Entry.None<W, R> entry, ScheduleOptions options) {
    putOf(id, timing, options, entry);
  }

  /** Creates or updates a schedule for an entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, R extends @Nullable Object> void put(
      String id,
      ScheduleTiming timing,
      Entry.One<W, A, R> entry,
      A input,
      ScheduleOptions options) {
    putOf(id, timing, options, entry, input);
  }

  /** Creates or updates a schedule for an entry method with two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      void put(
          String id,
          ScheduleTiming timing,
          Entry.Two<W, A, B, R> entry,
          A first,
          B second,
          ScheduleOptions options) {
    putOf(id, timing, options, entry, first, second);
  }

  /** Creates or updates a schedule for an entry method with three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      void put(
          String id,
          ScheduleTiming timing,
          Entry.Three<W, A, B, C, R> entry,
          A first,
          B second,
          C third,
          ScheduleOptions options) {
    putOf(id, timing, options, entry, first, second, third);
  }

  /** Creates or updates a schedule for a void entry method with no parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W> void put(
      String id, ScheduleTiming timing, Entry.NoneVoid<W> entry, ScheduleOptions options) {
    putOf(id, timing, options, entry);
  }

  /** Creates or updates a schedule for a void entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object> void put(
      String id,
      ScheduleTiming timing,
      Entry.OneVoid<W, A> entry,
      A input,
      ScheduleOptions options) {
    putOf(id, timing, options, entry, input);
  }

  /** Creates or updates a schedule for a void entry method with two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object> void put(
      String id,
      ScheduleTiming timing,
      Entry.TwoVoid<W, A, B> entry,
      A first,
      B second,
      ScheduleOptions options) {
    putOf(id, timing, options, entry, first, second);
  }

  /** Creates or updates a schedule for a void entry method with three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void put(
          String id,
          ScheduleTiming timing,
          Entry.ThreeVoid<W, A, B, C> entry,
          A first,
          B second,
          C third,
          ScheduleOptions options) {
    putOf(id, timing, options, entry, first, second, third);
  }

  /**
   * Declares a schedule at startup. Unlike {@code put}, this needs no quorum: after three seconds,
   * it returns and continues in the background, until it succeeds or the client is closed.
   *
   * <p>An unchanged declaration does not undo an operator's change. One that a newer declaration
   * has replaced, as in an old instance during a rollout, waits until all nodes have the same build
   * of the workflow. If that build has not changed, it also waits until the newer one is an hour
   * old.
   *
   * @throws RefusedException as {@code put} does. A refusal in the background is logged
   */
  <I> void declare(
      String id,
      ScheduleTiming timing,
      WorkflowType<I, ? extends @Nullable Object> type,
      I input,
      ScheduleOptions options);

  /** Declares a schedule for an entry method with no parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, R extends @Nullable Object> void declare(
      String id, ScheduleTiming timing, Entry.None<W, R> entry, ScheduleOptions options) {
    declareOf(id, timing, options, entry);
  }

  /** Declares a schedule for an entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, R extends @Nullable Object> void declare(
      String id,
      ScheduleTiming timing,
      Entry.One<W, A, R> entry,
      A input,
      ScheduleOptions options) {
    declareOf(id, timing, options, entry, input);
  }

  /** Declares a schedule for a void entry method with no parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W> void declare(
      String id, ScheduleTiming timing, Entry.NoneVoid<W> entry, ScheduleOptions options) {
    declareOf(id, timing, options, entry);
  }

  /** Declares a schedule for a void entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object> void declare(
      String id,
      ScheduleTiming timing,
      Entry.OneVoid<W, A> entry,
      A input,
      ScheduleOptions options) {
    declareOf(id, timing, options, entry, input);
  }

  private void declareOf(
      String id,
      ScheduleTiming timing,
      ScheduleOptions options,
      Serializable entry,
      @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = Providers.annotated().plain(entry, input);
    declare(id, timing, start.type(), start.input(), options);
  }

  private void putOf(
      String id,
      ScheduleTiming timing,
      ScheduleOptions options,
      Serializable entry,
      @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = Providers.annotated().plain(entry, input);
    put(id, timing, start.type(), start.input(), options);
  }

  /**
   * Returns a view that uses optimistic locking: a change is refused if the schedule has changed
   * since the given revision. This prevents lost updates. If two callers trigger the schedule at
   * the same revision, only one starts a run and the other is refused.
   *
   * <pre>{@code
   * ScheduleDescription seen = schedules.describe("report");
   * schedules.ifUnchanged(seen.revision()).put("report", ScheduleTiming.every(Duration.ofHours(2)), Report::run, seen.options());
   * }</pre>
   *
   * @param revision the revision from a description
   * @return a view that refuses conflicting changes with code {@code ID_IN_USE}
   */
  Schedules ifUnchanged(String revision);

  /**
   * Pauses a schedule. With {@link OverlapPolicy#WAIT}, its backlog starts no run until it is
   * resumed. With other policies, times that are already buffered still start.
   *
   * <p>A backlog keeps its oldest 1,000 times; the others need a backfill. Triggers and backfills
   * wait behind it.
   */
  void pause(String id);

  /**
   * Resumes a paused schedule. Times that were due during the pause are skipped; see {@link
   * #backfill}.
   */
  void resume(String id);

  /**
   * Starts a run for each due time in a range that does not have one yet. The runs are concurrent
   * if the schedule allows overlap, and sequential otherwise. It logs the times that the schedule's
   * queue has rejected, which {@link #warnings} reports too.
   *
   * <p>Only times between the schedule's start and end are due. A range that begins in the future
   * starts its runs early. Without {@code WAIT}, times that the queue rejects are skipped. A {@code
   * CANCEL_OTHER} schedule that becomes due skips those that still wait, so pause it first.
   *
   * @param from the start of the range, inclusive
   * @param to the end of the range, exclusive. A range that begins in the past ends now at the
   *     latest
   * @throws RefusedException with code {@code BAD_REQUEST} if the range contains no due times or
   *     more than 1000, or if it has a {@link #backfillWarning}
   * @throws LimitExceededException if more than 1000 times would wait for the previous run
   */
  default void backfill(String id, Instant from, Instant to) {
    backfill(id, from, to, false);
  }

  /**
   * Like {@link #backfill(String, Instant, Instant)}.
   *
   * @param confirmed whether the range may include due times whose runs have expired. Their work is
   *     repeated, with new idempotency keys
   */
  void backfill(String id, Instant from, Instant to, boolean confirmed);

  /**
   * Returns a warning if a backfill from this time includes due times whose runs may have expired,
   * according to the current retention settings.
   */
  Optional<String> backfillWarning(String id, Instant from);

  /** Starts a run now, in addition to the scheduled runs. */
  void trigger(String id);

  /** Deletes a schedule. Its open runs continue, but runs waiting to be started are discarded. */
  void delete(String id);

  /**
   * Returns a schedule's definition and current state.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the schedule does not exist
   */
  ScheduleDescription describe(String id);

  /** Lists all schedules, ordered by id. */
  List<ScheduleDescription> list();

  /**
   * Returns the current warnings by schedule ID, each with its remedy. A schedule warns if it has
   * missed due times beyond its catch-up window, if it has dropped a backfilled, triggered or
   * buffered time, or if its previous run or its queue has held it up for an hour. Schedules
   * without warnings are omitted.
   *
   * <p>It also warns if 1,000 times wait. A warning about a delay ends with that delay. One about
   * lost times ends when they are backfilled, or when a run starts at least a day later.
   */
  Map<String, List<String>> warnings();
}
