package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.Outcome.Author;
import io.raftoral.workflow.engine.state.Outcome.JournalEntry;
import io.raftoral.workflow.engine.state.RunHead.BranchHead;
import io.raftoral.workflow.wire.Format;
import io.raftoral.workflow.wire.Holder;
import io.raftoral.workflow.wire.Result;
import java.util.List;

/**
 * What applying a command did, for this node to act on. The state is the same on every replica; what follows from it
 * is not, since one replica has the thread that proposed the command.
 */
public sealed interface Applied {

  /**
   * A start was applied: it made a run, or found one.
   *
   * @param waits whether one that it made waits in a queue: it needs threads when it is woken
   */
  record Started(RunInfo info, boolean created, long term, boolean waits) implements Applied {
    Started(RunInfo info, boolean created, long term) {
      this(info, created, term, false);
    }
  }

  /** Outcomes were accepted. {@code head} is where the branch stands after them. */
  record Advanced(RunInfo info, BranchPath branch, Author author, List<JournalEntry> entries, BranchHead head)
      implements Applied {}

  /** An intent was accepted. */
  record IntentHeld(RunInfo info, BranchPath branch, Author author, long position) implements Applied {}

  /** A checkpoint or intent changed nothing. {@code position} is the first that it spoke of. */
  record Rejected(long run, BranchPath branch, Author author, long position, Reason reason) implements Applied {}

  /** An effect in flight has reported progress. */
  record Reported(long run, BranchPath branch, long atMs) implements Applied {}

  /** A child of an open run has ended. */
  record ChildOver(RunInfo parent, String child) implements Applied {}

  /** Something else of an open run has changed: a signal came, or a request to end it. */
  record Changed(RunInfo info, RunHead.Asks asks) implements Applied {}

  /** A client's request for a run or a schedule was applied, or could not be. */
  record Requested(String workflowId, String requestId, Reception reception) implements Applied {}

  /** Other processes act for some workflows from now on. */
  record Owned(OwnerTable owners) implements Applied {}

  /** These runs are over, and will probably be removed next. */
  record Expiring(List<Command.Ref> runs) implements Applied {}

  /** These runs were removed, by their numbers. */
  record Removed(List<Long> runs) implements Applied {}

  /** A node has said what it can run. */
  record Announced(Command.NodeTypes node) implements Applied {}

  /** The group has this {@link Format} from now on. */
  record Raised(int format) implements Applied {}

  /**
   * A schedule has changed.
   *
   * @param zone of its times; empty if they are of none
   * @param failing whether its last runs have failed
   * @param missingQueue the name of its queue if that does not exist, otherwise empty
   */
  record Rescheduled(String id, String zone, boolean failing, String missingQueue) implements Applied {}

  /** At this time a queue may let runs begin, though nothing else happens; never if it is {@code Long.MAX_VALUE}. */
  record QueueDue(String queue, long dueMs) implements Applied {}

  /**
   * A process has places of queues, or waits for some.
   *
   * @param seenMs when it was heard
   * @param keptMs how long it may say nothing; for ever if it has no places any more
   * @param unusedMs when it loses those that it may not use yet, unless it is heard before; never if it has none
   */
  record HolderSeen(Holder holder, long seenMs, long keptMs, long unusedMs) implements Applied {
    /** How long a place is kept that its process may not use yet. */
    static final long UNUSED_MS = 2_000;

    static HolderSeen of(Holder holder, long seenMs, long keptMs, long doubtedMs) {
      return new HolderSeen(holder, seenMs, keptMs, doubtedMs == LiveQueue.NEVER ? LiveQueue.NEVER : doubtedMs + UNUSED_MS);
    }

    /** When it loses places next, unless it is heard before. */
    public long dueMs() {
      return unusedMs != LiveQueue.NEVER || keptMs == LiveQueue.NEVER ? unusedMs : seenMs + keptMs;
    }

    /** The same for a new leader. Nobody could be heard while nobody led: each process has time for that from now on. */
    public long dueMs(long ledMs) {
      return Math.max(dueMs(), ledMs + (unusedMs == LiveQueue.NEVER ? keptMs / 2 : UNUSED_MS));
    }
  }

