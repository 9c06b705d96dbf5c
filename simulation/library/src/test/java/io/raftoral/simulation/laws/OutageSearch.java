package io.raftoral.simulation.laws;

import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs the payment program of each seed with two sets of incidents: without events, and then twice
 * with events around the calls that it has made.
 *
 * @param focus selects the sets of incidents to run, by the description of their program and one of
 *     their scenarios
 */
record OutageSearch(Path directory, Predicate<String> focus) {
  private static final int INCIDENT_SETS = 2;
  private static final int BATCH_SIZE = 10;

  record Violation(long seed, OutageRule rule, String detail) {
    @Override
    public String toString() {
      return "seed " + seed + " violates " + rule + ": " + detail;
    }
  }

  OutageSearch(Path directory) {
    this(directory, _ -> true);
  }

  /** Searches lazily, and returns each seed's first violation of each rule. */
  Stream<Violation> violations(Stream<Long> seeds) {
    return seeds
        .gather(Gatherers.windowFixed(BATCH_SIZE))
        .flatMap(batch -> {
          List<Class<?>> classes =
              Builds.compile(
                  batch.stream().map(PaymentProgram::of).map(PaymentSource::render).toList(),
                  directory);
          return IntStream.range(0, batch.size())
              .boxed()
              .flatMap(i -> explore(batch.get(i), classes.get(i)).stream());
        });
  }

  boolean isInFocus(long seed) {
    return IntStream.range(0, INCIDENT_SETS).anyMatch(set -> isInFocus(seed, set));
  }

  private boolean isInFocus(long seed, int set) {
    String program = PaymentProgram.of(seed) + " ";
    return drawScenarios(seed, set, _ -> List.of()).stream()
        .anyMatch(each -> focus.test(program + each));
  }

  private List<Violation> explore(long seed, Class<?> compiled) {
    PaymentProgram program = PaymentProgram.of(seed);
    Bank bank = new Bank();
    WorkflowType<?, ?> type = WorkflowType.of(compiled, bank);
    List<Violation> found = new ArrayList<>();
    Function<OutageScenario, List<Bank.Call>> execute =
        scenario -> {
          OutageExecution execution = new OutageExecution(program, type, bank, scenario).run();
          execution.violations.forEach((rule, detail) -> {
            if (found.stream().noneMatch(known -> known.rule == rule)) {
              found.add(new Violation(seed, rule, detail + "\n" + execution));
            }
          });
          return List.copyOf(bank.calls);
        };
    IntStream.range(0, INCIDENT_SETS)
        .filter(set -> isInFocus(seed, set))
        .forEach(set -> drawScenarios(seed, set, execute));
    return found;
  }

  /**
   * The calls that {@code execute} returns determine the times of later events, but not their
   * kinds.
   */
  private static List<OutageScenario> drawScenarios(
      long seed, int set, Function<OutageScenario, List<Bank.Call>> execute) {
    SplittableRandom random = new SplittableRandom(seed * INCIDENT_SETS + set);
    OutageScenario base = OutageScenario.of(random.split());
    List<Bank.Call> baseCalls = execute.apply(base);
    OutageScenario second = base.withEvents(random.split(), baseCalls);
    List<Bank.Call> secondCalls = execute.apply(second);
    // Only a further event can hit the compensations that an earlier one has started.
    OutageScenario third =
        set == 0
            ? base.withEvents(random.split(), baseCalls)
            : second.withEvents(random.split(), secondCalls);
    var _ = execute.apply(third);
    return List.of(base, second, third);
  }
}
