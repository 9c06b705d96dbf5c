package io.raftoral.workflow.engine.state;

import io.raftoral.workflow.RunActivity;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.state.Outcome.Author;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Where a run stands.
 *
 * @param endedMs the group's clock at its end; 0 while it runs
 * @param checkpoints filled positions of all branches together
 * @param main where the main branch stands; others have records of their own
 * @param revision how often something was applied to the run
 * @param wakeMs while the run sleeps without a thread anywhere: when it is to be woken; otherwise {@link #AWAKE}
 * @param asks what it was asked for
 * @param activities what its branches wait for while it sleeps, some of them if there are many; none in the first format
 * @param release of the service whose code has ended it; empty while it runs, if none has, and in older formats than the third
 * @param turns that its side effects have {@linkplain KeptTurns kept} in queues since it fell asleep, by number
 */
public record RunHead(
    RunStatus status,
    long endedMs,
    long checkpoints,
    BranchHead main,
    long revision,
    long wakeMs,
    Asks asks,
    List<RunActivity> activities,
    String release,
    List<Long> turns) {
  /** Of a run that has a thread wherever there is one. */
  public static final long AWAKE = -1;

  /** When a run is to be woken that waits for no time at all. */
  public static final long NEVER = Long.MAX_VALUE;

  /** Of a run that was just started. */
  public static final RunHead NEW = new RunHead(RunStatus.RUNNING, 0, 0, BranchHead.EMPTY, 0, AWAKE, Asks.NONE, List.of(), "", List.of());

  /**
   * What a run was asked for.
   *
   * @param signals how many it was sent: the last one's number
   * @param pending how many of them it has not received yet
   * @param cancelReason why it is to end; null if it is not
   * @param cancelHeard whether its main branch has learned that
   * @param timedOut whether its time is over, and it was left some more to undo what it has done
   */
  public record Asks(
      long signals, long pending, @Nullable String cancelReason, boolean cancelHeard, boolean timedOut) {
    static final Asks NONE = new Asks(0, 0, null, false, false);

    Asks added() {
      return new Asks(signals + 1, pending + 1, cancelReason, cancelHeard, timedOut);
    }

    Asks received() {
      return new Asks(signals, pending - 1, cancelReason, cancelHeard, timedOut);
    }

    Asks cancel(String reason) {
      return new Asks(signals, pending, cancelReason == null ? reason : cancelReason, cancelHeard, timedOut);
    }

    Asks heard() {
      return new Asks(signals, pending, cancelReason, true, timedOut);
    }

    Asks late() {
      return new Asks(signals, pending, cancelReason, cancelHeard, true);
    }

    /** Why the run is to end, null if it is not or its code knows. */
    @Nullable String unheardCancel() {
      return cancelHeard ? null : cancelReason;
    }
  }

  /** Whether no node has a thread for the run. */
  public boolean asleep() {
    return wakeMs != AWAKE;
  }

  /**
   * Where one branch of an open run stands.
   *
   * @param next the next empty position, from 1
   * @param lastAuthor who computed the outcome before it, null if there is none
   * @param intent who holds the intent for the next position, null if there is none
   * @param timerDeadlineMs of the timer that the last outcome has set, negative if it set none
   */
  public record BranchHead(long next, @Nullable Author lastAuthor, @Nullable Author intent, long timerDeadlineMs) {
    static final long NO_TIMER = -1;

    /** A branch without outcomes. */
    public static final BranchHead EMPTY = new BranchHead(1, null, null, NO_TIMER);

    /** The same, with an intent for a position if that is the next one. */
    public BranchHead withIntent(Author author, long position) {
      return position == next ? new BranchHead(next, lastAuthor, author, timerDeadlineMs) : this;
    }
  }
}
