package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.TextTable;
import java.util.ArrayList;
import java.util.List;

/** Formats the results of a {@link Comparison} of systems as text tables. */
public final class ComparisonReport {
  private final List<RoundResult> results;

  public ComparisonReport(List<RoundResult> results) {
    this.results = List.copyOf(results);
  }

  /** Returns the lines of a table for each operation type that has results. */
  public List<String> tables() {
    List<String> lines = new ArrayList<>();
    for (ComparedOperation operation : ComparedOperation.values()) {
      List<Summary> summaries = Summary.of(operation, results);
      if (!summaries.isEmpty()) {
        lines.add(
            operation.title()
                + " by number of "
                + operation.load()
                + ": median and range of the rounds");
        table(summaries, lines);
        lines.add("");
      }
    }
    return lines;
  }

  private static void table(List<Summary> summaries, List<String> lines) {
    TextTable table =
        new TextTable(
            7,
            "concurrency",
            "                                system",
            "per s",
            "         spread",
            "p50 ms",
            "p99 ms",
            "CPU us",
            "x ours",
            "cold per s",
            "warm-up s",
            "steady");
    lines.add(table.header());
    int load = -1;
    for (Summary each : summaries) {
      boolean first = each.outstanding() != load;
      load = each.outstanding();
      double warmUp = each.median(Figures::warmUpSeconds);
      double cold = each.median(Figures::coldPerSecond);
      lines.add(
          table.row(
              first ? String.format("%,d", load) : "",
              each.system().title(),
              String.format("%,.0f", each.perSecond()),
              String.format("%,.0f-%,.0f", each.slowest(), each.fastest()),
              String.format("%,.2f", each.median(Figures::p50Micros) / 1e3),
              String.format("%,.1f", each.median(Figures::p99Micros) / 1e3),
              String.format("%,.1f", each.median(Figures::cpuMicros)),
              raftoralRate(summaries, load) > 0
                  ? String.format("%,.2f", each.perSecond() / raftoralRate(summaries, load))
                  : "",
              cold > 0 ? String.format("%,.0f", cold) : "",
              warmUp > 0 ? String.format("%,.0f", warmUp) : "",
              each.rounds().stream().filter(Figures::steady).count() + "/" + each.rounds().size()));
    }
    lines.add(
        "  cold: directly after startup (--prewarm). steady: rounds that reached a steady state.");
    lines.add(
        "  Nodes share one JVM and its compiled code, unless they are described as processes.");
    summaries.stream()
        .map(Summary::system)
        .distinct()
        .forEach(system -> lines.add("  " + system.title() + ": " + system.description()));
  }

  /** Returns the throughput of the first Raftoral setup at this concurrency, or 0. */
  private static double raftoralRate(List<Summary> summaries, int load) {
    return summaries.stream()
        .filter(each -> each.outstanding() == load && each.system().isRaftoral())
        .findFirst()
        .map(Summary::perSecond)
        .orElse(0.0);
  }
}
