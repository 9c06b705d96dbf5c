package io.raftoral.workflow.internal.engine.state.store;

import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.proto.v1.WorkflowProto.RunRef;
import io.raftoral.proto.v1.WorkflowProto.RunWarnings;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import io.raftoral.workflow.internal.engine.state.model.OldLogRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome.InboxEntry;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.wire.CompletionToken;
import io.raftoral.workflow.internal.wire.Format;
import io.raftoral.workflow.internal.wire.WarningCodec;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Stores the warnings of runs. Equal warnings are counted. */
public final class WarningTable {
  /** Further warnings of a kind are counted under {@link #OTHERS}. */
  public static final int MAX_PER_KIND = 10;

  /** Further children keep their warnings, which bounds the work at their parent's end. */
  private static final int MAX_PASSING_CHILDREN = 1_000;

  private static final int CHILDREN_PER_WARNING = 10_000;

  private static final String OTHERS = "further warnings of this kind";

  private final StateWriter writer;

  WarningTable(StateWriter writer) {
    this.writer = writer;
  }

  public void add(RunInfo run, String kind, String message) {
    add(run, new RunWarning(kind, message, 1));
  }

  public void add(RunInfo run, RunWarning warning) {
    if (!OldLogRule.RUN_WARNINGS.isIn(writer.meta.format())) {
      return;
    }
    RunWarnings record = recordOf(run);
    List<RunWarning> all = new ArrayList<>(WarningCodec.decode(record));
    List<RunWarning> ofKind =
        all.stream().filter(each -> each.kind().equals(warning.kind())).toList();
    RunWarning earlier =
        ofKind.stream()
            .filter(
                each -> each.message().equals(warning.message()) || each.message().equals(OTHERS))
            .findFirst()
            .orElse(null);
    if (earlier == null) {
      all.add(
          ofKind.size() < MAX_PER_KIND
              ? warning
              : new RunWarning(warning.kind(), OTHERS, warning.count()));
    } else {
      all.set(
          all.indexOf(earlier),
          new RunWarning(earlier.kind(), earlier.message(), earlier.count() + warning.count()));
    }
    store(run, record.toBuilder().clearWarnings().mergeFrom(WarningCodec.encode(all)));
    writer.events.add(new Applied.Warned(run, warning, earlier == null, writer.clockMs()));
  }

  /** Records that a saga encloses a new child, which may therefore pass warnings to its parent. */
  public void markInParentSaga(RunInfo child) {
    store(child, RunWarnings.newBuilder().setInParentSaga(true));
  }

  /**
   * Applies an entry's notes. The warnings that a child passes on stay hidden until its parent has
   * accounted for them, or {@linkplain #revealPassed ends} without doing so.
   */
  public void apply(RunInfo run, EntryNotes notes) {
    for (int i = 0; i < notes.getWarningsCount(); i++) {
      add(run, WarningCodec.decode(notes.getWarnings(i)));
    }
    if (notes.getAccountedChildrenCount() > 0) {
      RunWarnings record = recordOf(run);
      Set<RunRef> left = new LinkedHashSet<>(record.getPassingChildrenList());
      notes.getAccountedChildrenList().forEach(left::remove);
      store(run, record.toBuilder().clearPassingChildren().addAllPassingChildren(left));
    }
    if (notes.getPassedWarningsCount() > 0) {
      pass(run, notes.getPassedWarningsList());
    }
  }

  private void pass(RunInfo child, List<String> warnings) {
    OpenRun parent = writer.openParent(child);
    if (parent == null || recordOf(parent.info).getPassingChildrenCount() >= MAX_PASSING_CHILDREN) {
      warnings.forEach(each -> add(child, RunWarning.OUTCOME_UNKNOWN, each));
      return;
    }
    store(child, recordOf(child).toBuilder().addAllPassed(warnings));
    RunRef.Builder ref = RunRef.newBuilder().setRun(child.run()).setSlot(child.slot());
    store(parent.info, recordOf(parent.info).toBuilder().addPassingChildren(ref));
  }

  /** Gives a run that ends the warnings of its children for which its code has not accounted. */
  void revealPassed(RunInfo run) {
    for (RunRef child : recordOf(run).getPassingChildrenList()) {
      for (String each : writer.warningRecord(child.getSlot(), child.getRun()).getPassedList()) {
        add(run, RunWarning.OUTCOME_UNKNOWN, each);
      }
    }
  }

  private RunWarnings recordOf(RunInfo run) {
    return writer.warningRecord(run.slot(), run.run());
  }

  private void store(RunInfo run, RunWarnings.Builder record) {
    byte[] key = writer.keys.warnings(run.slot(), run.run());
    byte[] value = record.build().toByteArray();
    if (value.length == 0) {
      writer.delete(key);
    } else {
      writer.put(key, value);
    }
  }

  /** Counts a child of a run that has inherited children, and warns as they accumulate. */
  public void countInheritedChild(RunInfo parent) {
    RunInfo.Origin origin = parent.origin();
    if (origin.lineage().family() == RunInfo.Origin.NO_RUN
        || !origin.lineage().isContinuation()
        || !OldLogRule.INHERITED_CHILD_COUNTS.isIn(writer.meta.format())) {
      return;
    }
    byte[] key = writer.keys.inheritedChildren(parent.slot(), parent.family());
    byte[] stored = writer.get(key);
    long count = stored == null ? 1 : ByteBuffer.wrap(stored).getLong() + 1;
    writer.put(key, ByteBuffer.allocate(Long.BYTES).putLong(count).array());
    if (count % CHILDREN_PER_WARNING == 0) {
      add(
          parent,
          RunWarning.CODE,
          "continueAsNew with withChildren() has accumulated at least "
              + count
              + " children, which retention cannot delete because they can still be awaited;"
              + " continue without withChildren() whenever no child is open");
    }
  }

  /**
   * Reports the inbox of a run that ends. Messages beyond the command's budget are only counted.
   * From format 11, updates are left out, because their callers get a refusal.
   */
  void addPendingMessages(RunInfo run, long pending) {
    Map<String, Long> counts = new TreeMap<>();
    long[] unread = {pending};
    writer.scan(
        writer.keys.inbox(run.slot(), run.run()),
        (_, value) -> {
          InboxEntry message = RecordCodec.decodeInbox(0, value);
          unread[0]--;
          if (!message.update() || writer.meta.format() < Format.ELEVENTH) {
            counts.merge(CompletionToken.withoutId(message.name()), 1L, Long::sum);
          }
          writer.deferred.chargeRead(value.length);
          return writer.deferred.hasBudget();
        });
    counts.forEach((name, count) ->
        add(
            run,
            new RunWarning(
                RunWarning.UNHANDLED_MESSAGE,
                "the run ended without receiving message "
                    + name
                    + "; send it to a new run if it still matters",
                count)));
    if (unread[0] > 0 && writer.deferred.isLimited()) {
      add(run, new RunWarning(RunWarning.UNHANDLED_MESSAGE, OTHERS, unread[0]));
    }
  }

  void remove(RunInfo run, String kind) {
    RunWarnings record = recordOf(run);
    List<RunWarning> all = new ArrayList<>(WarningCodec.decode(record));
    if (all.removeIf(each -> each.kind().equals(kind))) {
      store(run, record.toBuilder().clearWarnings().mergeFrom(WarningCodec.encode(all)));
    }
  }
}
