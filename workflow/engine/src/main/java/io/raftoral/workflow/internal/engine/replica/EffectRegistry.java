package io.raftoral.workflow.internal.engine.replica;

import java.util.BitSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The branches on this node that run a side effect or wait to start one. Not thread-safe: its users
 * share the lock of {@link EffectAdmission}.
 */
final class EffectRegistry {
  /** The start time of each branch's running effect, oldest first. */
  private final Map<EffectCaller, Long> running = new LinkedHashMap<>();

  /** The same for the bodies that run on this node. */
  private final Map<EffectCaller, Long> local = new LinkedHashMap<>();

  /** Branches waiting for a lease or for a slot handoff, in arrival order. */
  private final Set<EffectCaller> waiting = new LinkedHashSet<>();

  void addRunning(EffectCaller branch, long startNanos, boolean isLocal) {
    running.put(branch, startNanos);
    if (isLocal) {
      local.put(branch, startNanos);
    }
  }

  void addWaiting(EffectCaller branch) {
    waiting.add(branch);
  }

  void remove(EffectCaller branch) {
    running.remove(branch);
    local.remove(branch);
    waiting.remove(branch);
  }

  boolean hasRunning() {
    return !running.isEmpty();
  }

  boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  boolean hasRunningIn(int slot) {
    return running.keySet().stream().anyMatch(branch -> branch.ownerSlot() == slot);
  }

  int runningCount() {
    return running.size();
  }

  /** Returns a copy of the branches with a running effect, oldest effect first. */
  List<EffectCaller> runningBranches() {
    return List.copyOf(running.keySet());
  }

  /** Removes and returns the waiting branches. */
  List<EffectCaller> takeWaiting() {
    List<EffectCaller> taken = List.copyOf(waiting);
    waiting.clear();
    return taken;
  }

  /** Returns how long the oldest running effect has been running, or 0 if there is none. */
  long oldestAgeNanos(long nowNanos) {
    return running.isEmpty() ? 0 : nowNanos - running.values().iterator().next();
  }

  /** Returns how long the oldest local body has been running, or -1 if there is none. */
  long oldestLocalAgeNanos(long nowNanos) {
    return local.isEmpty() ? -1 : nowNanos - local.values().iterator().next();
  }

  /** Returns the slots with an effect that has been running for at least {@code minAgeNanos}. */
  BitSet longRunningSlots(long nowNanos, long minAgeNanos) {
    BitSet slots = new BitSet();
    for (Map.Entry<EffectCaller, Long> effect : running.entrySet()) {
      if (nowNanos - effect.getValue() < minAgeNanos) {
        break;
      }
      slots.set(effect.getKey().ownerSlot());
    }
    return slots;
  }

  /** Removes the slots with a running effect from {@code slots}. */
  void removeBusySlots(BitSet slots) {
    running.keySet().forEach(branch -> slots.clear(branch.ownerSlot()));
  }
}
