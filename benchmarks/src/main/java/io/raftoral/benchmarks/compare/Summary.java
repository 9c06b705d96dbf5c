package io.raftoral.benchmarks.compare;

import java.util.ArrayList;
import java.util.List;
import java.util.function.ToDoubleFunction;

/** All rounds of one system at one concurrency. There is at least one. */
record Summary(Entrant entrant, int outstanding, List<Figures> rounds) {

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

  /** Groups results by concurrency, and then by system in the order of {@link Entrant#ALL}. */
  static List<Summary> of(Discipline discipline, List<RoundResult> results) {
    List<Summary> summaries = new ArrayList<>();
    for (int outstanding :
        results.stream()
            .mapToInt(each -> each.figures().outstanding())
            .sorted()
            .distinct()
            .toArray()) {
      for (Entrant entrant : Entrant.ALL) {
        List<Figures> rounds =
            results.stream()
                .filter(
                    each ->
                        each.entrant().equals(entrant)
                            && each.figures().outstanding() == outstanding)
                .map(RoundResult::figures)
                .toList();
        if (entrant.discipline() == discipline && !rounds.isEmpty()) {
          summaries.add(new Summary(entrant, outstanding, rounds));
        }
      }
    }
    return summaries;
  }
}
