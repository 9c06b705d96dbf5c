package io.raftoral.simulation.laws;

import static java.nio.file.StandardOpenOption.APPEND;
import static java.nio.file.StandardOpenOption.CREATE;

import io.raftoral.simulation.laws.Explorer.Violation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Gatherers;

/**
 * Explores the programs of many seeds, and shrinks the first counterexample of each rule.
 *
 * @param percent the share of each program's injections to execute
 * @param progress lists the programs that have passed, which a repeated search skips
 */
record LawSearch(int percent, Scenarios scenarios, Path classes, Path progress) {
  enum Scenarios {
    EVENTS,
    RESTARTS,
    /** Restarts, of programs in which most calls belong to sagas. */
    SAGA_RESTARTS,
    ALL
  }

  static final int BATCH_SIZE = 25;

  /** Bounds the time for shrinking one counterexample. */
  private static final int SHRINK_EXECUTIONS = 3_000;

  /** Returns a description of each violation. */
  List<String> run(List<Long> seeds) throws IOException {
    Set<String> passed =
        Files.exists(progress) ? Set.copyOf(Files.readAllLines(progress)) : Set.of();
    List<Long> remaining = seeds.stream().filter(seed -> !passed.contains(label(seed))).toList();
    List<String> failures = new ArrayList<>();
    Set<Rule> shrunk = EnumSet.noneOf(Rule.class);
    long executions = 0;
    long restarts = 0;
    for (List<Long> batch : remaining.stream().gather(Gatherers.windowFixed(BATCH_SIZE)).toList()) {
      List<Builds> builds =
          Builds.of(
              batch.stream()
                  .map(scenarios == Scenarios.SAGA_RESTARTS ? Programs::withSagas : Programs::of)
                  .toList(),
              classes);
      for (int i = 0; i < batch.size(); i++) {
        String label = label(batch.get(i));
        Explorer explorer = explore(new Explorer(builds.get(i)), percent);
        restarts += explorer.restarts;
        executions += explorer.executions;
        if (explorer.violations.isEmpty()) {
          Files.writeString(progress, label + "\n", CREATE, APPEND);
        }
        for (Violation violation : explorer.violations.values()) {
          failures.add(
              label
                  + ": "
                  + (shrunk.add(violation.rule())
                      ? shrink(builds.get(i).program(), violation, SHRINK_EXECUTIONS)
                      : violation.rule()));
          System.out.println(failures.getLast());
        }
      }
      System.out.printf(
          "%s: %d executions, %d restarts, %d violations%n",
          label(batch.getLast()), executions, restarts, failures.size());
    }
    return failures;
  }

  private Explorer explore(Explorer explorer, int share) {
    return switch (scenarios) {
      case EVENTS -> explorer.explore(share);
      case RESTARTS, SAGA_RESTARTS -> explorer.exploreRestarts(share);
      case ALL -> explorer.explore(share).exploreRestarts(share);
    };
  }

  private String label(long seed) {
    return scenarios + ", " + percent + "%, seed " + seed;
  }

  /**
   * Removes or unwraps statements while the rule stays violated. Unlike jqwik's shrinking, this can
   * compile all candidates of a round together.
   */
  private String shrink(Program program, Violation violation, int budget) {
    List<Program> candidates = program.shrink().toList();
    int remaining = budget;
    for (Builds candidate :
        candidates.isEmpty() ? List.<Builds>of() : Builds.of(candidates, classes)) {
      if (remaining <= 0) {
        break;
      }
      Explorer explorer = new Explorer(candidate);
      Violation again =
          (violation.events().size() <= 2
                  ? explorer.explore(violation.events())
                  : explore(explorer, 100))
              .violations.get(violation.rule());
      remaining -= explorer.executions;
      if (again != null) {
        return shrink(candidate.program(), again, remaining);
      }
    }
    return "%s | %s\n%s\n%s"
        .formatted(program, violation.events(), violation, ProgramSource.render(program, null));
  }
}
