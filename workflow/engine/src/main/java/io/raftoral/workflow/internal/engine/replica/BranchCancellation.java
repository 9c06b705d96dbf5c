package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.Doubt.Pursuit;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a branch's code receives a cancellation. The <i>outer</i> cancellation is that of
 * the run or an ancestor. The branch's <i>own</i> one comes from a join, or from the end of the
 * code that registered a handler. Each is pending until it is delivered, and a shield defers both.
 * Confined to the branch's thread unless noted otherwise.
 */
public final class BranchCancellation {
  /** The reason with which a join cancels the branches that have not decided it. */
  public static final String JOIN_REASON = "another branch was decisive";

  /** The reason with which a branch that has lost a race cancels its children. */
  public static final String LOST_CHILD_REASON =
      "the branch that started this child has lost a race";

  /** How often cancelled code may catch its cancellation. */
  private static final int MAX_REFUSALS = 100;

  private final Branch branch;
  private final RunHost host;
  private final @Nullable BranchCancellation parent;

  /** Whether this branch is part of a compensation or a shielded block of an ancestor. */
  private final boolean forkedInShield;

  /**
   * The number of nested compensations and shielded blocks. No cancellation is delivered until it
   * is zero.
   */
  private int shieldDepth;

  /** Why this branch was cancelled, or null. Written by the parent's thread. */
  private volatile @Nullable String ownCancelReason;

  /**
   * Whether the cancellation of the run or an ancestor has been delivered. It does not interrupt
   * later operations.
   */
  private boolean outerCancelDelivered;

  /** Whether this branch's own cancellation has been delivered. */
  private boolean ownCancelDelivered;

  /** The reason of the cancellation that this branch's code has received, or null. */
  private @Nullable String observedCancel;

  /** Whether another branch has won this branch's race. Written by the holder of the turn. */
  private volatile boolean hasLostRace;

  private volatile boolean mayBeatTimer;

  /** Which cancellations wait for the answer to the current step. */
  private volatile Pursuit pursuit = Pursuit.PURSUIT_NONE;

  private int refusals;

  private boolean hasRefusedStep;

  /** In the main branch only: the run's cancellation, once any branch has received it. */
  private volatile @Nullable String deliveredRunCancel;

  BranchCancellation(
      Branch branch, RunHost host, @Nullable BranchCancellation parent, boolean isHandler) {
    this.branch = branch;
    this.host = host;
    this.parent = parent;
    // A handler is not part of the cleanup during which its message arrives.
    BranchCancellation enclosing =
        isHandler && host.info().has(RecordedRule.UNSHIELDED_HANDLERS) ? null : parent;
    forkedInShield =
        parent != null && (parent.forkedInShield || enclosing != null && enclosing.shieldDepth > 0);
    outerCancelDelivered = forkedInShield || enclosing != null && enclosing.wasCancelled();
  }

  /** Records that the code receives a cancellation, and returns the exception to throw. */
  WorkflowCancelledException deliver(String reason) {
    observedCancel = reason;
    BranchCancellation outermost = outermostUnlessOwnCancel();
    // In an edition 1 run, a forked branch may catch the cancellation and let the run continue.
    if (outermost != null
        && (branch.scope().belongsToHandler()
            || host.info().has(RecordedRule.PERSISTENT_CANCELLATION))) {
      outermost.deliveredRunCancel = reason;
    }
    if (reason.equals(host.cancelReason()) && !branch.scope().belongsToHandler()) {
      branch.incarnation().markCutShort();
    }
    markCancelDelivered();
    return new WorkflowCancelledException(reason);
  }

  /** The reason of a cancellation that has not been delivered and can be now, or null. */
  public @Nullable String pendingCancel() {
    if (shieldDepth > 0 || isPursuing() && !isPursuitLostByParent()) {
      return null;
    }
    String outer =
        outerCancelDelivered
            ? null
            : parent == null ? host.cancelReason() : parent.requestedCancelReason();
    return outer != null ? outer : ownCancelDelivered ? null : ownCancelReason;
  }

  /**
   * Whether the branch itself was cancelled, and has yet to see that. Deterministic in a
   * cooperative run.
   */
  public boolean isOwnCancelPending() {
    return ownCancelReason != null && !ownCancelDelivered && shieldDepth == 0;
  }

  /** Sets which cancellations the branch's current step defers. */
  public void setPursuit(Pursuit pursuit) {
    this.pursuit = pursuit;
  }

  /** Whether a step in doubt defers cancellations. Other threads may ask during an operation. */
  public boolean isPursuing() {
    return pursuit == Pursuit.PURSUIT_ALWAYS
        || pursuit == Pursuit.PURSUIT_UNLESS_RACE_IS_LOST && !hasLostRaceInSaga();
  }

  /** Whether only the saga of an ancestor encloses the step, and this run has lost a race in it. */
  private boolean isPursuitLostByParent() {
    return pursuit != Pursuit.PURSUIT_ALWAYS
        && branch.sagas().sagaBranch() == null
        && LOST_CHILD_REASON.equals(host.cancelReason());
  }

  /** Called before a branch is cancelled because another one has won its race. */
  public void markLostRace(boolean toTimer) {
    hasLostRace = true;
    mayBeatTimer = toTimer;
  }

  /** Whether this code has lost a race inside its innermost saga, or any race if it has none. */
  public boolean hasLostRaceInSaga() {
    return hasLostRaceBelow(branch.sagas().sagaBranch());
  }

  /** Whether this code has lost a race that it cannot win by returning. */
  boolean hasLostForGood() {
    return hasLostRace && !mayBeatTimer || parent != null && parent.hasLostForGood();
  }

