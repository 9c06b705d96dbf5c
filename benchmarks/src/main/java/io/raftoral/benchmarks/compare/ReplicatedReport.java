package io.raftoral.benchmarks.compare;

import io.raftoral.benchmarks.load.BarChart;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/** Summarizes the windows of {@link ReplicatedTrial}s as medians and ranges. */
public final class ReplicatedReport {
  private static final String BENCHMARK = "compare-replicated";

  /** The windows by phase, and then by system. */
  private final Map<String, Map<String, List<JsonNode>>> phases = new LinkedHashMap<>();

  /** Converts a line of a trial's output to JSON, if it is a window's result. */
  public static Optional<ObjectNode> parse(SystemSetup system, String line) {
    return Optional.of(line)
        .filter(each -> each.startsWith(PhaseResult.PREFIX))
        .map(each -> JsonMapper.shared().<ObjectNode>valueToTree(PhaseResult.parse(each)))
        .map(json -> json.put("system", system.title()).put("benchmark", BENCHMARK));
  }

  /** Makes any other line of a trial's output readable. */
  public static String describe(String line) {
    if (!Figures.isLine(line)) {
      return line;
    }
    Figures warmUp = Figures.parse(line);
    return "%.0f orders/s when cold; %s after %.0f s"
        .formatted(
            warmUp.coldPerSecond(),
            warmUp.steady() ? "steady" : "NOT steady",
            warmUp.warmUpSeconds());
  }

  /** Adds a window. Results of other benchmarks are skipped. */
  public void add(JsonNode window) {
    if (window.path("benchmark").asString("").equals(BENCHMARK)) {
      phases
          .computeIfAbsent(window.path("phase").asString(), _ -> new LinkedHashMap<>())
          .computeIfAbsent(window.path("system").asString(), _ -> new ArrayList<>())
          .add(window);
    }
  }

  public boolean isEmpty() {
    return phases.isEmpty();
  }

  /** Returns the lines of the table. Its maxima and counts are those of the worst window. */
  public List<String> table() {
    String format = "%-18s %-19s %19s %21s %21s %7s %7s %6s %10s";
    List<String> lines = new ArrayList<>();
    lines.add(
        format.formatted(
            "phase", "system", "orders/s", "p50 ms", "p99 ms", "max ms", "retried", "failed", "unanswered"));
    phases.forEach((phase, systems) ->
        systems.forEach((system, windows) -> {
          List<Object> cells = new ArrayList<>(List.of(phase, system));
          for (String field : List.of("perSecond", "p50Ms", "p99Ms")) {
            BarChart.Bar bar = bar(system, windows, field);
            cells.add(
                "%,.0f".formatted(bar.value())
                    + (windows.size() > 1 ? " (" + bar.note() + ")" : ""));
          }
          for (String field : List.of("maxMs", "retried", "failed", "unanswered")) {
            cells.add(Math.round(bar(system, windows, field).high()));
          }
          lines.add(format.formatted(cells.toArray()));
        }));
    return lines;
  }

  /** Returns the chart as an SVG document. */
  public String chart() {
    BarChart chart =
        new BarChart(
            "Order workflows on three nodes",
            List.of("Bars are medians, and lines are ranges. Each panel has its own scale."));
    phases.forEach((phase, systems) -> {
      if (phase.endsWith(ReplicatedTrial.CLOSED_LOOP)) {
        chart.panel("Orders/s, " + phase + " (higher is better)", bars(systems, "perSecond"));
      } else {
        chart.panel("p50 in ms, " + phase + " (lower is better)", bars(systems, "p50Ms"));
        chart.panel("p99 in ms, " + phase + " (lower is better)", bars(systems, "p99Ms"));
      }
    });
    return chart.svg();
  }

  private static List<BarChart.Bar> bars(Map<String, List<JsonNode>> systems, String field) {
    return systems.entrySet().stream()
        .map(each -> bar(each.getKey(), each.getValue(), field))
        .toList();
  }

  private static BarChart.Bar bar(String system, List<JsonNode> windows, String field) {
    double[] sorted =
        windows.stream().mapToDouble(each -> each.path(field).asDouble()).sorted().toArray();
    int last = sorted.length - 1;
    double median = (sorted[last / 2] + sorted[(last + 1) / 2]) / 2;
    String range = "%,.0f–%,.0f".formatted(sorted[0], sorted[last]);
    return new BarChart.Bar(
        system, range, median, sorted[0], sorted[last], system.startsWith("Raftoral"), false);
  }
}
