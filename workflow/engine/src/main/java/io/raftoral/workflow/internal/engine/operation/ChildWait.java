package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.replica.BranchScope;
import io.raftoral.workflow.internal.engine.replica.ChildWork.ChildEnd;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Result;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One branch's wait for the end of a child.
 *
 * <p>The applier cancels a child together with its parent. The owner then withholds the
 * cancellation from the waiting branch until the child has compensated. This only delays an
 * outcome, so replay does not depend on it.
 */
final class ChildWait implements Branch.AwaitedEvent {
  /**
   * How long a race waits for the children of its losers. A stored run also limits its other waits
   * for a cancelled child, which leaves it half of the hour after a timeout for its own steps.
   */
  private static final long COMPENSATION_WAIT_MS = 30 * 60_000;

  private static final long NOT_CANCELLED = 0;

  private final RunEnvironment context;
  private final StateReader reader;
  private final RunInfo parent;
  private final BranchScope scope;
  private final String id;

  /** When the wait ends without the child's end. */
  private final long untilMs;

  private volatile long deferredUntilMs = RunHead.NEVER;
  private boolean hasWarned;

  ChildWait(RunEnvironment context, String id, long untilMs) {
    this.context = context;
    this.id = id;
    this.untilMs = untilMs;
    reader = context.services().reader();
    parent = context.info();
    scope = context.branch().scope();
  }

  @Override
  public String awaitedChildId() {
    return id;
  }

  @Override
  public long deadlineMs() {
    return Math.min(untilMs, deferredUntilMs);
  }

  @Override
  public boolean defersCancel() {
    RunInfo child = reader.info(id);
    if (child == null || !parent.isParentOf(child)) {
      return false;
    }
    if (hasFinished(reader.head(child))) {
      return cancelledWithParentMs(child) != NOT_CANCELLED && hasOutlastedCancel();
    }
    long cancelledMs = cancelledWithParentMs(child);
    if (cancelledMs == NOT_CANCELLED) {
      return false;
    }
    // Shielded code can only be cancelled by a race of its own, which limits this very wait.
    if (scope.cancellation().isShielded()) {
      if (context.has(RecordedRule.LOSERS_STOP)) {
        return false;
      }
      if (!hasWarned) {
        hasWarned = true;
        context.warn(
            RunWarning.CODE,
            "a shielded branch that lost a race kept waiting for child \""
                + id
                + "\" to compensate; new runs end that wait");
      }
    }
    deferredUntilMs = waitEndMs(context, cancelledMs, false);
    return context.services().clock().nowMs() < deferredUntilMs;
  }

  /** When a run stops waiting for the children that were cancelled at this time. */
  static long waitEndMs(RunEnvironment context, long cancelledMs, boolean isRace) {
    if (context.has(RecordedRule.UNLIMITED_CLEANUP)) {
      return isRace ? cancelledMs + COMPENSATION_WAIT_MS : RunHead.NEVER;
    }
    long latestStartMs =
        context
            .branch()
            .incarnation()
            .host()
            .requests()
            .compensationStartMs(context.info().origin().deadlineMs());
    return Math.min(cancelledMs, latestStartMs) + COMPENSATION_WAIT_MS;
  }

  /**
   * Lets the parent collect the results of several finished children without a commit between them.
   */
  @Override
  public @Nullable Outcome pollBeforeCommit() {
    RunInfo child = reader.info(id);
    // The ID may still belong to a child of the previous run, which a start in flight is about to
    // replace.
    return child == null
            || child.origin().parent() != parent.family()
            || reader.isChildFromBeforeRestart(parent, child)
        ? null
        : outcomeIfEnded(child);
  }

  @Override
  public @Nullable Outcome poll() {
    RunInfo child = reader.lineages().child(parent, id);
    if (child == null) {
      return new Outcome.ChildEnded(
          id,
          new Result.Failure(
              IllegalStateException.class.getName(),
              "it was not started: its id belongs to a run that this one has not started",
              List.of()));
    }
    Outcome ended = outcomeIfEnded(child);
    long nowMs = context.services().clock().nowMs();
    return ended == null && nowMs >= untilMs ? new Outcome.TimerFired(nowMs) : ended;
  }

  private @Nullable Outcome outcomeIfEnded(RunInfo child) {
    RunHead head = reader.head(child);
    if (!hasFinished(head)) {
      return null;
    }
    if (cancelledWithParentMs(child) != NOT_CANCELLED
        && !scope.cancellation().isCleaningUp()
        && !hasOutlastedCancel()) {
      // The store is ahead of the run's notifications. The next notification delivers the parent's
      // cancellation. The workflow code must see that cancellation, rather than the end of the
      // child that it caused.
      return null;
    }
    Result result = reader.result(child, head);

    return new Outcome.ChildEnded(id, result, head.status());
  }

  /** Whether the run's cancellation came too late for the child, whose result then counts. */
  private boolean hasOutlastedCancel() {
    if (!context.has(RecordedRule.SAGAS_RESOLVE_DOUBT)
        || scope.cancellation().isOwnCancelPending()) {
      return false;
    }
    ChildEnd end = context.branch().incarnation().ledger().children().endOf(id);
    return end == ChildEnd.IGNORED_CANCEL || end == ChildEnd.NOT_CANCELLED;
  }

  private long cancelledWithParentMs(RunInfo child) {
    RunHead head =
        child.origin().onParentClose().isCancelledWithParent()
            ? reader.headOrNull(parent.slot(), parent.run())
            : null;
    return head == null ? NOT_CANCELLED : head.requests().childrenCancelledMs();
  }

  private static boolean hasFinished(RunHead head) {
    return head.status().ended() && head.status() != RunStatus.CONTINUED_AS_NEW;
  }
}
