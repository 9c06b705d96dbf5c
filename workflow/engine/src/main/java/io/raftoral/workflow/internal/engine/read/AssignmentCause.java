package io.raftoral.workflow.internal.engine.read;

import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Follows the entries between two assignments of a cooperative run, to tell whether a message among
 * them caused the second. Conditions leave no entry, so code outside a handler counts as woken by a
 * message only if no other event has followed that message.
 */
final class AssignmentCause {
  /** The handlers that have waited for nothing but their side effects. */
  private final Set<BranchPath.Fork> handlers = new HashSet<>();

  /** The branches whose next timer is a backoff. */
  private final Set<BranchPath> retrying = new HashSet<>();

  /** The last message, while its handler's entries still name the registering branch. */
  private @Nullable JournalEntry handling;

  /** Whether the main branch is due to resume already, and only handles its inbox first. */
  private boolean messagesFirst;

  private boolean wokenByMessage;
  private boolean followsBranchEnd;

  /** Starts after an entry, or at the beginning of the run if it is null. */
  AssignmentCause(@Nullable JournalEntry previous) {
    messagesFirst = previous != null && previous.tag().notes().getMessagesFirst();
  }

  /** Whether a message caused this assignment, which follows the added entries. */
  boolean isMessage(JournalEntry assignment) {
    return wokenByMessage || handling != null || isInHandler(assignment.tag().branch());
  }

  void add(JournalEntry entry) {
    BranchPath branch = entry.tag().branch();
    Outcome outcome = entry.outcome();
    switch (outcome) {
      case Outcome.Received received -> {
        if (received.decodeError().isEmpty()) {
          handlers.add(new BranchPath.Fork(Math.toIntExact(entry.position()), 0));
          handling = entry;
          wokenByMessage |= !messagesFirst;
        }
      }
      case Outcome.EffectDone attempt when isInHandler(branch) -> {
        if (attempt.handling() != null && attempt.handling().allowsRetry()) {
          retrying.add(branch);
        }
      }
      case Outcome.TimerFired _ when retrying.contains(branch) -> retrying.remove(branch);
      case Outcome.Cancelled _ when followsBranchEnd && !branch.equals(BranchPath.MAIN) -> {
        // The loser of a race ends for the same cause as the winner.
      }
      case Outcome.EffectDone _,
          Outcome.TimerFired _,
          Outcome.ChildEnded _,
          Outcome.Cancelled _ -> {
        branch.path().forEach(handlers::remove);
        handling = null;
        wokenByMessage = false;
      }
      default -> {}
    }
    if (handling == null
        && branch.equals(BranchPath.MAIN)
        && !(outcome instanceof Outcome.Received)) {
      messagesFirst = false;
    }
    messagesFirst |= entry.tag().notes().getMessagesFirst();
    followsBranchEnd = outcome instanceof Outcome.BranchEnded;
    if (handling != null
        && (followsBranchEnd
            || !branch.equals(handling.tag().branch())
            || entry.tag().notes().getEndedHandlersList().contains(handling.position()))) {
      handling = null;
    }
  }

  private boolean isInHandler(BranchPath branch) {
    return branch.path().stream().anyMatch(handlers::contains);
  }
}
