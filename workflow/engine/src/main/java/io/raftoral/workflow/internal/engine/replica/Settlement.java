package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds, on a run's owner, a journal position at which the run has <em>settled</em> for one query:
 * a committed {@link YieldPoint} that follows everything applied so far, and at which the code
 * accepts none of the messages that preceded the query.
 *
 * <p>Neither later messages nor later outcomes are awaited, so a busy run settles too. The caller
 * polls, so workflow threads only have to publish their yield points. {@link YieldRounds} collects
 * them. Not thread-safe.
 */
public final class Settlement {
  /** The result of a poll while the run has not settled. */
  public static final long UNSETTLED = -2;

  /** The result of a poll if the run's code has not started, and cannot start now. */
  public static final long NOT_STARTED = -1;

  private final RunHost host;
  private final StateReader reader;
  private final RunHead.Requests requests;
  private final long lastMessage;
  private final boolean awaitsHandler;

  /** The message names for which the inbox is known to hold no message that preceded the query. */
  private final Set<String> drainedNames = new HashSet<>();

  private @Nullable YieldRounds rounds;

  /** The handler that was exclusive once no earlier message was left, or 0. */
  private long awaitedHandler;

  /**
   * Creates the settlement for a query that has passed its read barrier.
   *
   * @param lastMessage the sequence number of the last message that preceded the query
   * @param awaitsHandler whether to wait for the side effects of the last handler too
   */
  public Settlement(
      RunHost host,
      StateReader reader,
      RunHead.Requests requests,
      long lastMessage,
      boolean awaitsHandler) {
    this.host = host;
    this.reader = reader;
    this.requests = requests;
    this.lastMessage = lastMessage;
    this.awaitsHandler = awaitsHandler;
  }

  public RunHost host() {
    return host;
  }

  /**
   * Returns the settled position of the main journal, {@link #NOT_STARTED} or {@link #UNSETTLED}.
   * Reads the store.
   */
  public long poll() {
    while (true) {
      Set<String> unchecked;
      try (ShortLock _ = host.hold()) {
        Incarnation current = host.incarnation();
        if (host.isClosed() || !host.isActive()) {
          return UNSETTLED;
        }
        if (current == null || host.blockage().isReportedAsBlocked()) {
          return positionWithoutProgress();
        }
        if (!haveAllYielded(current)) {
          return UNSETTLED;
        }
        unchecked = uncheckedNames();
        if (unchecked.isEmpty()) {
          return keepAwaitingHandler() ? UNSETTLED : committedPosition();
        }
      }
      // A message leaves the inbox before its handler has run, so the branches must yield again.
      rounds().restart();
      if (hasEarlierMessage(unchecked)) {
        return UNSETTLED;
      }
      drainedNames.addAll(unchecked);
    }
  }

  /**
   * Requests another round until the awaited handler has ended or waits. Ignores later handlers.
   */
  private boolean keepAwaitingHandler() {
    long exclusiveHandler = rounds().exclusiveHandler();
    if (!awaitsHandler
        || exclusiveHandler == 0
        || (awaitedHandler != 0 && awaitedHandler != exclusiveHandler)) {
      return false;
    }
    awaitedHandler = exclusiveHandler;
    rounds().restart();
    return true;
  }

  /** The names that the branches accept, and for which the inbox may hold an earlier message. */
  private Set<String> uncheckedNames() {
    Set<String> names = new HashSet<>();
    if (requests.pending() > 0) {
      rounds().yieldPoints.values().forEach(point -> names.addAll(point.messages()));
      names.removeAll(drainedNames);
    }
    return names;
  }

  private boolean hasEarlierMessage(Set<String> names) {
    Incarnation current = host.incarnation();
    boolean holdsUpdates = current != null && current.updateHold().isActive();
    return reader.findSignal(
            host.info(),
            1,
            lastMessage,
            entry -> names.contains(entry.name()) && !(holdsUpdates && entry.update()))
        != null;
  }

  /** Handles a run that is blocked or has no threads. */
  private long positionWithoutProgress() {
    long applied = host.head(BranchPath.MAIN).next() - 1;
    if (host.blockage().isReportedAsBlocked()) {
      return applied == 0 ? NOT_STARTED : applied;
    }
    return host.residency().idleWait() != null ? applied : UNSETTLED;
  }

  private boolean haveAllYielded(Incarnation current) {
    Branch main = Objects.requireNonNull(current.branch(BranchPath.MAIN));
    if (rounds == null || !rounds.appliesTo(main)) {
      rounds =
          YieldRounds.of(
              main,
              lastMessage > 0 || requests.cancelReason() != null,
              () -> !drainedNames.isEmpty() || uncheckedNames().isEmpty());
    }
    return rounds.haveAllYielded();
  }

  private long committedPosition() {
    return rounds().committedPosition().orElse(UNSETTLED);
  }

  private YieldRounds rounds() {
    return Objects.requireNonNull(rounds);
  }
}
