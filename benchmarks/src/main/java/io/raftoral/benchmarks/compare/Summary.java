package io.raftoral.benchmarks.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** All rounds of one system at one concurrency. There is at least one. */
record Summary(SystemSetup system, int outstanding, List<Figures> rounds) {

  double median(ToDoubleFunction<Figures> figure) {
    double[] sorted = rounds.stream().mapToDouble(figure).sorted().toArray();
    int middle = sorted.length / 2;
    return sorted.length % 2 == 1 ? sorted[middle] : (sorted[middle - 1] + sorted[middle]) / 2;
  }

  double perSecond() {
    return median(Figures::perSecond);
  }

  double slowest() {
    return rounds.stream().mapToDouble(Figures::perSecond).min().orElseThrow();
  }

  double fastest() {
    return rounds.stream().mapToDouble(Figures::perSecond).max().orElseThrow();
  }

  /** Groups results by concurrency, and then by system in the order of {@link SystemSetup#ALL}. */
  static List<Summary> of(ComparedOperation operation, List<RoundResult> results) {
    List<Summary> summaries = new ArrayList<>();
    for (int outstanding :
        results.stream()
            .mapToInt(each -> each.figures().outstanding())
            .sorted()
            .distinct()
            .toArray()) {
      for (SystemSetup system : SystemSetup.ALL) {
        List<Figures> rounds =
            results.stream()
                .filter(each ->
                    each.system().equals(system) && each.figures().outstanding() == outstanding)
                .map(RoundResult::figures)
                .toList();
        if (system.operation() == operation && !rounds.isEmpty()) {
          summaries.add(new Summary(system, outstanding, rounds));
        }
      }
    }
    return summaries;
  }
}
