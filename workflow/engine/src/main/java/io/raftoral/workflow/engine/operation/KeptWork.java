package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.engine.replica.BranchSagas;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;

/**
 * Reports the steps and children outside any saga that outlast a cancellation. Its answers depend
 * on the state of other runs, so they may only decide warnings.
 */
final class KeptWork {
  /** How many of a child's last entries are searched for its cancellation. */
  private static final int MAX_CLEANUP_ENTRIES = 50;

  enum ChildEnd {
    /** The child completed, and its code never received the cancellation. */
    IGNORED_CANCEL,

    /** The child caught the cancellation and returned, so it reports its own steps. */
    HANDLED_CANCEL,

    OTHER
  }

  private KeptWork() {}

  /** Called on the main branch, before the run's end is recorded. */
  static void report(RunContext context, boolean completes) {
    BranchSagas sagas = context.branch().sagas();
    if (!context.warnsOfUnaccountedSteps() || sagas.unsettledSteps().hasCleanup()) {
      return;
    }
    String child = context.children().findCompletedDespiteCancel();
    if (child != null) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "child \""
              + child
              + "\" completed although it was cancelled, and the code never received its result;"
              + " check whether its work must be undone. Give the child a saga, or start it in one");
    }
    if (context.wasCancelled()) {
      sagas.unsettledSteps().warnAboutLostOutcomes(context::warn);
    }
    String step = sagas.lateStep;
    if (step != null && (context.wasCancelled() || completes && hasOutlastedParent(context))) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "step "
              + step
              + " succeeded after a cancellation that stopped "
              + (context.wasCancelled() ? "the code" : "the parent")
              + ", and no saga undoes it; check whether it must be undone."
              + " Put it in a saga, or set finishOnCancel = false if it changes nothing");
    }
  }

  /** An open parent reports its child itself, unless it receives the result or compensates. */
  private static boolean hasOutlastedParent(RunContext context) {
    RunInfo.Origin origin = context.info().origin();
    if (!origin.onParentClose().isCancelledWithParent()
        || context.incarnation.host().requests().cancelReason() == null) {
      return false;
    }
    RunHead parent = context.services().reader().headOrNull(origin.parentSlot(), origin.parent());
    return parent == null || parent.status().ended();
  }

  static ChildEnd endOfChild(RunContext context, String id) {
    StateReader reader = context.services().reader();
    RunInfo child = reader.lineages().child(context.info(), id);
    RunHead head = child == null ? null : reader.headOrNull(child.slot(), child.run());
    String reason = head == null ? null : head.requests().cancelReason();
    if (child == null || head == null || reason == null || head.status() != RunStatus.COMPLETED) {
      return ChildEnd.OTHER;
    }
    Outcome cancelled = new Outcome.Cancelled(reason);
    return reader.newestEntries(child, head.main().next(), MAX_CLEANUP_ENTRIES).stream()
            .anyMatch(entry -> cancelled.equals(entry.outcome()))
        ? ChildEnd.HANDLED_CANCEL
        : ChildEnd.IGNORED_CANCEL;
  }
}
