package io.raftoral.simulation.junit;

import io.raftoral.workflow.EffectContext;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Records executed side effects in order. */
final class Ledger {
  private final List<EffectContext> calls = new ArrayList<>();

  /** Records an execution of an effect. */
  void write(EffectContext effect) {
    calls.add(effect);
  }

  /** Whether this attempt was executed. */
  boolean has(EffectContext effect) {
    return times(effect) > 0;
  }

  /** Returns the effect names in order of first execution, without repetitions. */
  List<String> effects() {
    Map<String, String> first = new LinkedHashMap<>();
    calls.forEach(call -> first.putIfAbsent(call.operationKey(), call.effect()));
    return List.copyOf(first.values());
  }

  /** Returns the highest execution count of any attempt. */
  long mostRepeated() {
    return calls.stream().mapToLong(this::times).max().orElse(0);
  }

  private long times(EffectContext effect) {
    return calls.stream()
        .filter(call -> call.idempotencyKey().equals(effect.idempotencyKey()))
        .count();
  }

  /** Resets the ledger for the next cluster. */
  void clear() {
    calls.clear();
  }
}
