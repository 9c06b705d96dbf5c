package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.EndGuard;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.analysis.CodeAnalysis;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchJournal;
import io.raftoral.workflow.internal.engine.replica.BranchTurn;
import io.raftoral.workflow.internal.engine.replica.InboxIndex;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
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
 * <p>An overdue timer or child precedes later messages, so the turn that it has begun is final.
 * Their handlers run after the code has returned, and a poll does not find them. Only a timeout
 * gives way, because those messages may be what the code has waited for. In code that ends with a
 * drain loop, every wait does.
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

  /** For this long, a message counts as simultaneous with a timer or the end of a child. */
  private static final long SIMULTANEOUS_MS = 100;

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

  /** Whether the code has resumed for an event that later messages must not overtake. */
  private boolean keepsOrder;

  /** Whether the code has gone on from a join to a drain loop, which misses the held updates. */
  private boolean hasPassedUpdates;

  /** When the overdue sleep or child that has begun this turn was due. */
  private long overdueMs = RunHead.NEVER;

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
    return isMainCode(branch) && acceptsMessages;
  }

  private static boolean isMainCode(Branch branch) {
    BranchTurn turn = branch.turn();
    return turn == null ? branch.scope().belongsToMain() : !turn.belongsToHandler();
  }

  /** The losers of a race do not change the time at which its winner has ended. */
  private static boolean isDeciding(Branch branch) {
    return isMainCode(branch) && !branch.cancellation().hasOwnCancel();
  }

  /** Only the owner acts on this, and records what it decides, so builds may disagree. */
  private boolean endsByDraining(boolean orPolls) {
    RunInfo info = run.info();
    WorkflowType<?, ?> type =
        run.services().capabilities().types().find(info.type(), info.version());
    return type != null && CodeAnalysis.endsByDraining(type, orPolls);
  }

  /** Called when the code starts a wait or a side effect, and so has decided not to end. */
  void onYield(Branch branch) {
    if (tracks(branch)) {
      resumedAt = NONE;
      keepsOrder = false;
      hasPassedUpdates = false;
      if (branch.journal().hasBeenActive()) {
        branch.incarnation().host().releaseMessages();
      }
    }
  }

  /** Called when a sleep or a child has ended a wait, and was due at {@code dueMs}. */
  void onEvent(Branch branch, long dueMs) {
    if (dueMs < run.services().clock().nowMs() - SIMULTANEOUS_MS) {
      if (isDeciding(branch)) {
        overdueMs = dueMs;
      }
      if (tracks(branch) && !endsByDraining(false)) {
        keepOrder(branch);
      }
    }
  }

  /** Whether a poll must not find a message, because it follows the event that began this turn. */
  boolean isTooLate(Branch branch, Outcome.InboxEntry message) {
    return isDeciding(branch)
        && !branch
            .incarnation()
            .host()
            .precedes(message.sequence(), message.arrivedMs(), overdueMs);
  }

  /** Called when a join is over that has held updates back. They follow its result. */
  void onLosersEnded(Branch parent) {
    if (tracks(parent)
        && parent.scope().hasHandler(true)
        && run.firstUnclaimed(InboxIndex.Header::update) != null) {
      if (endsByDraining(false)) {
        hasPassedUpdates = true;
      } else {
        resumedAt = NONE;
        missedAt = NONE;
      }
    }
  }

  /** Keeps the run's end from being discarded for the messages that follow this point. */
  void keepOrder(Branch branch) {
    if (tracks(branch)) {
      keepsOrder = true;
      resumedAt = NONE;
      missedAt = NONE;
    }
  }

  /** Called when the entry method has returned. A late update could no longer count. */
  void onReturned(Branch main) {
    if (keepsOrder || hasPassedUpdates) {
      main.incarnation().updateHold().begin(main.scope());
    }
  }

  /** Called if neither the handlers nor a wait for {@code signal}, if any, have found a message. */
  void onNoMessage(Branch branch, String signal) {
    if (tracks(branch)) {
      onMissed(branch, signal);
      missedByHandlers = true;
    }
  }

  void onEmptyPoll(Branch branch, String signal) {
    if (tracks(branch) && (overdueMs == RunHead.NEVER || endsByDraining(true))) {
      onMissed(branch, signal);
    }
  }

  private void onMissed(Branch branch, String signal) {
    if (!branch.journal().isHeld(missedAt)) {
      missedAt = branch.journal().position();
      missedSignals = new HashSet<>();
      missedByHandlers = false;
    }
    missedSignals.add(signal);
  }

  /** Called after a received signal. Later messages overtake it only for a drain loop. */
  void onReceived(Branch branch) {
    if (!branch.scope().handledNames().isEmpty() && endsByDraining(false)) {
      onResumed(branch);
    }
  }

  /** Called when the code resumes after a side effect. */
  void onStepEnded(Branch branch) {
    if (tracks(branch) && !branch.cancellation().isOwnCancelPending()) {
      keepsOrder = false;
    }
    onWaitEnded(branch);
    onResumed(branch);
  }

  /** Called at the end of any wait but a join, which continues the turn of its deciding branch. */
  void onWaitEnded(Branch branch) {
    if (isDeciding(branch)) {
      overdueMs = RunHead.NEVER;
    }
  }

  /** Called when the code resumes at a point before which further handlers could have run. */
  void onResumed(Branch branch) {
    if (tracks(branch)
        && !keepsOrder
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
