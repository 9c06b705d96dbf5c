package io.raftoral.workflow.engine.replica;

import io.raftoral.workflow.engine.runtime.ShortLock;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.store.StateReader;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Finds, on a run's owner, a journal position at which the run has <em>settled</em> for one query:
 * a committed {@link YieldPoint} that follows everything applied so far, and at which the code
 * accepts none of the messages that preceded the query.
 *
 * <p>Neither later messages nor later outcomes are awaited, so a busy run settles too. The caller
 * polls, so workflow threads only have to publish their yield points. Polling proceeds in
 * <em>rounds</em>, each of which waits until every relevant branch has yielded. Not thread-safe.
 */
public final class Settlement {
  /** The result of a poll while the run has not settled. */
  public static final long UNSETTLED = -2;

  /** The result of a poll if the run's code has not started, and cannot start now. */
  public static final long NOT_STARTED = -1;

  /**
   * The maximum number of rounds. A message to a forked branch can decide a join, which cancels
   * other branches and resumes their parent. Each such transfer of control needs another round, and
   * in a large fan-out they happen continuously.
   */
  private static final int MAX_ROUNDS = 16;

  private final RunHost host;
  private final StateReader reader;
  private final RunHead.Requests requests;
  private final long lastMessage;
  private final boolean awaitsHandler;

  /** The message names for which the inbox is known to hold no message that preceded the query. */
  private final Set<String> drainedNames = new HashSet<>();

  /** The branches that have not yielded in this round yet. */
  private final Map<Branch, Baseline> awaitedBranches = new LinkedHashMap<>();

  /** The yield points of the branches that have yielded in this round. */
  private final Map<Branch, YieldPoint> yieldPoints = new LinkedHashMap<>();

  private @Nullable Incarnation incarnation;
  private boolean needsRound = true;
  private int rounds;

  /** Whether a branch has transferred control in this round, which calls for another. */
  private boolean sawTransfer;

  /** Whether the branches used the cooperative scheduler ({@link Turns}) when the round started. */
  private boolean takesTurns;

  /** The cancellations that the current round awaits, if the branches take turns. */
  private Set<Branch> cancelling = Set.of();

  /** The {@link Pause#handler} of the last round. */
  private long exclusiveHandler;

  /** The handler that was exclusive once no earlier message was left, or 0. */
  private long awaitedHandler;

  /**
   * A point at which all branches of a cooperative run have yielded.
   *
   * @param cancelling the branches that are about to receive a cancellation
   * @param handler the message position of the handler that excludes all other code, or 0
   */
  record Pause(YieldPoint point, Set<Branch> cancelling, long handler) {}

