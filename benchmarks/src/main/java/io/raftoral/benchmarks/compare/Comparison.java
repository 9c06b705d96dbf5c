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
    void begins(int round, Entrant entrant);

    void measured(RoundResult result) throws IOException;

    void leftOut(Entrant entrant, String reason);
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
    private TrialPlan plan(Entrant entrant, boolean durable, Path directory, int concurrency) {
      return new TrialPlan(
          entrant.variant(),
          durable && entrant.durable(),
          directory,
          valueBytes,
          entrant.discipline().steps(),
          entrant.discipline().countsSteps(),
          prewarmSeconds,
          // A queue that only grows has no steady state.
          entrant.discipline() == Discipline.PUTS ? 0 : maxWarmSeconds,
          warmSeconds,
          seconds,
          concurrency);
    }
  }

  /** Runs all rounds. Unavailable systems are skipped, and any other failure ends the run. */
  public void run(List<Entrant> entrants, Load load, boolean durable, int rounds)
      throws IOException, InterruptedException {
    List<Entrant> order = new ArrayList<>(entrants);
    for (int round = 1; round <= rounds; round++) {
      for (Entrant entrant : List.copyOf(order)) {
        listener.begins(round, entrant);
        try {
          for (int concurrency : load.outstanding()) {
            runCase(entrant, load, durable, concurrency);
          }
        } catch (UnavailableException e) {
          listener.leftOut(entrant, String.valueOf(e.getMessage()));
          order.remove(entrant);
        }
      }
      Collections.rotate(order, -1);
    }
  }

  /**
   * Uses new processes and an empty directory, so that no case inherits compiled code or a deletion
   * backlog.
   */
  private void runCase(Entrant entrant, Load load, boolean durable, int concurrency)
      throws IOException, InterruptedException, UnavailableException {
    Path data = ScratchDirectories.create(directory);
    try {
      listener.measured(
          new RoundResult(
              entrant, trials.run(entrant, load.plan(entrant, durable, data, concurrency))));
    } finally {
      ScratchDirectories.delete(data);
    }
  }
}
