package io.raftoral.workflow.internal.engine.deploy;

import io.raftoral.workflow.internal.engine.replica.ReplayGuard;
import io.raftoral.workflow.internal.engine.state.store.StateReader;
import io.raftoral.workflow.internal.wire.Request;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The runs that this node's build cannot replay, as found by the {@link ReplayGate}, which also
 * defines <em>regression</em> and <em>suspect</em>. The runs are rechecked in round-robin order,
 * because a run may finish on another node, and a replay may have failed only because a key service
 * was down. Not thread-safe.
 */
final class BlockedRuns {
  /** With IDs and messages bounded as well, the table takes at most about 15 MB. */
  private static final int MAX_RUNS = 10_000;

  private static final int MAX_MESSAGE_CHARS = 1_000;
  private static final int REVIEWS_PER_CALL = 50;

  /** A run that blocks. Times are on the monotonic clock. */
  static final class Entry {
    final Request.ReplayRuns.Run target;
    final long run;
    final String workflowId;
    final String message;

    /**
     * What the code does after the last journal entry; null if the replay failed. If it is set, the
     * run is only a suspect: it replays, but the code then throws, ends or continues instead of
     * waiting.
     */
    ReplayGuard.@Nullable Frontier frontier;

    private final long foundMs;
    private long retryMs;
    private long lastOpenMs;

    private Entry(
        Request.ReplayRuns.Run target,
        String workflowId,
        String fullMessage,
        ReplayGuard.@Nullable Frontier frontier,
        long nowMs,
        long retryMs) {
      this.target = target;
      run = target.number();
      this.workflowId = workflowId;
      this.frontier = frontier;
      message =
          fullMessage.length() > MAX_MESSAGE_CHARS
              ? fullMessage.substring(0, MAX_MESSAGE_CHARS) + "…"
              : fullMessage;
      foundMs = nowMs;
      lastOpenMs = nowMs;
      this.retryMs = retryMs;
    }
  }

  private final StateReader reader;
  private final long firstRetryMs;
  private final long finishedHoldMs;
  private final SequencedMap<Long, Entry> entries = new LinkedHashMap<>();

  /** The number of blocked runs that were not regressions and were dropped to free capacity. */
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

  void add(
      Request.ReplayRuns.Run target,
      String workflowId,
      String message,
      ReplayGuard.@Nullable Frontier frontier,
      long nowMs) {
    Entry existing = entries.get(target.number());
    if (existing == null || (existing.frontier == null) != (frontier == null)) {
      entries.put(
          target.number(),
          new Entry(target, workflowId, message, frontier, nowMs, nowMs + firstRetryMs));
    } else if (frontier != null
        && existing.frontier != null
        && frontier.positions() == existing.frontier.positions()) {
      // An operator may have accepted the change of a call.
      existing.frontier = frontier;
    }
  }

  /** Makes all runs due for another replay. */
  void retryAll(long nowMs) {
    entries.values().forEach(entry -> entry.retryMs = nowMs);
  }

  /**
   * Drops the suspects that the peers' replays have not confirmed as regressions, and no longer
   * can.
   */
  void dropClearedSuspects(Predicate<Entry> mayBeRegression) {
    entries.values().removeIf(entry -> entry.frontier != null && !mayBeRegression.test(entry));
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

  long count(Predicate<Entry> isRegression) {
    return evicted
        + entries.values().stream()
            .filter(entry -> entry.frontier == null || isRegression.test(entry))
            .count();
  }

  /**
   * Whether more runs may be checked. A full table first evicts the runs that cannot be
   * regressions.
   */
  boolean makeSpace(Predicate<Entry> mayBeRegression) {
    if (entries.size() >= MAX_RUNS) {
      evicted += entries.size();
      entries.values().removeIf(mayBeRegression.negate());
      evicted -= entries.size();
    }
    return entries.size() < MAX_RUNS;
  }

  /**
   * Reviews the next few runs. Drops finished ones, and returns those that are due for another
   * replay.
   */
  List<Entry> review(long nowMs, Predicate<Entry> mayBeRegression, Set<Long> neverExpiring) {
    List<Entry> due = new ArrayList<>();
    for (int remaining = Math.min(REVIEWS_PER_CALL, entries.size()); remaining > 0; remaining--) {
      Entry entry = entries.pollFirstEntry().getValue();
      boolean isRun = entry.target.subject().isEmpty();
      if (!isRun || reader.isOpen(entry.workflowId, entry.run)) {
        entry.lastOpenMs = nowMs;
      } else if (nowMs - entry.lastOpenMs > finishedHoldMs && !neverExpiring.contains(entry.run)
          || !mayBeRegression.test(entry)) {
        continue;
      }
      if (nowMs >= entry.retryMs) {
        // Exponential backoff: most replays fail for the same reason forever.
        entry.retryMs =
            nowMs + Math.min(nowMs - entry.foundMs, isRun ? Long.MAX_VALUE : finishedHoldMs);
        due.add(entry);
      }
      entries.put(entry.run, entry);
    }
    return due;
  }
}
