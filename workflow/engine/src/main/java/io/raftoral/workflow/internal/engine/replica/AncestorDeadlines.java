package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Holds back a child while an ancestor is overdue and its timeout has yet to cancel the child.
 * After an outage, the child could otherwise ship an order that its parent is about to refund. The
 * wait records nothing. Thread-safe.
 */
final class AncestorDeadlines {
  /** Bounds the reads per child, which would otherwise be quadratic in a chain of children. */
  private static final int MAX_ANCESTORS = 32;

  static final long POLL_MS = 1_000;

  /** An ancestor that is this late counts as blocked. Its owner may be the only node that knows. */
  private static final long MAX_WAIT_MS = 5 * 60_000;

  private static final long UNKNOWN = 0;

  private final RunInfo info;
  private final RunServices services;

  /** Has this node's replica of a run check its deadline, and returns false if it is blocked. */
  private final LongPredicate enforceDeadline;

  /** No ancestor has to be awaited before this time, on the group's clock. */
  private volatile long earliestDeadlineMs = UNKNOWN;

  private volatile long waitingSinceMs = UNKNOWN;

  AncestorDeadlines(RunInfo info, RunServices services, LongPredicate enforceDeadline) {
    this.info = info;
    this.services = services;
    this.enforceDeadline = enforceDeadline;
  }

  /** Whether a child that has seen no cancellation must wait for one. Reads the store. */
  boolean mustWait() {
    long nowMs = services.clock().nowMs();
    if (nowMs < earliestDeadlineMs) {
      return false;
    }
    List<RunInfo> ancestors = ancestors();
    earliestDeadlineMs =
        ancestors.stream().mapToLong(run -> deadlineMs(run)).min().orElse(RunHead.NEVER);
    boolean overdue =
        ancestors.stream().anyMatch(run -> nowMs >= deadlineMs(run) && isAboutToTimeOut(run));
    if (!overdue) {
      waitingSinceMs = UNKNOWN;
      // The store can be ahead of this replica's notifications.
      return nowMs >= earliestDeadlineMs && !isUncancelled(info);
    }
    if (waitingSinceMs == UNKNOWN) {
      waitingSinceMs = nowMs;
    }
    return nowMs - waitingSinceMs < MAX_WAIT_MS;
  }

  /** Returns the current runs of the ancestors whose cancellation reaches this run. */
  private List<RunInfo> ancestors() {
    List<RunInfo> ancestors = new ArrayList<>();
    for (RunInfo run = parentOf(info);
        run != null && ancestors.size() < MAX_ANCESTORS;
        run = parentOf(run)) {
      ancestors.add(run);
    }
    return ancestors;
  }

  private @Nullable RunInfo parentOf(RunInfo child) {
    RunInfo.Origin origin = child.origin();
    StateReader reader = services.reader();
    RunInfo first =
        origin.onParentClose().isCancelledWithParent()
            ? reader.info(origin.parentSlot(), origin.parent())
            : null;
    RunInfo newest = first == null ? null : reader.info(first.workflowId());
    return newest != null && newest.isParentOf(child) ? newest : null;
  }

  private long deadlineMs(RunInfo run) {
    return services.permits().pauses().deadlineMs(run, services.clock().nowMs());
  }

  private boolean isAboutToTimeOut(RunInfo ancestor) {
    StateReader reader = services.reader();

    return isUncancelled(ancestor)
        && !reader.isHeld(reader.recovery(), ancestor.workflowId())
        && enforceDeadline.test(ancestor.run());
  }

  private boolean isUncancelled(RunInfo run) {
    RunHead head = services.reader().headOrNull(run.slot(), run.run());
    return head != null && !head.status().ended() && head.requests().cancelReason() == null;
  }
}
