package io.raftoral.workflow.internal.engine.owners;

import java.util.List;

/** Chooses the target for the retry of a leadership transfer. */
public final class TransferTargets {
  private TransferTargets() {}

  /**
   * Returns the voter after {@code previous} in ID order, wrapping around. No side effect runs
   * until a transfer succeeds, so the leader selects itself only if no other voter is left. It then
   * starts a new term.
   */
  public static long next(long previous, long leader, List<Long> voters) {
    List<Long> others = voters.stream().filter(voter -> voter != leader).toList();
    return others.stream()
        .filter(voter -> voter > previous)
        .findFirst()
        .orElse(others.isEmpty() ? leader : others.getFirst());
  }
}
