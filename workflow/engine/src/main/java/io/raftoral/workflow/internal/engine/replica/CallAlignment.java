package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import io.raftoral.workflow.internal.support.ApplicationFrames;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Detects that calls of one side effect were inserted, removed or reordered. The journal matches
 * calls by name, so these changes look like changed arguments, which can be accepted. The
 * difference is that the recorded arguments reappear in another call. Thread-safe, and shared by
 * all branches of an incarnation.
 */
final class CallAlignment {
  /**
   * The maximum number of mismatched calls that are compared per effect. Argument hashes have 24
   * bits, so comparing thousands of calls would find matches by chance. An inserted or removed call
   * is already detected in the first two mismatches.
   */
  private static final int MAX_COMPARED_CALLS = 32;

  /**
   * The calls of one effect that do not match the journal.
   *
   * @param displaced recorded arguments that the code did not pass at their position
   * @param unrecorded arguments that the code passed, and that are not recorded at that position
   */
  private record Mismatches(Queue<byte[]> displaced, Queue<byte[]> unrecorded) {}

  private final Map<String, Mismatches> byEffect = new ConcurrentHashMap<>();

  /** Adds a call whose arguments differ from the recorded ones. Returns the problem, if any. */
  @Nullable RunProblem onMismatch(
      String effect, ArgumentFingerprints actualArguments, byte[] recorded, long position) {
    Mismatches calls =
        byEffect.computeIfAbsent(
            effect,
            _ -> new Mismatches(new ConcurrentLinkedQueue<>(), new ConcurrentLinkedQueue<>()));
    if (calls.displaced.size() >= MAX_COMPARED_CALLS) {
      return null;
    }
    addIfAbsent(calls.displaced, recorded);
    return onUnrecordedCall(effect, actualArguments, position);
  }

  /** Adds a call that the journal does not contain at its position. Returns the problem, if any. */
  @Nullable RunProblem onUnrecordedCall(
      String effect, ArgumentFingerprints actualArguments, long position) {
    Mismatches calls = byEffect.get(effect);
    if (calls == null || calls.unrecorded.size() >= 2 * MAX_COMPARED_CALLS) {
      return null;
    }
    addIfAbsent(calls.unrecorded, actualArguments.prints());
    if (calls.displaced.stream()
        .noneMatch(recorded ->
            calls.unrecorded.stream()
                .anyMatch(prints -> ArgumentFingerprints.repeats(prints, recorded)))) {
      return null;
    }
    String line = ApplicationFrames.line();
    String message =
        "the replay diverged at journal position "
            + position
            + ": the code calls effect "
            + effect
            + " with arguments that the journal records for another call"
            + (line.isEmpty() ? "" : ", at " + line)
            + ". A call was inserted, removed or moved, so one would be repeated or skipped."
            + " Keep the old order for existing runs with changed(...), and redeploy";
    return new RunProblem(
        RunProblem.Kind.DIVERGED,
        message,
        position,
        "effect " + effect,
        "another call of effect " + effect,
        line,
        List.of());
  }

  private static void addIfAbsent(Queue<byte[]> calls, byte[] prints) {
    if (calls.stream()
        .noneMatch(
            each -> ArgumentFingerprints.key(each).equals(ArgumentFingerprints.key(prints)))) {
      calls.add(prints);
    }
  }
}
