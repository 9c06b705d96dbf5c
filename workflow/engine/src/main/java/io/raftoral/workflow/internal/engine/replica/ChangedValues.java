package io.raftoral.workflow.internal.engine.replica;

import com.google.protobuf.ByteString;
import io.raftoral.proto.v1.WorkflowProto.CodeConstant;
import io.raftoral.proto.v1.WorkflowProto.EntryNotes;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.bytecode.CallScanner;
import io.raftoral.workflow.internal.bytecode.DeclaredNames;
import io.raftoral.workflow.internal.bytecode.EnumScanner;
import io.raftoral.workflow.internal.engine.cluster.ClusterCapabilities;
import io.raftoral.workflow.internal.engine.cluster.Deployments;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.wire.TypeVersion;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentSkipListMap;
import org.jspecify.annotations.Nullable;

/**
 * Finds the values that a deployment has changed under one replay: the arguments of steps, the
 * initial values of variables, and the order of enums. Any later step could refund or confirm
 * something else than the run has done. Initial values cost space in every run, so only code with a
 * saga records them. Thread-safe.
 */
final class ChangedValues {
  /** Bounds the variables that one entry notes, and the changes that one replay keeps. */
  private static final int MAX_NAMES = 64;

  private record Change(String description, long entryMs, boolean isEnum) {}

  private final RunInfo info;
  private final Deployments deployments;
  private final boolean isEncrypted;

  /** Null if the run is not checked. */
  private final @Nullable WorkflowType<?, ?> type;

  private final Map<String, Change> changes = new ConcurrentSkipListMap<>();

  /** The initial values of the variables that were declared since the last entry. */
  private final Map<String, ArgumentFingerprints> declared = new ConcurrentSkipListMap<>();

  private volatile boolean hasEntry;

  ChangedValues(RunInfo info, ClusterCapabilities capabilities, boolean isEncrypted) {
    this.info = info;
    deployments = capabilities.deployments();
    this.isEncrypted = isEncrypted;
    type =
        info.has(RecordedRule.CHANGED_VALUES_BLOCK)
            ? capabilities.types().find(info.type(), info.version())
            : null;
  }

  private int code() {
    return deployments.localFingerprint(new TypeVersion(info.type(), info.version()));
  }

  void onDeclared(String variable, @Nullable Object initial) {
    // Notes are not encrypted, and only the plain API can derive an initial value from the input.
    if (type != null
        && (!isEncrypted || type.code() instanceof DeclaredNames)
        && declared.size() < MAX_NAMES
        && CallScanner.calls(type.code()).saga()) {
      declared.put(variable, ArgumentFingerprints.ofValue(code(), initial));
    }
  }

  private Map<String, List<String>> enums() {
    return type == null ? Map.of() : EnumScanner.orders(type.code());
  }

  /** Adds what has not been recorded yet to the notes of a new entry. */
  EntryNotes addConstants(EntryNotes notes) {
    Map<String, List<String>> enums = hasEntry ? Map.of() : enums();
    if (enums.isEmpty() && declared.isEmpty()) {
      onEntry();
      return notes;
    }
    EntryNotes.Builder more = notes.toBuilder();
    declared.forEach((name, value) -> more.addConstants(constant(name, value.prints())));
    enums.forEach((name, order) ->
        more.addConstants(constant(name, hashEach(order)).setEnumSize(order.size())));
    onEntry();
    return more.build();
  }

  private static CodeConstant.Builder constant(String name, byte[] prints) {
    return CodeConstant.newBuilder().setName(name).setPrints(ByteString.copyFrom(prints));
  }

  private static byte[] hashEach(List<String> constants) {
    ByteBuffer hashes = ByteBuffer.allocate(Short.BYTES * constants.size());
    for (String name : constants) {
      hashes.putShort((short) (name.hashCode() ^ (name.hashCode() >>> Short.SIZE)));
    }
    return hashes.array();
  }

  private void onEntry() {
    if (!hasEntry) {
      hasEntry = true;
    }
    if (!declared.isEmpty()) {
      declared.clear();
    }
  }

  void onEntryReplayed(EntryNotes notes, long entryMs) {
    for (CodeConstant recorded : notes.getConstantsList()) {
      String name = recorded.getName();
      byte[] prints = recorded.getPrints().toByteArray();
      if (recorded.getEnumSize() == 0) {
        compare(name, "the initial value of " + name, declared.get(name), prints, entryMs);
      } else if (enums().containsKey(name)) {
        List<String> order = enums().getOrDefault(name, List.of());
        // Constants that only one build has at the end move no other.
        byte[] own = hashEach(order);
        int shared = Math.min(own.length, prints.length);
        if (!Arrays.equals(own, 0, shared, prints, 0, shared)) {
          changes.put(name, new Change("the order of enum " + name, entryMs, true));
        }
      }
    }
    onEntry();
  }

  void compare(
      String name,
      String description,
      @Nullable ArgumentFingerprints value,
      byte[] recorded,
      long entryMs) {
    if (value == null || type == null || deployments.isAccepted(info, name, entryMs)) {
      return;
    }
    if ((changes.size() < MAX_NAMES || changes.containsKey(name))
        && value.isChangedSince(recorded)) {
      changes.put(name, new Change(description, entryMs, false));
    }
  }

  /** Returns why the run must not take another step, or null. */
  @Nullable RunProblem problem() {
    if (changes.isEmpty()) {
      return null;
    }
    return changes.entrySet().stream()
        .filter(each -> !deployments.isAccepted(info, each.getKey(), each.getValue().entryMs))
        .findFirst()
        .map(each -> problem(each.getKey(), each.getValue()))
        .orElse(null);
  }

  private RunProblem problem(String name, Change change) {
    return RunProblem.of(
        RunProblem.Kind.DIVERGED,
        "a deployment has changed "
            + change.description
            + (change.isEnum
                ? ", so a loop over its constants would repeat and skip steps. Restore the order, and add constants at the end"
                : ", so the run could refund or confirm another value than it has used. Keep the old value for existing runs with changed(...)")
            + ". If the change is harmless, run raftoral cluster accept-change "
            + info.type()
            + " "
            + name);
  }
}