  private boolean hasLostRaceBelow(@Nullable Branch ancestor) {
    return !branch.equals(ancestor)
        && (hasLostRace || parent != null && parent.hasLostRaceBelow(ancestor));
  }

  /** Whether this branch was cancelled by a join, and not by the end of a handler's parent. */
  boolean isCancelledByJoin() {
    return JOIN_REASON.equals(ownCancelReason);
  }

  /** Delivers this branch's own cancellation without an entry, which replay does not need. */
  public void throwIfOwnCancelPending() {
    if (isOwnCancelPending()) {
      throw deliver(String.valueOf(ownCancelReason));
    }
  }

  /**
   * Delivers the run's cancellation if another branch has received it. That branch's entry makes
   * this deterministic in a cooperative run, so replay needs no further one.
   */
  public void throwIfDeliveredElsewhere() {
    BranchCancellation outermost = outermostUnlessOwnCancel();
    String reason = outermost == null ? null : outermost.deliveredRunCancel;
    if (reason != null && !isShielded() && !wasCancelled()) {
      throw deliver(reason);
    }
  }

  /** The main branch's state, or null if this branch or an ancestor has its own cancellation. */
  private @Nullable BranchCancellation outermostUnlessOwnCancel() {
    if (ownCancelReason != null) {
      return null;
    }
    return parent == null ? this : parent.outermostUnlessOwnCancel();
  }

  private @Nullable String requestedCancelReason() {
    String own = ownCancelReason;
    return own != null
        ? own
        : parent == null ? host.cancelReason() : parent.requestedCancelReason();
  }

  /** Records that the cancellation has been delivered to the workflow code. */
  public void markCancelDelivered() {
    outerCancelDelivered = true;
    ownCancelDelivered = true;
  }

  /** Takes over the cancellation of the branch whose result a join reports. */
  public void inheritCancel(BranchScope reportedScope) {
    BranchCancellation reported = reportedScope.cancellation();
    if (reported.observedCancel != null) {
      observedCancel = reported.observedCancel;
    }
    // A shielded branch counts as cancelled although it has received nothing. Before format 6, a
    // fork in a compensation therefore hid a later cancellation.
    boolean hidesCancel =
        reportedScope.sagas().isForkedByCompensation()
            && !host.info().has(RecordedRule.CANCEL_AFTER_COMPENSATION_FORK);
    if (reported.observedCancel != null
        || reported.wasCancelled() && (!reported.forkedInShield || hidesCancel)) {
      markCancelDelivered();
    }
  }

  /** Whether this branch's code has received a cancellation. */
  public boolean hasObservedCancel() {
    return observedCancel != null;
  }

  /** Whether the latest cancellation that this branch's code has received had this reason. */
  public boolean hasObservedCancel(String reason) {
    return reason.equals(observedCancel);
  }

  /**
   * Throws the cancellation again instead of starting an unshielded step or wait. Replay needs no
   * entry for that.
   */
  public void refuseIfCancelled(Operation operation) {
    if (shieldDepth == 0
        && observedCancel != null
        && host.info().has(RecordedRule.PERSISTENT_CANCELLATION)) {

      if (operation.isStep()) {
        hasRefusedStep = true;
        branch
            .incarnation()
            .warn(
                RunWarning.STEP_REFUSED,
                "\""
                    + operation.describe(_ -> "").strip()
                    + "\" at "
                    + ApplicationFrames.line()
                    + " was not started, because the code is cancelled; rethrow WorkflowCancelledException, and put cleanup in Workflow.shielded");
      }
      throwIfStillCancelled();
    }
  }

  /** Throws the cancellation that the code has received earlier, if there is one. */
  public void throwIfStillCancelled() {
    if (observedCancel != null && host.info().has(RecordedRule.PERSISTENT_CANCELLATION)) {
      branch.incarnation().checkAlive();
      if (++refusals >= MAX_REFUSALS) {
        throw new CancelledCodeAborted(observedCancel);
      }
      throw new WorkflowCancelledException(observedCancel);
    }
  }

  /**
   * Called when the code of a branch or a saga body returns. Work that a cancellation has cut short
   * must not count as done. Only the main code and handlers may turn the cancellation into a
   * result, and only if they have tried no further step.
   */
  public void rethrowSwallowedCancel() {
    if (shieldDepth == 0
        && (hasRefusedStep || parent != null && !branch.scope().isHandler())
        && observedCancel != null
        && host.info().has(RecordedRule.PERSISTENT_CANCELLATION)) {
      throw new WorkflowCancelledException(observedCancel);
    }
  }

  /** Whether this is a compensation or shielded code. Other threads may ask during an operation. */
  public boolean isShielded() {
    return shieldDepth > 0 || forkedInShield;
  }

  /**
   * Whether the run's cancellation cannot interrupt this branch: it is shielded, or has already
   * received it. Not deterministic.
   */
  public boolean isCleaningUp() {
    return isShielded() || host.cancelReason() != null && pendingCancel() == null;
  }

  public boolean wasCancelled() {
    return outerCancelDelivered || ownCancelDelivered;
  }

  /**
   * Requests the cancellation of this branch, because another branch has decided the join. Any
   * thread.
   */
  public void cancel(String reason) {
    ownCancelReason = reason;
  }

  /** Whether this branch itself was cancelled, even if its code has yet to see that. */
  public boolean hasOwnCancel() {
    return ownCancelReason != null;
  }

  void enterShield() {
    shieldDepth++;
  }

  void leaveShield() {
    shieldDepth--;
  }

  /** Whether this branch itself, rather than an ancestor, has entered a shield. */
  public boolean hasOwnShield() {
    return shieldDepth > 0;
  }
}
