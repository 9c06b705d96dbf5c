package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.RunRef;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.ChildPolicy;
import io.raftoral.workflow.internal.engine.state.model.Lineage;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunHead;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * What the {@link WorkLedger} knows about a run's children and its parent. The answers depend on
 * the state of other runs, so they may only decide warnings. Thread-safe.
 */
public final class ChildWork {
  /** How many of a child's last entries are searched for its cancellation. */
  private static final int MAX_CLEANUP_ENTRIES = 50;

  /** What a child that was cancelled has left behind. */
  public enum ChildEnd {
    /** The child completed, and its code never received the cancellation. */
    IGNORED_CANCEL,

    /** The child completed, and was never cancelled. */
    NOT_CANCELLED,

    /** The child caught the cancellation, and returned without a further step. */
    CAUGHT_CANCEL,

    /** The child has only read, or has caught the cancellation and cleaned up. */
    NOTHING_LEFT,

    OTHER
  }

  /** A warning that a child has left to this run. */
  record Passed(String id, RunRef child, String warning) {}

  /** The children that were started in sagas, by workflow ID. */
  final Map<String, Coverage.Unit> units = new ConcurrentHashMap<>();

  private final StateReader reader;
  private final RunInfo info;

  /** The children whose steps a compensation of this run's parent could overtake. */
  private final Set<String> descendants = ConcurrentHashMap.newKeySet();

  /** The children whose remainder is in the ledger, or was. The store may not show that yet. */
  private final Set<RunRef> taken = ConcurrentHashMap.newKeySet();

  private volatile @Nullable Boolean isInParentSaga;

  ChildWork(StateReader reader, RunInfo info) {
    this.reader = reader;
    this.info = info;
  }

  void onStarted(String id, boolean followsParent) {
    if (followsParent && info.origin().onParentClose().isCancelledWithParent()) {
      descendants.add(id);
    }
  }

  boolean isFirstRunOfChild() {
    return info.origin().parent() != RunInfo.Origin.NO_RUN && info.lineage().equals(Lineage.NONE);
  }

  /** Whether a saga of an ancestor encloses this run, and will receive its remainder. */
  boolean isInParentSaga() {
    Boolean known = isInParentSaga;
    if (known == null) {
      known =
          isFirstRunOfChild() && reader.warningRecord(info.slot(), info.run()).getInParentSaga();
      isInParentSaga = known;
    }
    return known;
  }

  /** Returns what these children have passed on, each only once. */
  List<Passed> takePassed(Predicate<String> ids) {
    List<Passed> passed = new ArrayList<>();
    for (RunRef ref : reader.warningRecord(info.slot(), info.run()).getPassingChildrenList()) {
      RunInfo child = taken.contains(ref) ? null : reader.info(ref.getSlot(), ref.getRun());
      if (child != null && ids.test(child.workflowId()) && taken.add(ref)) {
        for (String each : reader.warningRecord(child.slot(), child.run()).getPassedList()) {
          passed.add(new Passed(child.workflowId(), ref, each));
        }
      }
    }
    return passed;
  }

  /** Whether a step of a descendant may still take effect, although no warning says so. */
  boolean mayTakeEffect() {
    return findOpen(descendants) != null || findInDoubt(descendants) != null;
  }

  @Nullable String findOpen(Collection<String> ids) {
    return ids.stream().filter(this::isOpen).findFirst().orElse(null);
  }

  /** A child whose start is still in flight is open too. */
  public boolean isOpen(String id) {
    RunInfo child = reader.info(id);
    return child == null || reader.isOpen(id, child.run());
  }

  /** Returns a child that has ended with an unreported step that may still take effect, or null. */
  @Nullable String findInDoubt(Collection<String> ids) {
    return ids.stream().filter(this::hasEndedInDoubt).findFirst().orElse(null);
  }

  private boolean hasEndedInDoubt(String id) {
    RunInfo child = reader.info(id);
    RunHead head = child == null ? null : reader.headOrNull(child.slot(), child.run());
    if (child == null || head == null || !head.status().ended()) {
      return false;
    }
    EntryNotes notes = lastNotes(child, head);
    return notes.getEffectInFlight() || notes.getHasUnsettledSteps();
  }

  private EntryNotes lastNotes(RunInfo run, RunHead head) {
    List<Outcome.JournalEntry> last = reader.newestEntries(run, head.main().next(), 1);
    return last.isEmpty() ? EntryNotes.getDefaultInstance() : last.getFirst().tag().notes();
  }

  /** Whether a child that has ended without a result may have left a step in effect. */
  boolean hasKeptSteps(String id) {
    RunInfo child = reader.lineages().child(info, id);
    RunHead head = child == null ? null : reader.headOrNull(child.slot(), child.run());
    return child != null
        && head != null
        && (head.status() == RunStatus.TERMINATED && info.has(RecordedRule.SAGAS_RESOLVE_DOUBT)
            || lastNotes(child, head).getKeptSteps());
  }

  public ChildEnd endOf(String id) {
    RunInfo child = reader.lineages().child(info, id);
    RunHead head = child == null ? null : reader.headOrNull(child.slot(), child.run());
    if (child == null || head == null || head.status() != RunStatus.COMPLETED) {
      return ChildEnd.OTHER;
    }
    if (lastNotes(child, head).getChangedNothing()) {
      return ChildEnd.NOTHING_LEFT;
    }
    String reason = head.requests().cancelReason();
    if (reason == null) {
      return ChildEnd.NOT_CANCELLED;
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
        ? ChildEnd.NOTHING_LEFT
        : ChildEnd.CAUGHT_CANCEL;
  }

  /**
   * Whether the parent that has cancelled this run will never report it. An open parent reports the
   * children that it has started, unless it compensates.
   */
  public boolean hasOutlastedParent() {
    ChildPolicy policy = info.origin().onParentClose();
    if (!policy.isCancelledWithParent() && policy != ChildPolicy.REQUEST_CANCEL) {
      return false;
    }
    RunInfo parent = reader.lineages().currentParent(info);
    RunHead head = parent == null ? null : reader.headOrNull(parent.slot(), parent.run());
    if (parent == null || head == null || head.status().ended()) {
      return true;
    }
    boolean isInherited = info.run() < parent.run();
    return isInherited && head.requests().cancelReason() != null;
  }
}
