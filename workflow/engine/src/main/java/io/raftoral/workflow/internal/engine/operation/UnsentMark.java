package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.wire.Format;

/**
 * Tells later owners that a step's first attempt is still waiting, so that its total timeout has
 * not started (decision 0135). The mark takes the place of the branch's progress report, and is
 * removed before the attempt begins. Confined to the branch's thread.
 */
final class UnsentMark {
  /** The negative of no attempt's position, because the start of the total timeout precedes it. */
  private static final long REMOVED = -1;

  private static final long FIRST_POLL_MS = 4;
  private static final long RESEND_MS = 1_000;

  private final RunEnvironment context;
  private final Branch branch;
  private final long position;
  private final boolean isUnsent;
  private boolean isSet;

  UnsentMark(RunEnvironment context, ExecutableAttempt attempt, boolean hasTotalTimeout) {
    this.context = context;
    branch = context.branch();
    position = attempt.position();
    // An older release would start the attempt without removing the mark.
    boolean applies =
        attempt.number() == 1
            && hasTotalTimeout
            && context.services().capabilities().format() >= Format.ELEVENTH;
    boolean isNew = applies && branch.journal().followsOwnOutcome(position);
    isSet = applies && !isNew && isStored();
    isUnsent = isNew || isSet;
  }

  /** Whether the step has a total timeout, and it is certain that no owner has begun it. */
  boolean isUnsent() {
    return isUnsent;
  }

  boolean isSet() {
    return isSet;
  }

  /** Sets or removes the mark of an unsent attempt, and waits until that is applied. */
  void set(boolean isWaiting) {
    if (!isUnsent || isSet == isWaiting) {
      return;
    }
    branch.journal().awaitOutputCommit();
    long pollMs = FIRST_POLL_MS;
    do {
      if (pollMs == FIRST_POLL_MS || pollMs == RESEND_MS) {
        propose(isWaiting ? -position : REMOVED);
      }
      branch.pause(pollMs);
      pollMs = Math.min(2 * pollMs, RESEND_MS);
    } while (isStored() != isWaiting);
    isSet = isWaiting;
  }

  private void propose(long first) {
    context
        .services()
        .propose(
            new Command.Progress(
                context.services().clock().nowMs(),
                context.info().run(),
                context.info().slot(),
                branch.path(),
                branch.effects().epoch(),
                branch.journal().nextPosition(),
                first,
                new byte[0]));
  }

  private boolean isStored() {
    return context.services().reader().progress(context.info(), branch.path(), -position) != null;
  }
}
