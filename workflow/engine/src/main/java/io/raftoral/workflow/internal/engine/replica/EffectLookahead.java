package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.JournalEntry;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunHead.BranchHead;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Implements one call of {@code nextEffectIs}, with which workflow code asks whether the next
 * recorded side effect has a given name. It searches a branch's journal ahead of its thread, and
 * records nothing.
 */
public final class EffectLookahead {
  private final Branch branch;
  private final RunHost host;
  private final String name;

  /** The first position that has not been searched. */
  private long nextPosition;

  /**
   * The only branch of the last fork, or null. An at-most-once effect runs in such a branch if the
   * workflow has handlers.
   */
  private @Nullable BranchPath singleForkPath;

  private BranchHead head;
  private boolean owned;

  /** The attempt that is searched for, or 0 for any. */
  private int attempt;

  /** Null unless the search is for {@link #hasSkipped}. */
  private @Nullable SkipSearch skipSearch;

  private EffectLookahead(Branch branch, String name) {
    this.branch = branch;
    this.name = name;
    host = branch.incarnation().host();
    nextPosition = branch.journal().position() + 1;
    try (ShortLock _ = host.hold()) {
      head = branch.journal().reader().head();
    }
  }

  /**
   * Returns whether the next recorded effect has this name. A shadow waits until the journal
   * decides it.
   */
  public static boolean nextEffectIs(Branch branch, String name) {
    branch.incarnation().checkAlive();
    return !branch.journal().hasBeenActive() && new EffectLookahead(branch, name).search();
  }

  /** Like {@link #nextEffectIs}, for one attempt of the effect. */
  public static boolean nextAttemptIs(Branch branch, String name, int attempt) {
    EffectLookahead lookahead = new EffectLookahead(branch, name);
    lookahead.attempt = attempt;
    return !branch.journal().hasBeenActive() && lookahead.search();
  }

  /** Implements {@code RunOfFormat.hasSkipped}. A shadow waits until the journal decides it. */
  public static boolean hasSkipped(Branch branch, String name, boolean atMostOnce) {
    branch.incarnation().checkAlive();
    if (branch.journal().isPastHandlerEnd()) {
      return true;
    }
    if (branch.journal().hasBeenActive()) {
      return false;
    }
    EffectLookahead lookahead = new EffectLookahead(branch, name);
    lookahead.skipSearch = lookahead.new SkipSearch(atMostOnce);
    return !lookahead.search();
  }

  /** Assumes that the effect is next, unless an entry cannot have been recorded during it. */
  private final class SkipSearch {

    private final boolean atMostOnce;
    private boolean mayBeInHandler;

    SkipSearch(boolean atMostOnce) {
      this.atMostOnce = atMostOnce;
    }

    @Nullable Boolean mayBeNext(Outcome outcome) {
      mayBeInHandler |= outcome instanceof Outcome.Received;
      return switch (outcome) {
        case Outcome.EffectDone effect -> effect.name().equals(name);
        case Outcome.EffectIntent intent -> intent.name().equals(name);
        case Outcome.Cancelled _, Outcome.LimitReached _ -> true;
        case Outcome.Ended ended -> ended.status() != RunStatus.COMPLETED;
        case Outcome.Forked fork -> atMostOnce && fork.children() == 1;
        // Timers, effects and forks of a handler are recorded under its own branch.
        case Outcome.TimerSet _ -> false;
        // A total timeout reads the time first.
        case Outcome.TimeRead _, Outcome.Received _ -> null;
        default -> mayBeInHandler ? null : Boolean.FALSE;
      };
    }
  }

  private boolean search() {
    while (true) {
      branch.parkUntil(this::hasEntriesOrIsOwned, RunHead.NEVER, true);
      branch.markProgress();
      Boolean recorded = searchEntries();
      if (recorded != null) {
        return recorded;
      }
      if (owned) {
        return answerAtEndOfJournal() || skipSearch != null;
      }
    }
  }

  /**
   * Whether there are unsearched entries, or this node owns the run. Both facts are read from the
   * same applied state.
   */
  private boolean hasEntriesOrIsOwned() {
    head = branch.journal().reader().head();
    owned = isOwned();
    return head.next() > nextPosition || owned;
  }

