package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.proto.v1.WorkflowProto.ChildVisit;
import io.raftoral.proto.v1.WorkflowProto.ChildVisits;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.codec.KeyLayout;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.engine.state.store.DeferredWork;
import io.raftoral.workflow.internal.engine.state.store.OpenRun;
import io.raftoral.workflow.internal.engine.state.store.StateWriter;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Passes a run's end or cancellation on to its descendants, depth first and oldest child first.
 *
 * <p>A {@link ChildVisit} that exceeds the command's budget is stored, and later steps continue it.
 * Meanwhile, a run {@linkplain #catchUp catches up} with the stored visits before any command or
 * queue acts on it. A stored visit may therefore reach a child twice, which changes nothing.
 */
final class ChildCascade {

  private final StateWriter writer;
  private final Signals signals;

  private record Frame(ChildVisit visit, Iterator<byte[]> childKeys) {}

  /** Recursion would overflow the stack on a long chain of children. Empty between commands. */
  private final Deque<Frame> stack = new ArrayDeque<>();

  /** One entry can make thousands of runs catch up, so they leave their children to the steps. */
  private boolean isCatchingUp;

  ChildCascade(StateWriter writer, Signals signals) {
    this.writer = writer;
    this.signals = signals;
  }

  /**
   * Visits the open children of a run that has just ended or been cancelled. Called from such a
   * visit, it postpones the children until that visit returns.
   */
  void visitChildren(OpenRun parent) {
    if (!parent.mayHaveChildren() && !parent.info.lineage().inheritsChildren()) {
      return;
    }
    boolean isNested = !stack.isEmpty();
    for (long family : families(parent.info)) {
      begin(parent, family);
    }
    while (!isNested && !stack.isEmpty()) {
      Frame frame = stack.getFirst();
      if (!frame.childKeys.hasNext()) {
        stack.pop();
      } else if (writer.deferred.hasBudget()) {
        visit(frame.visit, frame.childKeys.next());
      } else {
        defer(stack.pop().visit);
      }
    }
  }

  /** A restarted run is also responsible for the children of its source run. */
  private List<Long> families(RunInfo parent) {
    List<Long> families = new ArrayList<>();
    for (RunInfo run = parent; run != null; run = writer.lineages().restartSource(run)) {
      families.add(run.family());
    }
    // In older formats, a repeated visit counts in the child's revision.
    return writer.deferred.isLimited() ? families.stream().distinct().toList() : families;
  }

  private void begin(OpenRun parent, long family) {
    List<byte[]> children = childKeys(writer.keys.children(parent.info.slot(), family));
    if (children.isEmpty()) {
      return;
    }
    ChildVisit.Builder visit =
        ChildVisit.newBuilder()
            .setSlot(parent.info.slot())
            .setFamily(family)
            .setParentRun(parent.info.run())
            .setParentId(parent.info.workflowId())
            .setParentStatus(RecordCodec.status(parent.head().status()))
            .setBeforeRun(writer.meta.nextRun());
    String reason = parent.asks().cancelReason();
    if (reason != null) {
      visit.setCancelReason(reason);
    }
    if (canAfford(children) && stored(family).isEmpty()) {
      writer.deferred.charge(cost(children));
      children.sort(Comparator.comparingLong(KeyLayout::childRun));
      stack.push(new Frame(visit.build(), children.iterator()));
    } else {
      writer.deferred.chargeRead(cost(children));
      defer(visit.build());
    }
  }

  /** Reads the child index up to the first child that exceeds the budget. */
  private List<byte[]> childKeys(KeyLayout.Range range) {
    List<byte[]> keys = new ArrayList<>();
    writer.scan(range, (key, _) -> keys.add(key) && canAfford(keys));
    return keys;
  }

  private boolean canAfford(List<byte[]> children) {
    return !isCatchingUp && writer.deferred.canAfford(cost(children));
  }

  private static long cost(List<byte[]> children) {
    return (long) children.size() * DeferredWork.RUN_BYTES;
  }

  private List<ChildVisit> stored(long family) {
    return decode(writer.deferred.get(writer.keys.childVisits(family)));
  }

  private static List<ChildVisit> decode(byte @Nullable [] stored) {
    return stored == null
        ? new ArrayList<>()
        : new ArrayList<>(RecordCodec.parse(ChildVisits.parser(), stored).getVisitsList());
  }

  private void store(long family, List<ChildVisit> visits) {
    byte[] key = writer.keys.childVisits(family);
    if (visits.isEmpty()) {
      writer.delete(key);
    } else {
      writer.deferred.put(key, ChildVisits.newBuilder().addAllVisits(visits).build().toByteArray());
    }
  }

  private void defer(ChildVisit visit) {
    markChildrenCancelled(visit);
    List<ChildVisit> visits = stored(visit.getFamily());
    visits.add(visit);
    store(visit.getFamily(), visits);
  }

  /** Whether a run's end or cancellation has yet to reach some of its children. */
  boolean isVisitingChildrenOf(RunInfo run) {
    return writer.deferred.isPending()
        && families(run).stream().anyMatch(family -> !stored(family).isEmpty());
  }

  /** Continues stored visits until the budget is spent. */
  void step() {
    for (long family = 0; writer.deferred.hasBudget(); ) {
      List<ChildVisit> visits = decode(writer.deferred.first(writer.keys.childVisitsFrom(family)));
      if (visits.isEmpty()) {
        return;
      }
      ChildVisit visit = visits.removeFirst();
      family = visit.getFamily();
      byte[] next = resume(visit);
      if (next != null) {
        Command.RunRef child =
            new Command.RunRef(KeyLayout.childRun(next), KeyLayout.childSlot(next));
        visits.addFirst(visit.toBuilder().setNextChild(RecordCodec.ref(child)).build());
      }
      store(family, visits);
      writer.deferred.charge(DeferredWork.RUN_BYTES);
    }
  }

  /** Returns the key of the first child that is left, or null if the visit is complete. */
  private byte @Nullable [] resume(ChildVisit visit) {
    Command.RunRef from = RecordCodec.ref(visit.getNextChild());
    for (byte[] key :
        childKeys(writer.keys.childrenFrom(visit.getSlot(), visit.getFamily(), from))) {
      if (!writer.deferred.canAfford(DeferredWork.RUN_BYTES)) {
        return key;
      }
      writer.deferred.charge(DeferredWork.RUN_BYTES);
      visit(visit, key);
    }
    return null;
  }

  /**
   * Applies stored visits to a run's ancestors and then to it. Returns whether any run changed, or
   * a visit may be stored beyond the limit of ancestors.
   */
  boolean catchUp(Command.RunRef ref) {
    int events = writer.events.size();
    Deque<OpenRun> path = new ArrayDeque<>();
    for (OpenRun run = writer.openRun(ref.slot(), ref.run());
        run != null && path.size() < DeferredWork.MAX_ANCESTORS;
        run = writer.openParent(run.info)) {
      path.push(run);
    }
    isCatchingUp = true;
    for (OpenRun run : path) {
      stored(run.info.origin().parent()).forEach(visit -> visit(visit, run));
    }
    isCatchingUp = false;
    return writer.events.size() > events
        || path.size() == DeferredWork.MAX_ANCESTORS
            && writer.deferred.first(writer.keys.childVisitsFrom(0)) != null;
  }

  private void visit(ChildVisit visit, byte[] childKey) {
    OpenRun child = writer.openRun(KeyLayout.childSlot(childKey), KeyLayout.childRun(childKey));
    if (child != null) {
      visit(visit, child);
    }
  }

  private void visit(ChildVisit visit, OpenRun child) {
    if (child.isEnded() || child.info.run() >= visit.getBeforeRun()) {
      return;
    }
    writer.deferred.chargeRead(child.info.inputBytes());
    writer.deferred.charge(child.headerChars() + visit.getCancelReason().length());
    RunStatus parentStatus = RecordCodec.status(visit.getParentStatus());
    if (parentStatus.ended()) {
      close(visit, parentStatus, child);
    } else if (child.info.origin().onParentClose().isCancelledWithParent()) {
      markChildrenCancelled(visit);
      cancel(child, visit.getCancelReason());
    }
  }

  /**
   * Makes a cancelled parent wait for the cleanup of a child that it awaits. The command that
   * cancels the parent must do this, because the parent's code reacts before any later step.
   */
  private void markChildrenCancelled(ChildVisit visit) {
    OpenRun parent = writer.openRun(visit.getSlot(), visit.getParentRun());
    if (parent != null && parent.asks().childrenCancelledMs() == 0) {
      parent.asks(parent.asks().withChildrenCancelled(writer.clockMs()));
    }
  }

  private void cancel(OpenRun child, String reason) {
    if (child.asks().cancelReason() == null || !writer.deferred.isPending()) {
      signals.requestCancel(child, reason);
    }
  }

  /** Applies a child's parent-close policy. */
  private void close(ChildVisit visit, RunStatus parentStatus, OpenRun child) {
    String reason = "its parent " + visit.getParentId() + " ended";
    boolean terminated = parentStatus == RunStatus.TERMINATED;
    boolean failed = parentStatus == RunStatus.FAILED || parentStatus == RunStatus.TIMED_OUT;
    switch (child.info.origin().onParentClose()) {
      case TERMINATE -> signals.endAndCloseChildren(child, RunStatus.TERMINATED, reason);
      case REQUEST_CANCEL -> cancel(child, reason);
      case ABANDON -> {}
      case CANCEL_WITH_PARENT_OR_AT_END -> {
        if (terminated) {
          signals.endAndCloseChildren(child, RunStatus.TERMINATED, reason);
        } else if (!visit.hasCancelReason()) {
          if (!failed && child.asks().cancelReason() == null) {
            warnOfUnawaitedChild(visit, child);
          }
          cancel(child, reason);
        }
      }
      case CANCEL_WITH_PARENT -> {
        boolean mayBeCompensating = visit.hasCancelReason() || child.asks().cancelReason() != null;
        if (!mayBeCompensating && failed) {
          cancel(child, reason);
        } else if (terminated || !mayBeCompensating) {
          if (!terminated && !writer.isQueued(child)) {
            warnOfSkippedCompensations(visit, child);
          }
          signals.endAndCloseChildren(child, RunStatus.TERMINATED, reason);
        }
      }
    }
  }

  /** The parent may have meant the child to finish. */
  private void warnOfUnawaitedChild(ChildVisit visit, OpenRun child) {
    // Older formats must charge the same work as older releases do.
    RunInfo parent =
        OldLogRule.EDITION_3.isIn(writer.meta.format())
            ? writer.info(visit.getSlot(), visit.getParentRun())
            : null;
    if (parent == null) {
      return;
    }
    writer.deferred.chargeRead(parent.inputBytes());
    if (parent.has(RecordedRule.UNAWAITED_CHILD_WARNINGS)) {
      writer.warnings.add(
          parent.withoutLargeInput(),
          RunWarning.CHILD_CANCELLED,
          "the end of this run cancelled its open child \""
              + child.info.workflowId()
              + "\"; await the child's result, or start it with a ParentClosePolicy:"
              + " ABANDON lets it finish, and REQUEST_CANCEL cancels it without this warning");
    }
  }

  /** Only the child's threads know whether it is in a saga. */
  private void warnOfSkippedCompensations(ChildVisit visit, OpenRun child) {
    RunInfo parent = writer.info(visit.getSlot(), visit.getParentRun());
    if (parent != null && OldLogRule.SKIPPED_COMPENSATION_WARNINGS.isIn(writer.meta.format())) {
      writer.deferred.chargeRead(parent.inputBytes());
      writer.warnings.add(
          parent.withoutLargeInput(),
          RunWarning.CODE,
          "the end of this run terminated its open child \""
              + child.info.workflowId()
              + "\" without running any compensations; await the child's result, or start it with a"
              + " ParentClosePolicy: REQUEST_CANCEL lets it compensate, and ABANDON lets it finish");
    }
  }
}
