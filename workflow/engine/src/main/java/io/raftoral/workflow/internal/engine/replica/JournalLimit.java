package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RunLimits;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import org.jspecify.annotations.Nullable;

/**
 * Applies the journal limit to one branch. A <i>bounded</i> {@code all} has more branches than its
 * concurrency limit. Those branches are its <i>items</i>. Items and compensations get extra
 * capacity. Confined to the branch's thread.
 */
public final class JournalLimit {
  /**
   * The positions that items of bounded {@code all} calls may use, as a multiple of the journal
   * limit.
   */
  private static final int ITEM_ALLOWANCE = 20;

  /** A bounded {@code all} is refused unless the journal can hold this many positions per item. */
  private static final int POSITIONS_PER_ITEM = 10;

  /** Ends the message of that refusal. The wording is fixed, because replay recognizes it. */
  private static final String NO_ITEM_STARTED =
      "; none was started. Split the work into several runs";

  private final Branch branch;
  private final RunHost host;
  private final RunLimits limits;

  /** Remembers that the limit was reached. A handler uses that of the branch that registered it. */
  private final JournalLimit home;

  /** Whether the branch is, or descends from, an item of a bounded {@code all}. */
  private final boolean item;

  /** The error message, set once the journal is full. */
  private @Nullable String limitReached;

  /**
   * The error message, set once the extra journal capacity for saga compensation is exhausted too.
   */
  private @Nullable String compensationLimitReached;

  JournalLimit(
      Branch branch,
      RunHost host,
      RunLimits limits,
      @Nullable JournalLimit parent,
      BranchScope.Kind kind) {
    this.branch = branch;
    this.host = host;
    this.limits = limits;
    home = kind == BranchScope.Kind.HANDLER && parent != null ? parent : this;
    item = kind == BranchScope.Kind.ITEM || parent != null && parent.item;
  }

  /** Throws again if the code has already been told that the journal is full. */
  void checkNotReached() {
    String message = hasCompensationCapacity() ? home.compensationLimitReached : home.limitReached;
    if (message != null) {
      throw new LimitExceededException(message);
    }
  }

  /** The outcome of an operation that finds the journal full. */
  Outcome fullJournal() {
    return new Outcome.LimitReached(
        "the journal of "
            + host.info().workflowId()
            + " has reached its limit of "
            + (maxJournal() + (item ? itemAllowance() : 0))
            + " positions; split the work into several runs");
  }

  /** Records that the code has reached the limit, and returns the exception to throw. */
  LimitExceededException deliver(String message) {
    if (message.endsWith(NO_ITEM_STARTED)
        && host.info().has(RecordedRule.STEPS_AFTER_REFUSED_ITEMS)) {
      return new LimitExceededException(message);
    }
    if (hasCompensationCapacity()) {
      home.compensationLimitReached = message;
    } else {
      home.limitReached = message;
    }
    return new LimitExceededException(message);
  }

  /** Whether the journal has no capacity for another operation. */
  public boolean isJournalFull() {
    // Two positions are reserved, for LimitReached and the run's end. A timer that fires may use
    // one more.
    Incarnation incarnation = branch.incarnation();
    long exemptPositions =
        item ? itemAllowance() : Math.min(itemAllowance(), incarnation.itemPositionCount());
    return incarnation.positionCount() - exemptPositions - incarnation.exemptPositionCount() + 2
        >= maxJournal();
  }

  private long itemAllowance() {
    return (long) ITEM_ALLOWANCE * limits.maxJournal();
  }

  /** Returns the outcome of a bounded {@code all} whose items may not fit, or else null. */
  public @Nullable Outcome refuseItems(int count) {
    long remaining = itemAllowance() + maxJournal() - branch.incarnation().positionCount();
    long maxItems = remaining / POSITIONS_PER_ITEM;
    return count <= maxItems
        ? null
        : new Outcome.LimitReached(
            "the journal of "
                + host.info().workflowId()
                + " has capacity for "
                + maxItems
                + " more items, not "
                + count
                + NO_ITEM_STARTED);
  }

  boolean isItem() {
    return item;
  }

  /** The journal limit, which is doubled for saga compensation. */
  private long maxJournal() {
    return hasCompensationCapacity() ? 2L * limits.maxJournal() : limits.maxJournal();
  }

  /**
   * Whether the branch is compensating and gets extra journal capacity. Runs of the first format
   * get none.
   */
  private boolean hasCompensationCapacity() {
    return branch.sagas().isCompensating() && host.info().has(RecordedRule.COMPENSATION_AT_LIMITS);
  }
}
