package io.raftoral.simulation.junit;

import io.raftoral.workflow.EffectContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records executed side effects in order. */
final class Ledger {
  private final List<EffectContext> calls = new ArrayList<>();

  /** An effect happens. */
  void write(EffectContext effect) {
    calls.add(effect);
  }

  /** Whether this attempt has happened. */
  boolean has(EffectContext effect) {
    return times(effect) > 0;
  }

  /**
   * The names of all effects in the order in which they happened first; one that was repeated
   * counts once.
   */
  List<String> effects() {
    Map<String, String> first = new LinkedHashMap<>();
    calls.forEach(call -> first.putIfAbsent(call.operationKey(), call.effect()));
    return List.copyOf(first.values());
  }

  /** How often the attempt that was repeated most has happened. */
  long mostRepeated() {
    return calls.stream().mapToLong(this::times).max().orElse(0);
  }

  private long times(EffectContext effect) {
    return calls.stream()
        .filter(call -> call.idempotencyKey().equals(effect.idempotencyKey()))
        .count();
  }

  /** For the next cluster. */
  void clear() {
    calls.clear();
  }
}
