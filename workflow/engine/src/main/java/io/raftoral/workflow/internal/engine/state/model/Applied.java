package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.Schedule;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * An event that reports the result of applying a command, for the local node to act on. The state
 * is the same on every replica, but the reaction is not: only one replica has the thread that
 * proposed the command.
 */
public sealed interface Applied {

  /**
   * A start created a run or found an existing one.
   *
   * @param queued whether the new run waits in a queue or for its inbox; it then needs no threads
   *     until it is woken
   * @param respondsTo the {@link CommandHash} of the start to which this is the response, if any
   */
  record Started(RunInfo info, boolean created, long term, boolean queued, long respondsTo)
      implements Applied {
    public Started(RunInfo info, boolean created, long term, boolean queued) {
      this(info, created, term, queued, CommandHash.NONE);
    }

    public Started(RunInfo info, boolean created, long term) {
      this(info, created, term, false);
    }
  }

  /** Outcomes were appended to a journal. {@code head} is the branch's head after them. */
  record Advanced(
      RunInfo info, BranchPath branch, Author author, List<JournalEntry> entries, BranchHead head)
      implements Applied {}

  /** An intent was accepted, so its author may run an at-most-once effect. */
  record IntentHeld(RunInfo info, BranchPath branch, Author author, long position)
      implements Applied {}

  /**
   * A checkpoint or intent was rejected and changed nothing. {@code position} is its first
   * position.
   */
  record Rejected(long run, BranchPath branch, Author author, long position, RejectionReason reason)
      implements Applied {}

  /** A run got a warning. {@code isFirst} is false if that only increased a count. */
  record Warned(RunInfo info, RunWarning warning, boolean isFirst, long atMs) implements Applied {}

  /**
   * One of a run's failing steps has changed, or has stopped failing.
   *
   * @param failed the attempt that has just failed; null for any other change
   * @param changesSearch whether the run's search attributes may have changed
   * @param beginsWait whether the step now waits for an operator, unless a restart has only copied
   *     that attempt
   */
  record FailingStepChanged(
      RunInfo info, Outcome.@Nullable EffectDone failed, boolean changesSearch, boolean beginsWait)
      implements Applied {}

  /** An in-flight side effect reported progress. */
  record ProgressReported(long run, BranchPath branch, long atMs) implements Applied {}

  /** The record of a running task was created or changed. */
  record ExecutionRecorded(ExecutionRecord record) implements Applied {}

  /**
   * The record of a task was deleted.
   *
   * @param outcomeEpoch the epoch in which the attempt's outcome was written; {@link Epoch#NONE} if
   *     something else deleted the record
   */
  record ExecutionDeleted(String id, Epoch outcomeEpoch) implements Applied {}

  /** A child of an open run ended. */
  record ChildEnded(RunInfo parent, String child) implements Applied {}

  /**
   * An open run was sent a signal or a cancellation request.
   *
   * @param message the name of the new signal or update, if that is the only change; otherwise
   *     empty
   */
  record RequestsChanged(RunInfo info, RunHead.Requests requests, String message)
      implements Applied {
    public RequestsChanged(RunInfo info, RunHead.Requests requests) {
      this(info, requests, "");
    }
  }

  /**
   * A client request was applied or rejected.
   *
   * @param respondsTo the {@link CommandHash} of the command to which this is the response
   */
  record RequestHandled(
      String workflowId,
      String requestId,
      RequestStatus status,
      @Nullable RunInfo deduplicationKeyHolder,
      long respondsTo)
      implements Applied {
    /** Creates the event for a request that is not a duplicate in a queue. */
    public RequestHandled(String workflowId, String requestId, RequestStatus status) {
      this(workflowId, requestId, status, null, CommandHash.NONE);
    }

    public boolean isRefusal() {
      return status != RequestStatus.ACCEPTED && status != RequestStatus.KNOWN;
    }
  }

  /** The owner table changed. */
  record OwnersChanged(OwnerTable owners) implements Applied {}

  /** These finished runs will probably be removed next. */
  record Expiring(List<Command.RunRef> runs) implements Applied {}

  /** The runs with these numbers were removed. */
  record Removed(List<Long> runs) implements Applied {}

