package io.raftoral.workflow.internal.engine.replica;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Waits until the branches of one incarnation have yielded, for a {@link Settlement}. Each
 * <em>round</em> waits for a new {@link YieldPoint} of every relevant branch. Requires the run's
 * lock.
 */
abstract sealed class YieldRounds {
  /**
   * The maximum number of rounds. A message to a forked branch can decide a join, which cancels
   * other branches and resumes their parent. Each such transfer of control needs another round, and
   * in a large fan-out they happen continuously.
   */
  private static final int MAX_ROUNDS = 16;

  final Branch main;

  /** Forked branches matter only if they may have a request to react to. */
  final boolean includesForks;

  /** The yield points of the branches that have yielded in this round. */
  final Map<Branch, YieldPoint> yieldPoints = new LinkedHashMap<>();

  boolean needsRound = true;
  int rounds;

  /** A branch's last yield point and last applied position at the start of a round. */
  private record Baseline(@Nullable YieldPoint point, long applied) {}

  private YieldRounds(Branch main, boolean includesForks) {
    this.main = main;
    this.includesForks = includesForks;
  }

  /** Starts the first round. */
  static YieldRounds of(Branch main, boolean includesForks, BooleanSupplier isInboxChecked) {
    return main.turn() == null
        ? new Threads(main, includesForks, isInboxChecked)
        : new Cooperative(main, includesForks);
  }

  /** Whether the run still has the same incarnation and scheduler. */
  boolean appliesTo(Branch currentMain) {
    return currentMain == main && (main.turn() != null) == (this instanceof Cooperative);
  }

  boolean haveAllYielded() {
    // Not a virtual call, which the check of the run's lock could not follow.
    return switch (this) {
      case Cooperative cooperative -> cooperative.hasPaused();
      case Threads threads -> threads.hasEachYielded();
    };
  }

  /** The message position of the handler that excluded all other code in this round, or 0. */
  long exclusiveHandler() {
    return 0;
  }

  /** Has the branches yield again. */
  void restart() {
    needsRound = true;
    rounds = 0;
  }

  /** Returns the main branch's position once all yield points are committed. */
  OptionalLong committedPosition() {
    return yieldPoints.entrySet().stream()
            .allMatch(each -> each.getValue().position() <= applied(each.getKey()))
        ? OptionalLong.of(Objects.requireNonNull(yieldPoints.get(main)).position())
        : OptionalLong.empty();
  }

  void countRound() {
    needsRound = false;
    rounds++;
    yieldPoints.clear();
  }

  @SuppressWarnings("ReferenceEquality") // a branch can yield at one position repeatedly
  private static boolean isAfter(YieldPoint point, Baseline baseline) {
    return point != baseline.point && point.position() >= baseline.applied;
  }

  private static long applied(Branch branch) {
    return branch.journal().reader().head().next() - 1;
  }

  /** Branches that take {@link Turns} yield together, so the main branch stands for all. */
  private static final class Cooperative extends YieldRounds {
    /** Null once the round is complete. */
    private @Nullable Baseline baseline;

    /** The cancellations that the current round awaits. */
    private Set<Branch> cancelling = Set.of();

    private long exclusiveHandler;

    Cooperative(Branch main, boolean includesForks) {
      super(main, includesForks);
    }

    private boolean hasPaused() {
      Turns turns = main.requireTurn().turns();
      if (needsRound) {
        countRound();
        Turns.Pause before = turns.latestPause();
        baseline = new Baseline(before == null ? null : before.point(), applied(main));
      }
      if (baseline == null) {
        return true;
      }
      Turns.Pause pause = turns.latestPause();
      if (pause == null || !isAfter(pause.point(), baseline)) {
        return false;
      }
      if (includesForks && !pause.cancelling().isEmpty() && rounds < MAX_ROUNDS) {
        if (Collections.disjoint(cancelling, pause.cancelling())) {
          cancelling = pause.cancelling();
          rounds++;
        }
        return false;
      }
      baseline = null;
      yieldPoints.put(main, pause.point());
      exclusiveHandler = pause.handler();
      return true;
    }

    @Override
    long exclusiveHandler() {
      return exclusiveHandler;
    }
  }

  /** Branches with their own journals yield independently. */
  private static final class Threads extends YieldRounds {
    private final BooleanSupplier isInboxChecked;

    /** The branches that have not yielded in this round yet. */
    private final Map<Branch, Baseline> awaitedBranches = new LinkedHashMap<>();

    /** Whether a branch has transferred control in this round, which calls for another. */
    private boolean sawTransfer;

    Threads(Branch main, boolean includesForks, BooleanSupplier isInboxChecked) {
      super(main, includesForks);
      this.isInboxChecked = isInboxChecked;
      startRound();
    }

    private boolean hasEachYielded() {
      awaitedBranches.entrySet().removeIf(each -> hasYielded(each.getKey(), each.getValue()));
      // Checking the inbox restarts the rounds, so transfers are followed only after the first
      // check.
      boolean followsTransfer = sawTransfer && isInboxChecked.getAsBoolean();
      if (awaitedBranches.isEmpty() && (needsRound || followsTransfer)) {
        startRound();
      }
      return awaitedBranches.isEmpty();
    }

    private void startRound() {
      countRound();
      sawTransfer = false;
      for (Branch branch : includesForks ? main.incarnation().branches() : List.of(main)) {
        YieldPoint resting = restingPoint(branch);
        if (resting == null) {
          awaitedBranches.put(branch, new Baseline(branch.lastYield(), applied(branch)));
        } else {
          yieldPoints.put(branch, resting);
        }
      }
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
                  && (last.kind() == YieldPoint.Kind.JOIN
                      || last.kind() == YieldPoint.Kind.JOIN_END);
      sawTransfer |= transfersControl && includesForks && rounds < MAX_ROUNDS;
      return true;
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
  }
}
