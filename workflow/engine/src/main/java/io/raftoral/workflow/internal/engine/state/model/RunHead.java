package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.proto.v1.WorkflowProto.StepState;
import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The mutable part of a run's record: its status and journal position.
 *
 * @param endedMs the group's clock when the run ended; 0 while it is open
 * @param checkpoints the number of recorded positions in all branches
 * @param main the head of the main branch; other branches have separate records
 * @param revision the number of changes applied to the run
 * @param wakeMs when to wake the run if it is sleeping, otherwise {@link #AWAKE}
 * @param requests its signal counts and cancellation state
 * @param activities what the branches of a sleeping run are waiting for, truncated if there are
 *     many; empty in format 1
 * @param release the release of the service whose code ended the run; empty while it is open, if no
 *     code ended it, and before format 3
 * @param parkedWaiters the numbers of the queue positions that its side effects have kept since it
 *     went to sleep
 * @param needsLookup whether the run has extra records, such as signals, so that deleting it
 *     requires a scan of its keys; false before format 5
 */
public record RunHead(
    RunStatus status,
    long endedMs,
    long checkpoints,
    BranchHead main,
    long revision,
    long wakeMs,
    Requests requests,
    List<RunActivity> activities,
    String release,
    List<Long> parkedWaiters,
    boolean needsLookup) {
  /** The {@code wakeMs} of a run that is not sleeping. */
  public static final long AWAKE = -1;

  /** The {@code wakeMs} of a sleeping run that is not waiting for a time. */
  public static final long NEVER = Long.MAX_VALUE;

  /** The head of a newly started run. */
  public static final RunHead NEW =
      new RunHead(
          RunStatus.RUNNING,
          0,
          0,
          BranchHead.EMPTY,
          0,
          AWAKE,
          Requests.NONE,
          List.of(),
          "",
          List.of(),
          false);

  /**
   * The state of the external requests to a run: signals, cancellation and timeout.
   *
   * @param signals the number of signals sent, which is also the sequence number of the last one
   * @param pending the number of signals that the run has not received yet
   * @param cancelReason the reason for cancellation; null if none was requested
   * @param cancelObserved whether the main branch has observed the cancellation
   * @param timedOut whether the run has passed its deadline and was given extra time to compensate
   * @param childrenCancelledMs when the cancellation first reached a child or was deferred, on the
   *     group's clock; 0 if it has not
   * @param cancelledMs when cancellation was first requested; 0 if it was not, or before format 6
   * @param steps the operators' decisions about its failed steps
   */
  public record Requests(
      long signals,
      long pending,
      @Nullable String cancelReason,
      boolean cancelObserved,
      boolean timedOut,
      long childrenCancelledMs,
      long cancelledMs,
      StepState steps) {
    public static final Requests NONE =
        new Requests(0, 0, null, false, false, 0, 0, StepState.getDefaultInstance());

    public Requests withSignalAdded() {
      return withSignalsAdded(1);
    }

    public Requests withSignalsAdded(long count) {
      return new Requests(
          signals + count,
          pending + count,
          cancelReason,
          cancelObserved,
          timedOut,
          childrenCancelledMs,
          cancelledMs,
          steps);
    }

    public Requests withSignalReceived() {
      return new Requests(
          signals,
          pending - 1,
          cancelReason,
          cancelObserved,
          timedOut,
          childrenCancelledMs,
          cancelledMs,
          steps);
    }

    public Requests withCancelRequested(String reason, long atMs) {
      return cancelReason != null
          ? this
          : new Requests(
              signals, pending, reason, cancelObserved, timedOut, childrenCancelledMs, atMs, steps);
    }

    /** Copies another run's cancellation, except a timeout that has reached no code or child. */
    public Requests withCancellationOf(Requests source, boolean codeSawTimeout) {
      boolean isTimeout =
          source.timedOut && Outcome.Ended.TIMEOUT_REASON.equals(source.cancelReason);
      return isTimeout && !codeSawTimeout && source.childrenCancelledMs == 0
          ? this
          : new Requests(
              signals,
              pending,
              source.cancelReason,
              source.cancelObserved,
              isTimeout,
              source.childrenCancelledMs,
              source.cancelledMs,
              steps);
    }

    /** When the limited time to compensate starts. After an outage, that is past the deadline. */
    public long compensationStartMs(long deadlineMs) {
      return Math.max(deadlineMs, cancelledMs);
    }

    public Requests withCancelObserved() {
      return new Requests(
          signals, pending, cancelReason, true, timedOut, childrenCancelledMs, cancelledMs, steps);
    }

    public Requests withSteps(StepState changed) {
      return new Requests(
          signals,
          pending,
          cancelReason,
          cancelObserved,
          timedOut,
          childrenCancelledMs,
          cancelledMs,
          changed);
    }

    public Requests withTimedOut() {
      return new Requests(
          signals,
          pending,
          cancelReason,
          cancelObserved,
          true,
          childrenCancelledMs,
          cancelledMs,
          steps);
    }

    public Requests withChildrenCancelled(long atMs) {
      return new Requests(
          signals, pending, cancelReason, cancelObserved, timedOut, atMs, cancelledMs, steps);
    }

    /**
     * Returns the reason of a cancellation that the workflow code has not observed yet, or null.
     */
    public @Nullable String unobservedCancelReason() {
      return cancelObserved ? null : cancelReason;
    }
  }

  /** Returns a head that makes a replay stop after this position of the main branch. */
  public static RunHead openAt(long position) {
    BranchHead main = new BranchHead(position + 1, null, null, BranchHead.NO_TIMER);
    return new RunHead(
        RunStatus.RUNNING,
        0,
        position,
        main,
        0,
        AWAKE,
        Requests.NONE,
        List.of(),
        "",
        List.of(),
        false);
  }

  /** Whether the run is sleeping, so that no node has threads for it. */
  public boolean isAsleep() {
    return wakeMs != AWAKE;
  }

  /**
   * The journal position of one branch of an open run.
   *
   * @param next the next empty position, starting at 1
   * @param lastAuthor the author of the last outcome; null if there is none
   * @param intent the holder of the intent for the next position; null if there is none
   * @param timerDeadlineMs the deadline of the timer that the last outcome set; negative if it set
   *     none
   */
  public record BranchHead(
      long next, @Nullable Author lastAuthor, @Nullable Author intent, long timerDeadlineMs) {
    public static final long NO_TIMER = -1;

    /** The head of a branch without outcomes. */
    public static final BranchHead EMPTY = new BranchHead(1, null, null, NO_TIMER);

    /** Returns a copy with the intent if {@code position} is the next one, otherwise this head. */
    public BranchHead withIntent(Author author, long position) {
      return position == next ? new BranchHead(next, lastAuthor, author, timerDeadlineMs) : this;
    }
  }
}
