package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.compare.Contender.UnavailableException;
import io.raftoral.benchmarks.load.ScratchDirectories;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Rounds of trials. In each, every entrant runs once, and each round begins with another one:
 * whatever else happens on the machine, and the disk that fills, hits all alike.
 */
public final class Comparison {
  private final TrialProcess trials;
  private final Path directory;
  private final Listener listener;

  /** Told how far it is. */
  public interface Listener {
    /** Told before each trial. */
    void begins(int round, Entrant entrant);

    /** A trial has given a result. */
    void measured(RoundResult result) throws IOException;

    /** An entrant takes no part, and why. */
    void leftOut(Entrant entrant, String reason);
  }

  /** Data of all trials goes into {@code directory}, one after another, and is removed. */
  public Comparison(TrialProcess trials, Path directory, Listener listener) {
    this.trials = trials;
    this.directory = directory;
    this.listener = listener;
  }

  /** What all entrants of a comparison have in common. */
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

  /**
   * Runs everything. A contender that fails ends the comparison; one that lacks something is left
   * out.
   */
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
