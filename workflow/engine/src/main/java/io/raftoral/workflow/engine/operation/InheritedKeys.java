package io.raftoral.workflow.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.InheritedKey;
import io.raftoral.workflow.engine.state.model.BranchPath;
import io.raftoral.workflow.payload.ArgumentFingerprints;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Hands the operation keys that a run has inherited to the side effects with which its branches
 * resume. Every incarnation replays the same calls, so each key goes to the same call, and only to
 * that one. Thread-safe.
 */
final class InheritedKeys {
  private static final InheritedKeys NONE = new InheritedKeys(List.of());

  private final Map<BranchPath, InheritedKey> unused = new ConcurrentHashMap<>();
  private final long restartPosition;

  private InheritedKeys(List<InheritedKey> keys) {
    restartPosition = keys.isEmpty() ? 0 : keys.getFirst().getRestartPosition();
    keys.forEach(
        key ->
            unused.put(
                BranchPath.ofLabel(key.getBranch()).withoutPositionsAfter(restartPosition), key));
  }

  static InheritedKeys of(List<InheritedKey> keys) {
    return keys.isEmpty() ? NONE : new InheritedKeys(keys);
  }

  /** Returns the key for a call that starts at this position, or null. */
  @Nullable InheritedKey take(BranchPath branch, long position) {
    if (unused.isEmpty()) {
      return null;
    }
    BranchPath path = branch.withoutPositionsAfter(restartPosition);
    InheritedKey key = unused.get(path);
    return key == null || position < key.getFromPosition() ? null : unused.remove(path);
  }

  /** Returns the unused key of a step that has been moved into or out of a fork, or null. */
  @Nullable InheritedKey movedTo(BranchPath branch, String effect) {
    return unused.isEmpty()
        ? null
        : unused.entrySet().stream()
            .filter(
                each ->
                    each.getValue().getEffect().equals(effect)
                        && each.getKey().path().size() != branch.path().size())
            .min(Map.Entry.comparingByKey())
            .map(Map.Entry::getValue)
            .orElse(null);
  }

  /** Whether a call has the name and the arguments of the one that used the key. */
  static boolean matches(InheritedKey key, EffectOptions<?> call) {
    ArgumentFingerprints arguments = call.argumentFingerprints();
    return key.getEffect().equals(call.name())
        && (arguments == null
            || !arguments.differsFrom(HexFormat.of().parseHex(key.getArguments())));
  }
}