  /** An individually held workflow ID was resumed. */
  record Resumed(String workflowId) implements Applied {}

  /** A node announced the workflow types that it can execute. */
  record Announced(Command.NodeTypes node) implements Applied {}

  /** The group's {@link Format} was raised. */
  record FormatRaised(int format) implements Applied {}

  /**
   * A schedule was created, changed or deleted.
   *
   * @param schedule its new state without the input; null if it was deleted
   * @param missingQueue the name of its queue if that does not exist, otherwise empty
   * @param skipped the number of due times that the change skipped
   */
  record ScheduleChanged(String id, @Nullable Schedule schedule, String missingQueue, long skipped)
      implements Applied {}

  /**
   * A queue may be able to dispatch at {@code dueMs} without any other event; {@code
   * Long.MAX_VALUE} means never.
   */
  record QueueDue(String queue, long dueMs) implements Applied {}

  /**
   * The heartbeat state of a process that holds or has requested permits.
   *
   * @param lastHeartbeatMs the time of its last heartbeat
   * @param timeoutMs its heartbeat timeout; infinite if it has no permits left
   * @param unconfirmedExpiryMs when the permits that it may not use yet are revoked, unless a
   *     heartbeat arrives first; never if it has none
   */
  record HolderHeartbeat(
      Holder holder, long lastHeartbeatMs, long timeoutMs, long unconfirmedExpiryMs)
      implements Applied {
    /** How long a process retains a permit that it may not use until its next heartbeat. */
    public static final long UNCONFIRMED_TIMEOUT_MS = 2_000;

    public static HolderHeartbeat of(
        Holder holder, long seenMs, long keptMs, long unconfirmedSinceMs) {
      return new HolderHeartbeat(
          holder,
          seenMs,
          keptMs,
          unconfirmedSinceMs == RunHead.NEVER
              ? RunHead.NEVER
              : unconfirmedSinceMs + UNCONFIRMED_TIMEOUT_MS);
    }

    /** Returns when the process next loses permits, unless a heartbeat arrives first. */
    public long expiryMs() {
      return unconfirmedExpiryMs != RunHead.NEVER || timeoutMs == RunHead.NEVER
          ? unconfirmedExpiryMs
          : lastHeartbeatMs + timeoutMs;
    }

    /**
     * Returns the expiry time under a leader that was elected at {@code leaderSinceMs}. No
     * heartbeat could be committed without a leader, so every process gets additional time.
     */
    public long expiryMs(long leaderSinceMs) {
      return Math.max(
          expiryMs(),
          leaderSinceMs
              + (unconfirmedExpiryMs == RunHead.NEVER ? timeoutMs / 2 : UNCONFIRMED_TIMEOUT_MS));
    }
  }

  /**
   * A side effect's permit request was granted or rejected.
   *
   * @param reuse whether the process may reuse the permit for other effects
   * @param requiredHeartbeatMs the permit may be used once the process has a heartbeat at or after
   *     this time
   */
  record PermitDecision(
      Holder holder, long number, boolean granted, PermitReuse reuse, long requiredHeartbeatMs)
      implements Applied {
    public static PermitDecision refused(Holder holder, long number) {
      return new PermitDecision(holder, number, false, PermitReuse.NONE, 0);
    }
  }

  /** The reuse policy for a queue's cached permits changed. */
  record PermitReuseChanged(String queue, PermitReuse reuse) implements Applied {}

  /**
   * A workflow type was paused or resumed.
   *
   * @param sinceMs when it was paused
   * @param untilMs when it was resumed; {@link RunHead#NEVER} while it is paused
   */
  record TypePaused(String type, long sinceMs, long untilMs, PausedTime pausedTime)
      implements Applied {}

  /** An operator has accepted a change of a workflow type's code. */
  record ChangeAccepted(String type) implements Applied {}

  /**
   * A process lost permits and queue positions because its heartbeat timed out.
   *
   * @param numbers the affected requests; empty if the group has no record of any permit of the
   *     process
   */
  record PermitsRevoked(Holder holder, List<Long> numbers) implements Applied {}

  /**
   * A run that was just put to sleep keeps the queue positions of these permit requests, which no
   * longer belong to the process.
   */
  record WaitersParked(long run, Holder holder, List<Long> numbers) implements Applied {}

