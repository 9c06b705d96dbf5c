package io.raftoral.workflow;

import java.util.List;

/**
 * A node's build and the result of its {@linkplain NodeBuilder#replayCheck replay check}.
 *
 * @param id a hash of the registered workflow code, equal on nodes with the same code
 * @param replayCheck one of this class's constants; later releases may add values
 * @param gated whether the check currently keeps work away from the node
 * @param checkedRuns how many of the runs that were open at startup have been checked so far
 * @param totalRuns how many runs the check covers when it is complete
 * @param inconclusiveRuns how many of the checked runs could not be replayed safely
 * @param blockedRuns how many runs the build cannot replay, including the regressions
 * @param regressions how many of the blocked runs another reachable node can replay
 * @param pendingMarkers the version markers that are inactive because some members lack them, as
 *     far as this node knows
 */
public record BuildStatus(
    String id,
    String replayCheck,
    boolean gated,
    long checkedRuns,
    long totalRuns,
    long inconclusiveRuns,
    long blockedRuns,
    long regressions,
    List<PendingMarker> pendingMarkers) {
  /** The check is off, or the node is in safe mode. */
  public static final String SKIPPED = "skipped";

  /** The node is catching up or replaying its initial sample of the open runs. */
  public static final String CHECKING = "checking";

  /** No regression is known. Runs outside the sample may still be unchecked. */
  public static final String PASSED = "passed";

  /** The build has regressions. */
  public static final String FAILED = "failed";

  /**
   * An operator has {@linkplain RaftoralClient#acceptBuild accepted} the build although it has not
   * passed.
   */
  public static final String ACCEPTED = "accepted";

  /**
   * A {@linkplain WorkflowContext#changed version marker} that only some members have.
   *
   * @param waitingFor the names of the members that lack it
   */
  public record PendingMarker(String type, int version, String changeId, List<String> waitingFor) {
    /** Copies the list. */
    public PendingMarker {
      waitingFor = List.copyOf(waitingFor);
    }
  }

  /** Copies the list. */
  public BuildStatus {
    pendingMarkers = List.copyOf(pendingMarkers);
  }
}
