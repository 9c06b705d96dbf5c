package io.raftoral.transactions;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.base.CommitGuard;
import java.time.Duration;

/** The commit phase of one transaction of a step. The workflow waits from {@link #begin} to {@link #close}, even if it is cancelled. */
final class StepCommit implements AutoCloseable {
  private final CommitGuard guard;
  private final String name;
  private final Duration grace;
  private boolean begun;
  private boolean committed;

  StepCommit(EffectContext effect, String name, Duration grace) {
    guard = effect.progress() instanceof CommitGuard engine ? engine : CommitGuard.NONE;
    this.name = name;
    this.grace = grace;
  }

  /** Enters the commit phase, or throws to roll back if the side effect was cancelled or has timed out. */
  void begin() {
    boolean awaited = guard.beginCommit(grace);
    // Checked second: the guard defers every later interrupt.
    if (!awaited || Thread.currentThread().isInterrupted()) {
      guard.endCommit(false);
      throw new TransactionFailedException(
          "the transaction of " + name + " was rolled back, because the side effect was interrupted before the commit", null);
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
}
