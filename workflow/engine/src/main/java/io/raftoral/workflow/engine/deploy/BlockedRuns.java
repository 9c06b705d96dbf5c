package io.raftoral.workflow.engine.deploy;

import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.engine.state.model.RunInfo;
import io.raftoral.workflow.engine.state.store.StateReader;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.function.LongPredicate;

/**
 * The runs that this build cannot replay. They are reviewed in rotation, because a run may finish
 * on another node, and a replay may have failed only because a key service was down. Not
 * thread-safe.
 */
final class BlockedRuns {
  /** With IDs and messages bounded as well, the table takes at most about 10 MB. */
  private static final int MAX_RUNS = 10_000;

  private static final int MAX_MESSAGE_CHARS = 500;
  private static final int REVIEWS_PER_CALL = 50;

  /** A run that blocks. Times are on the monotonic clock. */
  static final class Entry {
    final int slot;
    final long run;
    final String workflowId;
    final String message;
    private final long foundMs;
    private long retryMs;
    private long lastOpenMs;

    private Entry(RunInfo info, RunProblem problem, long nowMs, long retryMs) {
      slot = info.slot();
      run = info.run();
      workflowId = info.workflowId();
      String full = problem.message();
      message =
          full.length() > MAX_MESSAGE_CHARS ? full.substring(0, MAX_MESSAGE_CHARS) + "…" : full;
      foundMs = nowMs;
      lastOpenMs = nowMs;
      this.retryMs = retryMs;
    }
  }

  private final StateReader reader;
  private final long firstRetryMs;
  private final long finishedHoldMs;
  private final SequencedMap<Long, Entry> entries = new LinkedHashMap<>();

  /** Blocked runs that are no regressions, and were dropped to free capacity. */
  private long evicted;

  /**
   * Creates an empty table.
   *
   * @param finishedHoldMs how long a regression still counts after its run has finished. Without
   *     it, short runs would finish on the old build too soon to keep the gate closed
   */
  BlockedRuns(StateReader reader, long firstRetryMs, long finishedHoldMs) {
    this.reader = reader;
    this.firstRetryMs = firstRetryMs;
    this.finishedHoldMs = finishedHoldMs;
  }

  void add(RunInfo info, RunProblem problem, long nowMs) {
    entries.putIfAbsent(info.run(), new Entry(info, problem, nowMs, nowMs + firstRetryMs));
  }

  void remove(long run) {
    entries.remove(run);
  }

  boolean contains(long run) {
    return entries.containsKey(run);
  }

  Collection<Entry> entries() {
    return entries.values();
  }

  long count() {
    return entries.size() + evicted;
  }

  /**
   * Whether more runs may be checked. A full table first evicts the runs that cannot be
   * regressions.
   */
  boolean makeSpace(LongPredicate mayBeRegression) {
    if (entries.size() >= MAX_RUNS) {
      evicted += entries.size();
      entries.keySet().removeIf(run -> !mayBeRegression.test(run));
      evicted -= entries.size();
    }
    return entries.size() < MAX_RUNS;
  }

  /**
   * Reviews the next few runs. Drops finished ones, and returns those that are due for another
   * replay.
   */
  List<Entry> review(long nowMs, LongPredicate mayBeRegression) {
    List<Entry> due = new ArrayList<>();
    for (int left = Math.min(REVIEWS_PER_CALL, entries.size()); left > 0; left--) {
      Entry entry = entries.pollFirstEntry().getValue();
      if (reader.isOpen(entry.workflowId, entry.run)) {
        entry.lastOpenMs = nowMs;
      } else if (nowMs - entry.lastOpenMs > finishedHoldMs || !mayBeRegression.test(entry.run)) {
        continue;
      }
      if (nowMs >= entry.retryMs) {
        // Exponential backoff: most replays fail for the same reason forever.
        entry.retryMs = nowMs + (nowMs - entry.foundMs);
        due.add(entry);
      }
      entries.put(entry.run, entry);
    }
    return due;
  }
}
