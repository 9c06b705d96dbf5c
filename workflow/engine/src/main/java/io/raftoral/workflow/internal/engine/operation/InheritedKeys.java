package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.workflow.RunWarning;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.replica.Branch;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import org.jspecify.annotations.Nullable;

/**
 * Hands the operation keys that a run has inherited to the side effects with which its branches
 * resume. Every incarnation replays the same calls, so each key goes to the same call, and only to
 * that one. Thread-safe.
 */
final class InheritedKeys {
  private static final InheritedKeys NONE = new InheritedKeys(List.of());

  private final Map<BranchPath, InheritedKey> unused = new ConcurrentHashMap<>();

  /** The branches whose unused key waits behind steps that a deployment has inserted. */
  private final NavigableSet<BranchPath> overtaken = new ConcurrentSkipListSet<>();

  private final long restartPosition;

  private InheritedKeys(List<InheritedKey> keys) {
    restartPosition = keys.isEmpty() ? 0 : keys.getFirst().getRestartPosition();
    keys.forEach(key ->
        unused.put(
            BranchPath.ofLabel(key.getBranch()).withoutPositionsAfter(restartPosition), key));
  }

  static InheritedKeys of(List<InheritedKey> keys) {
    return keys.isEmpty() ? NONE : new InheritedKeys(keys);
  }

  /** Returns the key for a call that starts at this position, or null. */
  @Nullable InheritedKey take(Branch branch, long position, String effect) {
    if (unused.isEmpty()) {
      return null;
    }
    BranchPath path = branch.path().withoutPositionsAfter(restartPosition);
    InheritedKey key = unused.get(path);
    if (key == null || position < key.getFromPosition()) {
      return null;
    }
    if (!key.getEffect().equals(effect)
        && branch.scope().markerAnswers().hasTakenChange()
        && branch.incarnation().host().info().has(RecordedRule.KEYS_FOLLOW_INSERTED_STEPS)) {
      overtaken.add(path);
      return null;
    }
    return unused.remove(path);
  }

  /**
   * Drops and reports the overtaken keys of a branch and its descendants. Called when the run ends,
   * and when a step or saga fails: the code may then undo the call that used the key.
   */
  void dropOvertaken(Branch branch) {
    for (BranchPath path : overtaken) {
      InheritedKey key =
          path.label().startsWith(branch.path().withoutPositionsAfter(restartPosition).label())
              ? unused.remove(path)
              : null;
      if (key != null) {
        branch
            .incarnation()
            .warn(
                RunWarning.OUTCOME_UNKNOWN,
                "step "
                    + key.getEffect()
                    + " was not retried with its operation key, because the changed code took another path; check whether the call with key "
                    + key.getKey()
                    + " took effect");
      }
    }
  }

  /** Returns the unused key of a step that has been moved into or out of a fork, or null. */
  @Nullable InheritedKey movedTo(BranchPath branch, String effect) {
    return unused.isEmpty()
        ? null
        : unused.entrySet().stream()
            .filter(each ->
                each.getValue().getEffect().equals(effect)
                    && each.getKey().path().size() != branch.path().size())
            .min(Map.Entry.comparingByKey())
            .map(Map.Entry::getValue)
            .orElse(null);
  }

  /** Whether a call has the name and the arguments of the one that used the key. */
  static boolean matches(InheritedKey key, EffectOptions<?> call, RunEnvironment run) {
    ArgumentFingerprints arguments = call.argumentFingerprints();
    return key.getEffect().equals(call.name())
        && (arguments != null && run.has(RecordedRule.CHANGED_VALUES_BLOCK)
            ? !arguments.differsInValueFrom(HexFormat.of().parseHex(key.getArguments()))
            : !differs(key, call));
  }

  /** Whether the arguments differ at all, even by an added or renamed property. */
  static boolean differs(InheritedKey key, EffectOptions<?> call) {
    ArgumentFingerprints arguments = call.argumentFingerprints();
    return arguments != null && arguments.differsFrom(HexFormat.of().parseHex(key.getArguments()));
  }
}
