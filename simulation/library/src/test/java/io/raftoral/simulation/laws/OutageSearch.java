package io.raftoral.simulation.laws;

import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Runs the payment program of each seed through random scenarios. */
final class OutageSearch {
  private static final int INCIDENT_SETS = 3;
  private static final int EVENT_SETS = 3;

  record Violation(long seed, OutageRule rule, String detail) {
    @Override
    public String toString() {
      return "seed " + seed + " violates " + rule + ": " + detail;
    }
  }

  private OutageSearch() {}

  /** Searches lazily, and returns each seed's first violation of each rule. */
  static Stream<Violation> violations(List<Long> seeds, Path directory) {
    return seeds.stream()
        .gather(Gatherers.windowFixed(LawSearch.BATCH_SIZE))
        .flatMap(
            batch -> {
              List<Class<?>> classes =
                  Builds.compile(
                      batch.stream().map(PaymentProgram::of).map(PaymentSource::render).toList(),
                      directory);
              return IntStream.range(0, batch.size())
                  .boxed()
                  .flatMap(i -> explore(batch.get(i), classes.get(i)).stream());
            });
  }

  private static List<Violation> explore(long seed, Class<?> compiled) {
    PaymentProgram program = PaymentProgram.of(seed);
    Bank bank = new Bank();
    WorkflowType<?, ?> type = WorkflowType.of(compiled, bank);
    SplittableRandom seeds = new SplittableRandom(seed);
    List<Violation> found = new ArrayList<>();
    for (int i = 0; i < INCIDENT_SETS; i++) {
      OutageScenario base = OutageScenario.of(seeds.split());
      OutageScenario scenario = base;
      List<Bank.Call> baseCalls = List.of();
      for (int j = 0; j <= EVENT_SETS; j++) {
        OutageExecution execution = new OutageExecution(program, type, bank, scenario).run();
        execution.violations.forEach(
            (rule, detail) -> {
              if (found.stream().noneMatch(known -> known.rule == rule)) {
                found.add(new Violation(seed, rule, detail + "\n" + execution));
              }
            });
        baseCalls = j == 0 ? List.copyOf(bank.calls) : baseCalls;
        // Only a further event can hit the compensations that an earlier one has started.
        scenario =
            j == 1
                ? scenario.withEvents(seeds.split(), bank.calls)
                : base.withEvents(seeds.split(), baseCalls);
      }
    }
    return found;
  }
}