  /** A branch's last yield point and last applied position at the start of a round. */
  private record Baseline(@Nullable YieldPoint point, long applied) {}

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
      needsRound = true;
      rounds = 0;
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
    if (!awaitsHandler
        || exclusiveHandler == 0
        || (awaitedHandler != 0 && awaitedHandler != exclusiveHandler)) {
      return false;
    }
    awaitedHandler = exclusiveHandler;
    needsRound = true;
    rounds = 0;
    return true;
  }

  /** The names that the branches accept, and for which the inbox may hold an earlier message. */
  private Set<String> uncheckedNames() {
    Set<String> names = new HashSet<>();
    if (requests.pending() > 0) {
      yieldPoints.values().forEach(point -> names.addAll(point.messages()));
      names.removeAll(drainedNames);
    }
    return names;
  }

  private boolean hasEarlierMessage(Set<String> names) {
    return reader.findSignal(host.info(), 1, lastMessage, entry -> names.contains(entry.name()))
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
    BranchTurn turn = main(current).turn();
    if (current != incarnation || takesTurns != (turn != null)) {
      takesTurns = turn != null;
      incarnation = current;
      rounds = 0;
      startRound(current);
    }
    if (turn != null) {
      return hasPaused(current, turn.turns());
    }
    awaitedBranches.entrySet().removeIf(each -> hasYielded(each.getKey(), each.getValue()));
    // Checking the inbox restarts the rounds, so transfers are followed only after the first check.
    boolean followsTransfer =
        sawTransfer && (!drainedNames.isEmpty() || uncheckedNames().isEmpty());
    if (awaitedBranches.isEmpty() && (needsRound || followsTransfer)) {
      startRound(current);
    }
    return awaitedBranches.isEmpty();
  }

  /** Branches that take turns yield together, so the main branch stands for all. */
  private boolean hasPaused(Incarnation current, Turns turns) {
    if (needsRound) {
      startRound(current);
    }
    Baseline baseline = awaitedBranches.get(main(current));
    if (baseline == null) {
      return true;
    }
    Pause pause = turns.latestPause();
    if (pause == null || !isAfter(pause.point, baseline)) {
      return false;
    }
    if (includesForks() && !pause.cancelling.isEmpty() && rounds < MAX_ROUNDS) {
      if (Collections.disjoint(cancelling, pause.cancelling)) {
        cancelling = pause.cancelling;
        rounds++;
      }
      return false;
    }
    awaitedBranches.clear();
    yieldPoints.put(main(current), pause.point);
    exclusiveHandler = pause.handler;
    return true;
  }

  private void startRound(Incarnation current) {
    needsRound = false;
    sawTransfer = false;
    rounds++;
    awaitedBranches.clear();
    yieldPoints.clear();
    if (takesTurns) {
      Branch main = main(current);
      Pause before = main.requireTurn().turns().latestPause();
      awaitedBranches.put(main, new Baseline(before == null ? null : before.point, applied(main)));
      return;
    }
    for (Branch branch : includesForks() ? current.branches() : List.of(main(current))) {
      YieldPoint resting = restingPoint(branch);
      if (resting == null) {
        awaitedBranches.put(branch, new Baseline(branch.lastYield(), applied(branch)));
      } else {
        yieldPoints.put(branch, resting);
      }
    }
  }

  /** Forked branches matter only if they may have a request to react to. */
  private boolean includesForks() {
    return lastMessage > 0 || requests.cancelReason() != null;
  }

  private boolean hasYielded(Branch branch, Baseline baseline) {
    YieldPoint point = restingPoint(branch);
    YieldPoint last = branch.lastYield();
    if (point == null && last != null && isAfter(last, baseline) && !branch.isBeingCancelled()) {
      point = last;
    }
    if (point == null) {
      return false;
    }
    yieldPoints.put(branch, point);
    boolean transfersControl =
        branch.isFinished()
            || last != null
                && (last.kind() == YieldPoint.Kind.JOIN || last.kind() == YieldPoint.Kind.JOIN_END);
    sawTransfer |= transfersControl && includesForks() && rounds < MAX_ROUNDS;
    return true;
  }

  @SuppressWarnings("ReferenceEquality") // a branch can yield at one position repeatedly
  private static boolean isAfter(YieldPoint point, Baseline baseline) {
    return point != baseline.point && point.position() >= baseline.applied;
  }

  /** Returns the point at which a branch stays until an event occurs, or null if it is moving. */
  private static @Nullable YieldPoint restingPoint(Branch branch) {
    long position = branch.journal().position();
    if (position < applied(branch)) {
      return null;
    }
    if (branch.isFinished()
        ? position == applied(branch)
        : branch.idleUntilMs() != Branch.NOT_IDLE) {
      // A message that the branch accepts would have woken it.
      return new YieldPoint(YieldPoint.Kind.WAIT, position, Set.of());
    }
    YieldPoint last = branch.lastYield();
    if (last == null || last.position() != position) {
      return null;
    }
    return switch (last.kind()) {
      case EFFECT, COMMIT -> branch.isBeingCancelled() ? null : last;
      case JOIN_END -> branch.isRunning() ? null : last;
      case WAIT, JOIN -> null;
    };
  }

  private long committedPosition() {
    Incarnation current = Objects.requireNonNull(incarnation);
    boolean committed =
        yieldPoints.entrySet().stream()
            .allMatch(each -> each.getValue().position() <= applied(each.getKey()));
    return committed
        ? Objects.requireNonNull(yieldPoints.get(main(current))).position()
        : UNSETTLED;
  }

  private static long applied(Branch branch) {
    return branch.journal().reader().head().next() - 1;
  }

  private static Branch main(Incarnation incarnation) {
    return Objects.requireNonNull(incarnation.branch(BranchPath.MAIN));
  }
}
