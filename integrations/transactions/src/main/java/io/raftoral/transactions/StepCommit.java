package io.raftoral.transactions;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.internal.support.CommitGuard;
import java.time.Duration;

/**
 * Tracks the commit phase of a transactional step ({@code Transactions.once}). The workflow waits
 * from {@link #begin} to {@link #close}, even if it is cancelled, so that it does not continue
 * while the commit is in flight.
 */
final class StepCommit implements AutoCloseable {
  private final CommitGuard guard;
  private final String name;
  private final String effectName;
  private final Duration gracePeriod;
  private boolean begun;
  private boolean committed;

  StepCommit(EffectContext effect, String name, Duration gracePeriod) {
    guard = effect.progress() instanceof CommitGuard engineGuard ? engineGuard : CommitGuard.NONE;
    this.name = name;
    effectName = effect.effect();
    this.gracePeriod = gracePeriod;
  }

  /**
   * Enters the commit phase, or throws to roll back if the side effect was cancelled or has timed
   * out.
   */
  void begin() {
    boolean mayCommit = guard.beginCommit(gracePeriod);
    // Check for an interrupt only after beginCommit, because the guard defers all later interrupts.
    if (!mayCommit || Thread.currentThread().isInterrupted()) {
      guard.endCommit(false);
      throw new TransactionFailedException(
          "the transaction of "
              + name
              + " was rolled back, because the side effect was interrupted before the commit",
          null);
    }
    begun = true;
  }

  /** Whether the database may have received the commit. */
  boolean hasBegun() {
    return begun;
  }

  void succeeded() {
    committed = true;
  }

  @Override
  public void close() {
    if (begun) {
      guard.endCommit(committed);
    }
  }

  String lastRequestId() {
    return guard.lastRequestId();
  }

  String effectName() {
    return effectName;
  }
}