  /**
   * A side effect has the place that its process has asked for, or the queue does not take it.
   *
   * @param lending whether the process may pass it on
   * @param heardFromMs it may be used once the process was heard at this time or later
   */
  record PlaceGiven(Holder holder, long number, boolean given, Lending lending, long heardFromMs) implements Applied {
    static PlaceGiven refused(Holder holder, long number) {
      return new PlaceGiven(holder, number, false, Lending.NOT, 0);
    }
  }

  /** From now on this holds for the places of a queue that were lent. */
  record LendingChanged(String queue, Lending lending) implements Applied {}

  /**
   * The process has said nothing for too long, and has lost places and turns.
   *
   * @param numbers which ones; none if the group knows of no place of the process
   */
  record PlacesLost(Holder holder, List<Long> numbers) implements Applied {}

  /** A run that has just {@linkplain Rested fallen asleep} keeps the turns of these questions, which are the process's no more. */
  record TurnsKept(long run, Holder holder, List<Long> numbers) implements Applied {}

  /** An update has its answer. */
  record Answered(RunInfo info, String requestId, Result answer) implements Applied {}

  /** What became of a request. */
  enum Reception {
    ACCEPTED,
    /** It was applied before. */
    KNOWN,
    /** Its id was used for something else. */
    REUSED,
    /** Nothing has this id. */
    NO_RUN,
    /** The run has ended, or was sent a signal, since somebody decided what to do with it. */
    MOVED_ON,
    NO_SCHEDULE,
    /** Another schedule has this id. */
    SCHEDULE_TAKEN,
    /** Somebody has changed or deleted the schedule, or started a run of it, since the asker looked at it. */
    SCHEDULE_CHANGED,
    TOO_MANY_SCHEDULES,
    /** A restart or a new start has taken the place of the run that was meant. */
    REPLACED,
    /** The run is over. */
    ENDED,
    /** The run cannot be deleted, because it has not finished. */
    STILL_OPEN,
    /** The run cannot be deleted, because its parent is open. */
    AWAITED,
    /** The run cannot be deleted, because the latest run of its ID finds its children through it. */
    HOLDS_CHILDREN,
    /** Too many signals wait in the run's inbox. */
    FULL,
    NO_QUEUE,
    /** A run was to wait in a queue that is not there. */
    QUEUE_GONE,
    /** Somebody has created, changed or deleted the queue since the asker looked at it. */
    QUEUE_CHANGED,
    TOO_MANY_QUEUES,
    /** Too many runs wait in the queue. */
    QUEUE_FULL,
    /** The queue takes no more runs. */
    QUEUE_DRAINS,
    /** The queue cannot be deleted, as runs wait there. */
    QUEUE_HOLDS_RUNS,
    /** Another run waits under the same deduplication key. */
    DUPLICATE
  }

  /**
   * The run is over. Follows the {@link Advanced} that ended it.
   *
   * @param term of the entry that did
   * @param tookMs how long the run was open, on the group's clock
   * @param release of the service whose code has ended it; empty if none has, or if it is not known
   */
  record Ended(RunInfo info, RunStatus status, Result result, long term, long tookMs, String release) implements Applied {}

  /** No node needs a thread for the run any more, until {@code wakeMs} or until something is applied to it. */
  record Rested(RunInfo info, long wakeMs) implements Applied {}

  /** A run that slept needs threads again; it stands at {@code head}. Precedes what has woken it. */
  record Woken(RunInfo info, RunHead head) implements Applied {}

  /** Which rule a command broke. */
  enum Reason {
    /** It was computed in another term than that of its entry, or by a process that does not act for the run any more. */
    FENCE,
    /** It does not continue the journal. */
    CHAIN,
    /** Another incarnation holds the intent. */
    INTENT_HELD,
    /** The run is over, or never was. */
    NOT_OPEN,
    /** It receives a signal that does not wait. */
    NO_SIGNAL,
    /** Something follows the end, or there is nothing in it. */
    MALFORMED
  }
}
