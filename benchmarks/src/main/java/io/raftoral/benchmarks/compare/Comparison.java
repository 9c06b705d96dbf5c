package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.compare.Trial.UnavailableException;
import io.raftoral.benchmarks.load.ScratchDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Runs every system once per round. Each round starts with a different system, so that machine
 * drift affects all of them equally.
 */
public final class Comparison {
  private final TrialProcess trials;
  private final Path directory;
  private final Listener listener;

  /** Receives progress and results. */
  public interface Listener {
    void trialStarted(int round, SystemSetup system);

    void measured(RoundResult result) throws IOException;

    void skipped(SystemSetup system, String reason);
  }

  /** Creates a comparison whose trials use temporary directories under {@code directory}. */
  public Comparison(TrialProcess trials, Path directory, Listener listener) {
    this.trials = trials;
    this.directory = directory;
    this.listener = listener;
  }

  /** The load parameters, which are the same for all systems. */
  public record Load(
      int valueBytes,
      double prewarmSeconds,
      double maxWarmSeconds,
      double warmSeconds,
      double seconds,
      List<Integer> outstanding) {
    private TrialPlan plan(SystemSetup system, Path directory, int concurrency) {
      return new TrialPlan(
          system.variant(),
          directory,
          valueBytes,
          system.operation().steps(),
          system.operation().countsSteps(),
          prewarmSeconds,
          // A queue that only grows has no steady state.
          system.operation() == ComparedOperation.PUTS ? 0 : maxWarmSeconds,
          warmSeconds,
          seconds,
          concurrency);
    }
  }

  /** Runs all rounds. Unavailable systems are skipped, and any other failure ends the run. */
  public void run(List<SystemSetup> systems, Load load, int rounds)
      throws IOException, InterruptedException {
    List<SystemSetup> order = new ArrayList<>(systems);
    for (int round = 1; round <= rounds; round++) {
      for (SystemSetup system : List.copyOf(order)) {
        listener.trialStarted(round, system);
        try {
          for (int concurrency : load.outstanding()) {
            runCase(system, load, concurrency);
          }
        } catch (UnavailableException e) {
          listener.skipped(system, String.valueOf(e.getMessage()));
          order.remove(system);
        }
      }
      Collections.rotate(order, -1);
    }
  }

  /**
   * Uses new processes and an empty directory, so that no case inherits compiled code or a deletion
   * backlog.
   */
  private void runCase(SystemSetup system, Load load, int concurrency)
      throws IOException, InterruptedException, UnavailableException {
    Path data = ScratchDirectories.create(directory);
    try {
      listener.measured(
          new RoundResult(system, trials.run(system, load.plan(system, data, concurrency))));
    } finally {
      ScratchDirectories.delete(data);
    }
  }
}
