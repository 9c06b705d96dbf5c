package io.raftoral.benchmarks.compare;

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

  /** Adds the result of {@link #parse}. */
  public void add(JsonNode window) {
    phases
        .computeIfAbsent(window.path("phase").asString(), _ -> new LinkedHashMap<>())
        .computeIfAbsent(window.path("system").asString(), _ -> new ArrayList<>())
        .add(window);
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
            "phase",
            "system",
            "orders/s",
            "p50 ms",
            "p99 ms",
            "max ms",
            "retried",
            "failed",
            "unanswered"));
    phases.forEach((phase, systems) ->
        systems.forEach((system, windows) -> {
          List<Object> cells = new ArrayList<>(List.of(phase, system));
          for (String field : List.of("perSecond", "p50Ms", "p99Ms")) {
            cells.add(medianAndRange(sorted(windows, field)));
          }
          for (String field : List.of("maxMs", "retried", "failed", "unanswered")) {
            cells.add(Math.round(sorted(windows, field).getLast()));
          }
          lines.add(format.formatted(cells.toArray()));
        }));
    return lines;
  }

  private static List<Double> sorted(List<JsonNode> windows, String field) {
    return windows.stream().map(each -> each.path(field).asDouble()).sorted().toList();
  }

  private static String medianAndRange(List<Double> sorted) {
    int last = sorted.size() - 1;
    String median = "%,.0f".formatted((sorted.get(last / 2) + sorted.get((last + 1) / 2)) / 2);
    return last == 0
        ? median
        : median + " (%,.0f–%,.0f)".formatted(sorted.getFirst(), sorted.getLast());
  }
}
