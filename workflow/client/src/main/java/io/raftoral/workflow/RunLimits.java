package io.raftoral.workflow;

/**
 * Bounds of what workflows may use. Exceeding one is an exception at the call that does.
 * Ranges are checked where a node is configured.
 *
 * @param maxPayloadBytes of one input, value or result as JSON
 * @param maxJournal positions of one run's journal
 * @param maxOpenRuns runs that have not ended; beyond it, starts are refused as overload
 * @param maxOutstandingStarts starts that were proposed on this node and not yet applied
 * @param maxRunMemoryBytes the heap budget for runs on this node; see {@link NodeBuilder#maxRunMemoryBytes}
 * @param maxIndexBytes the heap budget for the search index; see {@link NodeBuilder#maxIndexBytes}
 */
public record RunLimits(
    int maxPayloadBytes, int maxJournal, int maxOpenRuns, int maxOutstandingStarts, long maxRunMemoryBytes, long maxIndexBytes) {
  /** 1 MiB, 50 000 positions, 1 000 000 open runs, 10 000 outstanding starts, and the default heap budgets. */
  public static final RunLimits DEFAULT = new RunLimits(1 << 20, 50_000, 1_000_000, 10_000);

  /** Creates limits with the default budgets: a quarter of the maximum heap for runs, and an eighth for the search index. */
  public RunLimits(int maxPayloadBytes, int maxJournal, int maxOpenRuns, int maxOutstandingStarts) {
    this(maxPayloadBytes, maxJournal, maxOpenRuns, maxOutstandingStarts, Runtime.getRuntime().maxMemory() / 4, Runtime.getRuntime().maxMemory() / 8);
  }

  /** The same with another limit of payloads. */
  public RunLimits withMaxPayloadBytes(int changed) {
    return new RunLimits(changed, maxJournal, maxOpenRuns, maxOutstandingStarts, maxRunMemoryBytes, maxIndexBytes);
  }

  /** The same with another limit of journals. */
  public RunLimits withMaxJournal(int changed) {
    return new RunLimits(maxPayloadBytes, changed, maxOpenRuns, maxOutstandingStarts, maxRunMemoryBytes, maxIndexBytes);
  }

  /** The same with another limit of open runs. */
  public RunLimits withMaxOpenRuns(int changed) {
    return new RunLimits(maxPayloadBytes, maxJournal, changed, maxOutstandingStarts, maxRunMemoryBytes, maxIndexBytes);
  }

  /** The same with another limit of starts under way. */
  public RunLimits withMaxOutstandingStarts(int changed) {
    return new RunLimits(maxPayloadBytes, maxJournal, maxOpenRuns, changed, maxRunMemoryBytes, maxIndexBytes);
  }

  /** Returns a copy with another memory budget. */
  public RunLimits withMaxRunMemoryBytes(long changed) {
    return new RunLimits(maxPayloadBytes, maxJournal, maxOpenRuns, maxOutstandingStarts, changed, maxIndexBytes);
  }

  /** Returns a copy with another budget for the search index. */
  public RunLimits withMaxIndexBytes(long changed) {
    return new RunLimits(maxPayloadBytes, maxJournal, maxOpenRuns, maxOutstandingStarts, maxRunMemoryBytes, changed);
  }
}
