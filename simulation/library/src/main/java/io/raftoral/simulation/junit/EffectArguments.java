package io.raftoral.simulation.junit;

import io.raftoral.simulation.workflow.StateKey;
import io.raftoral.workflow.internal.engine.state.codec.RecordCodec;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.RunInfo;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Collects the argument hashes that runs record, to compare two simulations. */
final class EffectArguments {
  private record Call(long run, long position, String effect, String arguments) {
    boolean matches(Call other) {
      return effect.equals(other.effect) && arguments.equals(other.arguments);
    }
  }

  private final Map<Long, String> workflowIds = new HashMap<>();

  /** A set, because every node writes every record. */
  private final Set<Call> calls = new LinkedHashSet<>();

  void recordWritten(StateKey key, byte[] value) {
    if (key.isRunInfo()) {
      RunInfo run = RecordCodec.decodeInfo(key.run(), value);
      workflowIds.put(key.run(), run.workflowId());
    } else if (key.isJournal()) {
      for (Outcome.JournalEntry entry :
          RecordCodec.decodeJournalEntries(
              key.position(), value, 0, Long.MAX_VALUE, Integer.MAX_VALUE)) {
        if (entry.outcome() instanceof Outcome.EffectDone done
            && done.attempt() == 1
            && done.arguments().length > 0) {
          String arguments = ArgumentFingerprints.key(done.arguments());
          calls.add(new Call(key.run(), entry.position(), done.name(), arguments));
        }
      }
    }
  }

  /**
   * Describes the first call that replaces one with other arguments in the baseline, or returns
   * null. The order and number of calls may differ, because a fault takes time.
   */
  @Nullable String differenceFrom(EffectArguments baseline, Set<String> ignoredEffects) {
    List<Call> missing = new ArrayList<>(baseline.calls);
    List<Call> unexpected = new ArrayList<>();
    for (Call call : calls) {
      missing.stream()
          .filter(call::matches)
          .findFirst()
          .ifPresentOrElse(missing::remove, () -> unexpected.add(call));
    }
    for (Call call : unexpected) {
      if (workflowIds.containsKey(call.run)
          && !ignoredEffects.contains(call.effect)
          && missing.stream().anyMatch(each -> each.effect.equals(call.effect))) {
        return "side effect "
            + call.effect
            + " at position "
            + call.position
            + " of "
            + workflowIds.get(call.run)
            + " has different arguments than without the fault. If they come from an earlier side effect,"
            + " make that one idempotent; if they depend on time or random values, add ignoringArgumentsOf(\""
            + call.effect
            + "\")";
      }
    }
    return null;
  }
}