  private boolean isOwned() {
    // A probe receives no further entries, so it answers as the owner would.
    return host.isActive() || host.isProbe();
  }

  /** Returns the answer if the applied entries decide it, otherwise null. */
  private @Nullable Boolean searchEntries() {
    while (nextPosition < head.next()) {
      for (JournalEntry entry : read(branch.journal().reader().path(), nextPosition, head.next())) {
        nextPosition++;
        Outcome outcome = entry.outcome();
        if (host.info().cooperative()) {
          Boolean sharedJournalAnswer = answerInSharedJournal(entry);
          if (sharedJournalAnswer != null) {
            return sharedJournalAnswer;
          }
          continue;
        }
        if (outcome instanceof Outcome.Forked fork) {
          singleForkPath = fork.children() == 1 ? branch.path().child(entry.position(), 0) : null;
        }
        Boolean answer = outcome instanceof Outcome.Joined ? searchFork() : answerFor(outcome);
        if (answer != null) {
          return answer;
        }
      }
    }
    return null;
  }

  /**
   * Whether this branch is a handler, and recorded the entry instead of yielding for a side effect.
   * Until a handler yields, its entries name its parent. During its side effects no other code
   * runs.
   */
  private boolean continuesHandler(JournalEntry entry) {
    return branch.scope().isHandler()
        && entry.position() == branch.journal().position() + 1
        && switch (entry.outcome()) {
          case Outcome.Assigned _,
              Outcome.Computed _,
              Outcome.UuidDrawn _,
              Outcome.VersionMarked _,
              Outcome.TimerSet _,
              Outcome.ChildStarted _,
              Outcome.MessageSent _,
              Outcome.Answered _ ->
              true;
          default -> false;
        };
  }

  private @Nullable Boolean answerInSharedJournal(JournalEntry entry) {
    if (skipSearch != null && continuesHandler(entry)) {
      return false;
    }
    return entry.tag().branch().equals(branch.path()) || entry.outcome() instanceof Outcome.Ended
        ? answerFor(entry.outcome())
        : null;
  }

  private @Nullable Boolean answerFor(Outcome outcome) {
    if (skipSearch != null) {
      return skipSearch.mayBeNext(outcome);
    }
    return switch (outcome) {
      case Outcome.EffectDone effect ->
          effect.name().equals(name) && (attempt == 0 || effect.attempt() == attempt);
      case Outcome.EffectIntent intent -> intent.name().equals(name);
      // The main branch has no such entry, but the end of a handler may name it.
      case Outcome.BranchEnded _ when branch.path().equals(BranchPath.MAIN) -> null;
      case Outcome.Cancelled _, Outcome.LimitReached _, Outcome.Ended _, Outcome.BranchEnded _ ->
          Boolean.FALSE;
      default -> null;
    };
  }

  private @Nullable Boolean searchFork() {
    BranchPath path = singleForkPath;
    if (path == null) {
      return null;
    }
    BranchHead forkHead = branch.services().reader().branch(host.info(), path);
    if (forkHead.next() > 1) {
      for (JournalEntry entry : read(path, 1, forkHead.next())) {
        if (entry.outcome() instanceof Outcome.EffectDone effect) {
          return effect.name().equals(name);
        }
      }
    }
    return forkHead.intent() == null ? null : Boolean.TRUE;
  }

  /**
   * Returns the answer when no entry decides it. The intent of an at-most-once effect does not name
   * the effect, so it is assumed to match: if another effect took its position, an at-most-once
   * effect could run twice.
   */
  private boolean answerAtEndOfJournal() {
    Boolean forkAnswer = searchFork();
    // An active incarnation is discarded if another owner takes over, who may answer differently.
    var _ = branch.journal().lockAndTryActivate();
    return forkAnswer != null ? forkAnswer : head.intent() != null;
  }

  private List<JournalEntry> read(BranchPath path, long from, long end) {
    List<JournalEntry> entries =
        branch.services().reader().journal(host.info(), path, from, end, JournalReader.READ_AHEAD);
    if (entries.isEmpty()) {
      host.closeAndDiscard();
      throw new Incarnation.ThreadDiscarded("the run was removed");
    }
    return entries;
  }
}
