package io.raftoral.workflow.engine.operation;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.engine.replica.BranchSagas;
import io.raftoral.workflow.engine.state.model.ChildPolicy;
import io.raftoral.workflow.engine.state.model.Outcome;
import io.raftoral.workflow.engine.state.model.RunHead;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import java.util.List;
import org.jspecify.annotations.Nullable;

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

    /** The child caught the cancellation, and returned without a further step. */
    CAUGHT_CANCEL,

    /** The child caught the cancellation, and returned after its cleanup. */
    CLEANED_UP,

    OTHER
  }

  private KeptWork() {}

  /**
   * Called on the main branch, before the run's end is recorded.
   *
   * @param child a child that has completed despite its cancellation, or null
   */
  static void report(RunEnvironment context, @Nullable String child, boolean completes) {
    BranchSagas sagas = context.branch().sagas();
    if (sagas.unsettledSteps().hasCleanup()) {
      return;
    }
    boolean wasCancelled = context.branch().cancellation().wasCancelled();
    if (child != null) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "child \""
              + child
              + "\" completed although it was cancelled, and the code never received its result;"
              + " check whether its work must be undone. Give the child a saga, or start it in one");
    }
    if (wasCancelled) {
      sagas.unsettledSteps().warnAboutLostOutcomes(context::warn);
    }
    String step = sagas.lateStep;
    if (step != null && (wasCancelled || completes && hasOutlastedParent(context))) {
      context.warn(
          RunWarning.OUTCOME_UNKNOWN,
          "step "
              + step
              + " succeeded after a cancellation that stopped "
              + (wasCancelled ? "the code" : "the parent")
              + ", and no saga undoes it; check whether it must be undone."
              + " Put it in a saga, or set finishOnCancel = false if it changes nothing");
    }
  }

  /** An open parent reports the children that it has started, unless it compensates. */
  private static boolean hasOutlastedParent(RunEnvironment context) {
    RunInfo.Origin origin = context.info().origin();
    if (!(origin.onParentClose().isCancelledWithParent()
            || origin.onParentClose() == ChildPolicy.REQUEST_CANCEL)
        || context.incarnation.host().requests().cancelReason() == null) {
      return false;
    }
    StateReader reader = context.services().reader();
    RunInfo parent = reader.lineages().currentParent(context.info());
    RunHead head = parent == null ? null : reader.headOrNull(parent.slot(), parent.run());
    if (parent == null || head == null || head.status().ended()) {
      return true;
    }
    boolean isInherited = context.info().run() < parent.run();
    return isInherited && head.requests().cancelReason() != null;
  }

  static ChildEnd endOfChild(RunEnvironment context, String id) {
    StateReader reader = context.services().reader();
    RunInfo child = reader.lineages().child(context.info(), id);
    RunHead head = child == null ? null : reader.headOrNull(child.slot(), child.run());
    String reason = head == null ? null : head.requests().cancelReason();
    if (child == null || head == null || reason == null || head.status() != RunStatus.COMPLETED) {
      return ChildEnd.OTHER;
    }
    Outcome cancelled = new Outcome.Cancelled(reason);
    List<Outcome> sinceCancel =
        reader.newestEntries(child, head.main().next(), MAX_CLEANUP_ENTRIES).stream()
            .map(Outcome.JournalEntry::outcome)
            .dropWhile(outcome -> !cancelled.equals(outcome))
            .toList();
    if (sinceCancel.isEmpty()) {
      return ChildEnd.IGNORED_CANCEL;
    }
    return sinceCancel.stream()
            .anyMatch(
                each -> each instanceof Outcome.EffectDone || each instanceof Outcome.ChildEnded)
        ? ChildEnd.CLEANED_UP
        : ChildEnd.CAUGHT_CANCEL;
  }
}
