package io.raftoral.simulation.mutation;

import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.world.SimRandom;
import java.io.PrintStream;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Tests a sample of the mutants of some classes, and reports the survivors. */
public final class MutantReport {
  private static final int PROGRESS_INTERVAL = 20;

  private final PrintStream out;
  private final Profile profile;
  private final long first;
  private final long last;
  private final Duration timeout;

  /**
   * Creates a report that runs the seeds {@code first} to {@code last} against each mutant.
   *
   * @param timeout the timeout after which a mutant counts as non-terminating
   */
  public MutantReport(PrintStream out, Profile profile, long first, long last, Duration timeout) {
    this.out = out;
    this.profile = profile;
    this.first = first;
    this.last = last;
    this.timeout = timeout;
  }

  /**
   * Tests the mutants and prints the report.
   *
   * @param names classes or packages
   * @param sample the maximum number of mutants, sampled with the random seed {@code sampleSeed}
   */
  public void run(List<String> names, int sample, long sampleSeed, Duration limit) {
    List<String> classes = new ArrayList<>();
    names.forEach(name -> classes.addAll(ProductionClasses.named(name)));
    List<Mutant> all = new ArrayList<>();
    classes.forEach(name -> all.addAll(Mutations.of(ProductionClasses.bytes(name))));
    List<Mutant> mutants = sampleOf(all, sample, sampleSeed);
    Map<String, Integer> detectedBy = new TreeMap<>();
    int survivors = 0;
    int tested = 0;
    long startNanos = System.nanoTime();
    try (WorkerJvm worker = new WorkerJvm(profile)) {
      for (Mutant mutant : mutants) {
        if (System.nanoTime() - startNanos > limit.toNanos()) {
          break;
        }
        String response = worker.search(profile, first, last, mutant.encoded(), timeout);
        if (SearchProcess.REFUSED.equals(response)) {
          continue;
        }
        tested++;
        if (response == null) {
          detectedBy.merge("NEVER_ENDS", 1, Integer::sum);
        } else if (response.equals(SearchProcess.UNNOTICED)) {
          survivors++;
          out.println("not noticed  " + mutant);
        } else {
          detectedBy.merge(response.substring(response.indexOf(' ') + 1), 1, Integer::sum);
        }
        if (tested % PROGRESS_INTERVAL == 0) {
          out.printf(
              "%d of %d changes tried, %d not noticed, %d s%n",
              tested,
              mutants.size(),
              survivors,
              Duration.ofNanos(System.nanoTime() - startNanos).toSeconds());
        }
      }
    }
    out.printf(
        "%d changes tried, %d noticed, %d not; by what:%n", tested, tested - survivors, survivors);
    detectedBy.forEach((invariant, count) -> out.printf("  %-28s %5d%n", invariant, count));
  }

  private static List<Mutant> sampleOf(List<Mutant> all, int sample, long sampleSeed) {
    SimRandom random = SimRandom.named(sampleSeed, "mutants");
    List<Mutant> rest = new ArrayList<>(all);
    List<Mutant> selection = new ArrayList<>();
    while (selection.size() < sample && !rest.isEmpty()) {
      selection.add(rest.remove(random.nextInt(rest.size())));
    }
    return selection;
  }
}
