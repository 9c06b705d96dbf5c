package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Bug;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Blocks the replica when a branch's code must not continue, although no operation differs from the
 * journal. Code that cannot replay a run may block it, but must never fail or compensate it
 * (decision 0046). Confined to the branch's thread.
 */
public final class BranchBlocker {
  /**
   * How often a branch that is about to block checks whether the at-most-once effects of other
   * branches have ended.
   */
  private static final long EFFECT_CHECK_MS = 100;

  private final Branch branch;

  /**
   * A problem that blocks the replica unless the journal shows that its writer continued in the
   * same way.
   */
  private @Nullable RunProblem deferredProblem;

  /**
   * In a probe (a replica that replays a run only to inspect it), describes an exception that the
   * code has thrown since its last recorded step. Read by any thread.
   */
  private volatile @Nullable String unrecordedFailure;

  /** The exception behind the problem that blocks the replica, if that is a {@link Suspension}. */
  private Bug bug = Bug.getDefaultInstance();

  private volatile boolean blocking;

  private boolean postpones;
  private @Nullable RunProblem postponedProblem;

  BranchBlocker(Branch branch) {
    this.branch = branch;
  }

  /**
   * Blocks the replica, and returns the error with which the caller must unwind. Outcomes are
   * committed first, so that completed effects are not repeated. At-most-once effects in flight may
   * finish, since their results would be lost.
   */
  public Incarnation.ThreadDiscarded block(RunProblem problem) {
    if (postpones) {
      postponedProblem = problem;
      return new Incarnation.ThreadDiscarded(problem.message());
    }
    blocking = true;
    Incarnation incarnation = branch.incarnation();
    BranchTurn turn = branch.turn();
    Turns haltedTurns = turn != null && turn.haltIfHolder() ? turn.turns() : null;
    while (true) {
      branch.journal().awaitOutputCommit();
      try (ShortLock _ = incarnation.host().hold()) {
        incarnation.checkAlive();
        boolean recording =
            haltedTurns != null && (haltedTurns.holder() != null || !incarnation.allConfirmed());
        if (!recording && !incarnation.hasAtMostOnceInFlight()) {
          // Of the problems that workflow code causes, only a suspension has this kind.
          if (problem.kind() == RunProblem.Kind.ENGINE_FAILURE) {
            incarnation.host().blockOnBug(problem, bug);
          } else {
            incarnation.host().block(problem);
          }
          return new Incarnation.ThreadDiscarded(problem.message());
        }
      }
      branch.pause(EFFECT_CHECK_MS);
    }
  }

  /**
   * Runs a check during the branch's own at-most-once effect, for which {@link #block} would wait
   * forever. Returns null instead of blocking; the caller then owes {@link #blockIfPostponed}.
   */
  public <T> @Nullable T postponeBlock(Supplier<T> check) {
    postpones = true;
    try {
      return check.get();
    } catch (Incarnation.ThreadDiscarded discarded) {
      if (postponedProblem == null) {
        throw discarded;
      }
      return null;
    } finally {
      postpones = false;
    }
  }

  public boolean isPostponed() {
    return postponedProblem != null;
  }

  /** Called once the effect's outcome is in the journal. */
  public void blockIfPostponed() {
    if (postponedProblem != null) {
      throw block(postponedProblem);
    }
  }

  /**
   * Lets the code continue only along recorded steps. The replica blocks before the branch starts
   * an effect or writes an entry, unless a recorded step matches first. Signal handling does not
   * count, because it matches on any path.
   */
  public void blockUnlessRecorded(RunProblem problem) {
    if (branch.journal().hasBeenActive()) {
      throw block(problem);
    }
    blockAtNextNewStep(problem);
  }

  /** Called before a bug's problem is passed to this class. */
  void onBug(Bug thrown) {
    if (deferredProblem == null) {
      bug = thrown;
    }
  }

  /** Like {@link #blockUnlessRecorded}, but never throws. */
  void blockAtNextNewStep(RunProblem problem) {
    if (deferredProblem == null) {
      deferredProblem = problem;
    }
  }

  /**
   * The problem that blocks the next new step. Other threads may call this while the branch is
   * parked, under the run's lock.
   */
  @Nullable RunProblem deferred() {
    return deferredProblem;
  }

  void onUnrecordedFailure(String description) {
    unrecordedFailure = description;
  }

  @Nullable String unrecordedFailure() {
    return unrecordedFailure;
  }

  /** Called when a recorded step other than signal handling has matched. */
  void onStepMatched() {
    deferredProblem = null;
    if (unrecordedFailure != null) {
      unrecordedFailure = null;
    }
  }

  /** Called when the branch is at the end of its journal on the owner. */
  void checkMayContinue() {
    RunProblem problem = deferredProblem;
    if (problem != null) {
      throw block(problem);
    }
  }

  /**
   * Returns the deferred problem, which is what led to a divergence, or else the divergence itself.
   */
  RunProblem rootCause(RunProblem divergence) {
    return deferredProblem == null ? divergence : deferredProblem;
  }

  /** Whether the branch has begun to block the replica. Any thread. */
  boolean isBlocking() {
    return blocking;
  }

  boolean hasDeferredProblem() {
    return deferredProblem != null;
  }
}
