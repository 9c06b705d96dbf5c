package io.raftoral.simulation.laws;

import io.raftoral.simulation.laws.SurplusLaws.Law;
import io.raftoral.workflow.WorkflowType;
import java.nio.file.Path;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Runs the {@link SurplusProgram} of each seed six times: with a healthy bank and with a failing
 * one, each undisturbed, with a reason to stop, and with a crash as well.
 */
record SurplusSearch(Path directory) {
  private static final int BATCH_SIZE = 25;

  record Violation(long seed, Law law, String detail) {
    @Override
    public String toString() {
      return "seed " + seed + " violates " + law + ": " + detail;
    }
  }

  /** Searches lazily, and returns each seed's first violation of each law. */
  Stream<Violation> violations(Stream<Long> seeds) {
    return seeds
        .gather(Gatherers.windowFixed(BATCH_SIZE))
        .flatMap(batch -> {
          List<Class<?>> classes =
              Builds.compile(
                  batch.stream().map(SurplusProgram::of).map(SurplusSource::render).toList(),
                  directory);
          return IntStream.range(0, batch.size())
              .boxed()
              .flatMap(i -> explore(batch.get(i), classes.get(i)));
        });
  }

  private static Stream<Violation> explore(long seed, Class<?> compiled) {
    SurplusProgram program = SurplusProgram.of(seed);
    Bank bank = new Bank();
    WorkflowType<?, ?> type = WorkflowType.of(compiled, bank);
    Map<Law, Violation> found = new EnumMap<>(Law.class);
    Function<SurplusScenario, List<Bank.Call>> execute =
        scenario -> {
          SurplusExecution execution = new SurplusExecution(program, type, bank, scenario);
          check(execution)
              .forEach((law, detail) ->
                  found.putIfAbsent(law, new Violation(seed, law, detail + "\n" + execution)));
          return List.copyOf(bank.calls);
        };
    SplittableRandom random = new SplittableRandom(~seed);
    for (boolean hasFaults : List.of(false, true)) {
      SurplusScenario base = SurplusScenario.of(random.split(), program, hasFaults);
      List<Bank.Call> calls = execute.apply(base);
      var _ = execute.apply(base.withStop(random.split(), calls, false));
      var _ = execute.apply(base.withStop(random.split(), calls, true));
    }
    return found.values().stream();
  }

  private static Map<Law, String> check(SurplusExecution execution) {
    try {
      execution.run();
    } catch (AssertionError | RuntimeException stopped) {
      return Map.of(Law.RUNS_END_WITHOUT_DIVERGING, stopped.toString());
    }
    return new SurplusLaws(execution).violations();
  }
}
