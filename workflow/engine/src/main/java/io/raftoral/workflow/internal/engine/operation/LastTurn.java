package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.EndGuard;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchJournal;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.replica.InboxIndex;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import java.util.HashSet;
import java.util.Set;

/**
 * Keeps a run from missing a message that arrives while its code decides to end.
 *
 * <p>Take {@code while (await(() -> !work.isEmpty(), idle)) process()}. The timer fires, the loop
 * exits, and a signal is committed just before the run's end. Running its handler now would only
 * add work that nothing processes. So the end carries an {@link EndGuard}, and the applier drops
 * the turn back to the point at which the main branch could last have seen the message. The owner
 * replays the run, and the code decides again. Temporal's {@code UnhandledCommand} works in the
 * same way.
 *
 * <p>A timeout or an empty poll is simply dropped. Any other event, such as a side effect's
 * outcome, is kept with the note {@code messages_first}. Nothing outside has seen the dropped
 * outcomes, because effects, responses and queries all wait for the commit.
 *
 * <p>Confined to the holder of the turn. Calls from handlers, and from branches with their own
 * journal, are ignored.
 */
final class LastTurn {
  /**
   * Other workflows' signals cannot be delayed, so a steady stream of them must not keep the run
   * open forever.
   */
  private static final int MAX_OVERTAKEN_ENDS = 16;

  /** One round handles the messages that coincide with a timer. Further ones handle later ones. */
  private static final int REPORTED_OVERTAKEN_ENDS = 2;

  private static final long NONE = 0;

  private final RunEnvironment run;

  /** The position of the timeout or poll at which the code found no message. */
  private long missedAt = NONE;

  /** The signals without a handler that the code has looked for since {@link #missedAt}. */
  private Set<String> missedSignals = Set.of();

  /** Whether handlers would run if the code were repeated from there. A poll runs none. */
  private boolean missedByHandlers;

  /** The position from which the main branch last resumed. */
  private long resumedAt = NONE;

  private boolean acceptsMessages;

  /** Whether a timer has fired, and the code has started no wait or side effect since. */
  private boolean followsTimer;

  /** Whether the round that followed a discarded end has also handled messages that came later. */
  private boolean handledLaterMessages;

  LastTurn(RunEnvironment run) {
    this.run = run;
  }

  /** Called before the code registers a handler, or looks for a signal. */
  void onAcceptingMessages(Branch branch) {
    boolean writesMainJournal = branch.turn() != null || branch.scope().belongsToMain();
    if (writesMainJournal && run.info().has(RecordedRule.END_OF_RUN_MESSAGES)) {
      branch.journal().holdTurns();
      acceptsMessages = true;
    }
  }

  private boolean tracks(Branch branch) {
    BranchTurn turn = branch.turn();
    return (turn == null ? branch.scope().belongsToMain() : !turn.belongsToHandler())
        && acceptsMessages;
  }

  /** Called when the code starts a wait or a side effect, and so has decided not to end. */
  void onYield(Branch branch) {
    if (tracks(branch)) {
      resumedAt = NONE;
      followsTimer = false;
      handledLaterMessages = false;
      if (branch.journal().hasBeenActive()) {
        branch.incarnation().host().releaseMessages();
      }
    }
  }

  void onTimerFired(Branch branch) {
    followsTimer |= tracks(branch);
  }

  void onLaterMessagesHandled() {
    handledLaterMessages = true;
  }

  /** Called if neither the handlers nor a wait for {@code signal}, if any, have found a message. */
  void onNoMessage(Branch branch, String signal) {
    onEmptyPoll(branch, signal);
    if (tracks(branch)) {
      missedByHandlers = true;
    }
  }

  void onEmptyPoll(Branch branch, String signal) {
    if (tracks(branch)) {
      if (!branch.journal().isHeld(missedAt)) {
        missedAt = branch.journal().position();
        missedSignals = new HashSet<>();
        missedByHandlers = false;
      }
      missedSignals.add(signal);
    }
  }

  /** Called when the code resumes at a point before which further handlers could have run. */
  void onResumed(Branch branch) {
    if (tracks(branch)
        && branch.scope().belongsToMain()
        && !branch.scope().handledNames().isEmpty()) {
      resumedAt = branch.journal().position();
    }
  }

  /** Whether pending messages can still be handled before the run ends. */
  boolean mayDelayEnd(Branch main) {
    return tracks(main)
        && !main.limit().isJournalFull()
        && main.incarnation().host().overtakenEnds() < MAX_OVERTAKEN_ENDS;
  }

  /** Whether the decision to end is still unsent, and making it again would consume a message. */
  boolean canRedo(Branch main) {
    return main.journal().isHeld(resumedAt)
        || main.journal().isHeld(missedAt)
            && (missedByHandlers || run.firstUnclaimed(this::wasMissed) != null);
  }

  private boolean wasMissed(InboxIndex.Header message) {
    return !message.update() && missedSignals.contains(message.name());
  }

  /** Appends the end of the run, on condition that no message is pending for it. */
  void produceEnd(Branch main, Outcome.Ended end) {
    BranchJournal journal = main.journal();
    if (followsTimer
        && (handledLaterMessages
            || main.incarnation().host().overtakenEnds() >= REPORTED_OVERTAKEN_ENDS)) {
      run.warn(
          RunWarning.LATE_MESSAGE,
          "messages kept postponing the run's end, so their handlers ran long after its last timer was due, but before the code that follows it;"
              + " check whether they should have counted. To close in time, set a field after the timer, and then call a step");
    }
    boolean completes = end.status() == RunStatus.COMPLETED;
    if (!(completes || end.status() == RunStatus.FAILED) || !mayDelayEnd(main)) {
      journal.produceEnd(end, () -> null);
      return;
    }
    // Read before the inbox, so that the applier sees every message that the search misses.
    long lastMessage = main.incarnation().lastKnownMessage();
    Set<String> handled = main.scope().handledNames();
    boolean mayLookAgain = journal.isHeld(missedAt);
    // Reading the store makes the applier write its batch, and most runs never get a message.
    boolean isPending =
        lastMessage > 0
            && run.firstUnclaimedInStore(
                    each -> handled.contains(each.name()) || mayLookAgain && wasMissed(each))
                != null;
    // A poll runs no handlers, so repeating it would not consume their messages.
    boolean needsHandlers =
        isPending && !missedByHandlers && run.firstUnclaimedInStore(this::wasMissed) == null;
    EndGuard.Builder guard = EndGuard.newBuilder().setLastMessage(isPending ? 0 : lastMessage);
    journal.produceEnd(
        end,
        () -> {
          boolean missedEarlier = journal.isHeld(missedAt) && missedAt <= resumedAt;
          if (journal.isHeld(resumedAt) && (needsHandlers || !missedEarlier)) {
            return guard.setKeepThrough(resumedAt).setMessagesFirst(true).build();
          }
          if (journal.isHeld(missedAt) && !needsHandlers) {
            return guard.setKeepThrough(missedAt - 1).build();
          }
          if (journal.isHeld(missedAt) && !completes) {
            // The pending message stays unhandled, but the poll may find a later one.
            return guard.setLastMessage(lastMessage).setKeepThrough(missedAt - 1).build();
          }
          // The decision is committed, but the handlers can still run.
          return completes && !handled.isEmpty()
              ? guard.setKeepThrough(journal.position()).build()
              : null;
        });
  }
}
