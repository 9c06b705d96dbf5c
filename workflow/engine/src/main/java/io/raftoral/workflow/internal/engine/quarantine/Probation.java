package io.raftoral.workflow.internal.engine.quarantine;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Resumes the runs that are suspected of crashing the process a few at a time, so that the next
 * crash identifies its cause. A {@link Suspect} is <i>on probation</i> once it was executing during
 * two crashes. Each group of suspects that is resumed together is a <i>trial</i>.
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

  /** The suspects whose trial has not started. */
  @GuardedBy("this")
  private final TreeMap<Integer, Candidate> waiting = new TreeMap<>();

  @GuardedBy("this")
  private final Set<Long> admittedRuns = new HashSet<>();

  @GuardedBy("this")
  private final Set<Long> runsInTrial = new HashSet<>();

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
   * Returns whether a run's trial has started. If not, the run is queued, and {@link
   * GuardedRun#onAdmitted} is called when its trial starts.
   *
   * @param rank the suspect's unique position in the queue; the lowest is tried first
   */
  synchronized boolean tryAdmit(Suspect suspect, int rank, GuardedRun host) {
    if (admittedRuns.contains(suspect.run())) {
      return true;
    }
    waiting.put(rank, new Candidate(suspect, host));
    schedule();
    return false;
  }

  /**
   * Removes a run from the waiting and admitted runs. It needs a new trial if it is to execute here
   * again.
   */
  synchronized void withdraw(long run, int rank) {
    admittedRuns.remove(run);
    waiting.remove(rank);
  }

  @GuardedBy("this")
  private void schedule() {
    if (!scheduled) {
      scheduled = true;
      runtime.schedulePoll(intervalMs, () -> nextTrial().forEach(GuardedRun::onAdmitted));
    }
  }

  @SuppressWarnings("MixedMutabilityReturnType")
  private synchronized List<GuardedRun> nextTrial() {
    scheduled = false;
    if (--intervalsLeft > 0 && table.containsAny(runsInTrial)) {
      schedule();
      return List.of();
    }
    runsInTrial.clear();
    intervalsLeft = 0;
    List<GuardedRun> hosts = new ArrayList<>();
    while (hosts.size() < Math.max(1, startedRuns) && !waiting.isEmpty()) {
      Map.Entry<Integer, Candidate> next = waiting.pollFirstEntry();
      Suspect suspect = next.getValue().suspect;
      runsInTrial.add(suspect.run());
      intervalsLeft =
          Math.max(
              intervalsLeft,
              1 << Math.min(suspect.crashes() - Suspect.PROBATION_CRASHES, MAX_DOUBLINGS));
      hosts.add(next.getValue().host);
    }
    admittedRuns.addAll(runsInTrial);
    startedRuns = hosts.isEmpty() ? 0 : startedRuns + hosts.size();
    if (!hosts.isEmpty()) {
      schedule();
    }
    return hosts;
  }
}
