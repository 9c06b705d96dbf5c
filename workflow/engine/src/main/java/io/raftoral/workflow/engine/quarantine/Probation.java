package io.raftoral.workflow.engine.quarantine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Starts runs on probation in separate trials, so that the next crash identifies its cause.
 *
 * <p>The first trial starts after one interval in which only other runs execute; a crash in that
 * time is not blamed on a suspect. The most likely suspect is tried first and alone. Each further
 * trial takes as many runs as all earlier ones together, so a thousand innocent suspects need
 * eleven trials. A trial lasts one interval. While its runs still execute, it is extended to twice
 * as long for every crash that was inconclusive, which finds code that needs minutes to kill the
 * process.
 */
final class Probation {
  private static final int MAX_DOUBLINGS = 8;

  private final EngineRuntime runtime;
  private final ExecutionTable table;
  private final long intervalMs;

  // The monitor is taken with a run's lock held.

  /** By rank. */
  @GuardedBy("this")
  private final TreeMap<Integer, Candidate> waiting = new TreeMap<>();

  @GuardedBy("this")
  private final Set<Long> admitted = new HashSet<>();

  @GuardedBy("this")
  private final Set<Long> onTrial = new HashSet<>();

  @GuardedBy("this")
  private int startedRuns;

  @GuardedBy("this")
  private int intervalsLeft;

  @GuardedBy("this")
  private boolean scheduled;

  private record Candidate(Suspect suspect, GuardedRun host) {}

  Probation(EngineRuntime runtime, ExecutionTable table, long intervalMs) {
    this.runtime = runtime;
    this.table = table;
    this.intervalMs = intervalMs;
  }

  /**
   * Returns whether a run's trial has started. If not, the run is loaded when it does.
   *
   * @param rank unique; the lowest is tried first
   */
  synchronized boolean tryAdmit(Suspect suspect, int rank, GuardedRun host) {
    if (admitted.contains(suspect.run())) {
      return true;
    }
    waiting.put(rank, new Candidate(suspect, host));
    schedule();
    return false;
  }

  /** The run needs a new trial if it is to execute here again. */
  synchronized void withdraw(long run, int rank) {
    admitted.remove(run);
    waiting.remove(rank);
  }

  @GuardedBy("this")
  private void schedule() {
    if (!scheduled) {
      scheduled = true;
      runtime.schedulePoll(intervalMs, () -> nextTrial().forEach(GuardedRun::onAdmitted));
    }
  }

  private synchronized List<GuardedRun> nextTrial() {
    scheduled = false;
    if (--intervalsLeft > 0 && table.containsAny(onTrial)) {
      schedule();
      return List.of();
    }
    onTrial.clear();
    intervalsLeft = 0;
    List<GuardedRun> hosts = new ArrayList<>();
    while (hosts.size() < Math.max(1, startedRuns) && !waiting.isEmpty()) {
      Map.Entry<Integer, Candidate> next = waiting.pollFirstEntry();
      Suspect suspect = next.getValue().suspect;
      onTrial.add(suspect.run());
      intervalsLeft =
          Math.max(
              intervalsLeft,
              1 << Math.min(suspect.crashes() - Suspect.PROBATION_CRASHES, MAX_DOUBLINGS));
      hosts.add(next.getValue().host);
    }
    admitted.addAll(onTrial);
    startedRuns = hosts.isEmpty() ? 0 : startedRuns + hosts.size();
    if (!hosts.isEmpty()) {
      schedule();
    }
    return hosts;
  }
}
