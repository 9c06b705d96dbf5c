package io.raftoral.workflow;

/**
 * Resource limits for workflows. A call that would exceed a limit throws an exception. The ranges
 * are validated when a node is configured.
 *
 * @param maxPayloadBytes the maximum JSON size of one input, value or result
 * @param maxJournal the maximum number of positions in one run's journal
 * @param maxOpenRuns the maximum number of open runs; further starts are refused as overloaded
 * @param maxOutstandingStarts the maximum number of starts proposed on this node but not yet
 *     applied
 * @param maxRunMemoryBytes the heap budget for runs on this node; see {@link
 *     NodeBuilder#maxRunMemoryBytes}
 * @param maxIndexBytes the heap budget for the search index; see {@link NodeBuilder#maxIndexBytes}
 */
public record RunLimits(
    int maxPayloadBytes,
    int maxJournal,
    int maxOpenRuns,
    int maxOutstandingStarts,
    long maxRunMemoryBytes,
    long maxIndexBytes) {
  /**
   * The default limits: 1 MiB per payload, 50,000 journal positions, 1,000,000 open runs, 10,000
   * outstanding starts and the default heap budgets.
   */
  public static final RunLimits DEFAULT =
      new RunLimits(
          1 << 20,
          50_000,
          1_000_000,
          10_000,
          Runtime.getRuntime().maxMemory() / 4,
          Runtime.getRuntime().maxMemory() / 8);

  /** Returns a copy with the given maximum payload size, in bytes. */
  public RunLimits withMaxPayloadBytes(int changed) {
    return new RunLimits(
        changed, maxJournal, maxOpenRuns, maxOutstandingStarts, maxRunMemoryBytes, maxIndexBytes);
  }

  /** Returns a copy with the given maximum number of journal positions. */
  public RunLimits withMaxJournal(int changed) {
    return new RunLimits(
        maxPayloadBytes,
        changed,
        maxOpenRuns,
        maxOutstandingStarts,
        maxRunMemoryBytes,
        maxIndexBytes);
  }

  /** Returns a copy with the given maximum number of open runs. */
  public RunLimits withMaxOpenRuns(int changed) {
    return new RunLimits(
        maxPayloadBytes,
        maxJournal,
        changed,
        maxOutstandingStarts,
        maxRunMemoryBytes,
        maxIndexBytes);
  }

  /** Returns a copy with the given maximum number of starts in flight. */
  public RunLimits withMaxOutstandingStarts(int changed) {
    return new RunLimits(
        maxPayloadBytes, maxJournal, maxOpenRuns, changed, maxRunMemoryBytes, maxIndexBytes);
  }

  /** Returns a copy with the given heap budget for runs, in bytes. */
  public RunLimits withMaxRunMemoryBytes(long changed) {
    return new RunLimits(
        maxPayloadBytes, maxJournal, maxOpenRuns, maxOutstandingStarts, changed, maxIndexBytes);
  }

  /** Returns a copy with the given heap budget for the search index, in bytes. */
  public RunLimits withMaxIndexBytes(long changed) {
    return new RunLimits(
        maxPayloadBytes, maxJournal, maxOpenRuns, maxOutstandingStarts, maxRunMemoryBytes, changed);
  }
}