  /** A run responded to an update. */
  record UpdateAnswered(RunInfo info, String requestId, Result answer) implements Applied {}

  /** The result of applying a client request. */
  enum RequestStatus {
    ACCEPTED,
    /** The request is a retry of one that was already applied. */
    KNOWN,
    /** The request ID was already used for a different request. */
    REUSED,
    /** No run has this workflow ID. */
    NO_RUN,
    /** The run ended or was sent a signal after the command was prepared. */
    MOVED_ON,
    NO_SCHEDULE,
    /** A different schedule has this ID. */
    SCHEDULE_TAKEN,
    /** The schedule was changed or deleted, or started a run, after the caller read it. */
    SCHEDULE_CHANGED,
    TOO_MANY_SCHEDULES,
    /** A backfill or trigger does not fit in the schedule's buffer. */
    SCHEDULE_FULL,
    /** A restart or a new start has replaced the target run. */
    REPLACED,
    /** The run has ended. */
    ENDED,
    /** The run cannot be deleted, because it has not finished. */
    STILL_OPEN,
    /** The run cannot be deleted, because its parent is open. */
    AWAITED,
    /**
     * The run cannot be deleted, because the latest run of its ID has inherited its children, which
     * are stored under this run's number.
     */
    HOLDS_CHILDREN,
    /** An attached exporter has yet to export the run. */
    NOT_EXPORTED,
    NO_EXPORTER,
    /** The run that an exporter should skip is open or does not exist. */
    NO_FINISHED_RUN,
    TOO_MANY_SKIPPED,
    /** A workflow that should stay held is not held. */
    NOT_HELD,
    /** Single workflows cannot be resumed while all are held. */
    ALL_HELD,
    /** The request has to wait for deferred work of an earlier command. */
    BUSY,
    /** The run's inbox is full. */
    FULL,
    NO_QUEUE,
    /** The queue named by a start or a schedule does not exist. */
    QUEUE_GONE,
    /** The queue was created, changed or deleted after the caller read it. */
    QUEUE_CHANGED,
    TOO_MANY_QUEUES,
    /** The queue has reached its limit of waiting runs. */
    QUEUE_FULL,
    /** The queue is draining and accepts no new runs. */
    QUEUE_DRAINS,
    /** The queue cannot be deleted, because runs are waiting in it. */
    QUEUE_HOLDS_RUNS,
    /** Another waiting run has the same deduplication key. */
    DUPLICATE
  }

  /**
   * A run ended. If a checkpoint ended it, this event follows that {@link Advanced}.
   *
   * @param term the term of the entry that ended the run
   * @param durationMs how long the run was open, on the group's clock
   * @param release the release of the service whose code ended the run; empty if no code did, or if
   *     it is unknown
   */
  record Ended(
      RunInfo info, RunStatus status, Result result, long term, long durationMs, String release)
      implements Applied {}

  /**
   * A run went to sleep: it needs no threads until {@code wakeMs} or until a command changes it.
   */
  record FellAsleep(RunInfo info, long wakeMs) implements Applied {}

  /**
   * A sleeping run was woken and needs threads again. Precedes the event that woke it.
   *
   * @param created whether a restart has just created the run, with part of its journal present
   * @param hasUnrecordedAttempt whether a waiting step may have begun under an earlier owner
   */
  record Woken(RunInfo info, RunHead head, boolean created, boolean hasUnrecordedAttempt)
      implements Applied {}

  /** Why a checkpoint or intent was rejected. */
  enum RejectionReason {
    /**
     * The command was computed in a term other than its entry's, or by a process that no longer
     * owns the run.
     */
    FENCE,
    /** The command does not continue the journal. */
    CHAIN,
    /** Another incarnation holds the intent. */
    INTENT_HELD,
    /** The run has ended, does not exist, or is still waiting in a queue. */
    NOT_OPEN,
    /** An outcome receives a signal that is not in the inbox. */
    NO_SIGNAL,
    /** A message arrived while the run was deciding to end. Earlier outcomes may be accepted. */
    MESSAGE_PENDING,
    /** The command has no outcomes, or has a final outcome in the wrong position or branch. */
    MALFORMED
  }
}
