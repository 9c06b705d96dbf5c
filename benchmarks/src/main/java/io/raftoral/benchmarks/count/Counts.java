package io.raftoral.benchmarks.count;

import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** The costs of one step of each kind. Costs that could not be measured are absent. */
public record Counts(Map<CountedStep, Map<Cost, Double>> each) {
  /** The absolute tolerance, for counts near zero. */
  private static final double EPSILON = 0.01;

  /** A cost, if it is known. */
  public Optional<Double> of(CountedStep step, Cost cost) {
    return Optional.ofNullable(each.getOrDefault(step, Map.of()).get(cost));
  }

  /** A line for each step and cost, with tabs: {@code lone-effect syncs 3.00}. */
  public List<String> lines() {
    List<String> lines = new ArrayList<>();
    each.forEach((step, costs) ->
        costs.forEach((cost, count) ->
            lines.add(String.format(Locale.ROOT, "%s\t%s\t%.2f", step, cost, count))));
    return lines;
  }

  /** Parses the result of {@link #lines}. */
  public static Counts parse(List<String> lines) {
    Map<CountedStep, Map<Cost, Double>> each = new EnumMap<>(CountedStep.class);
    for (String line : lines) {
      String[] fields = line.split("\t", -1);
      if (fields.length != 3) {
        throw new IllegalArgumentException("a line has a step, a cost and a count, not: " + line);
      }
      each.computeIfAbsent(named(CountedStep.class, fields[0]), step -> new EnumMap<>(Cost.class))
          .put(named(Cost.class, fields[1]), Double.valueOf(fields[2]));
    }
    return new Counts(each);
  }

  private static <E extends Enum<E>> E named(Class<E> type, String name) {
    return Enum.valueOf(type, name.toUpperCase(Locale.ROOT).replace('-', '_'));
  }

  /** Returns only the reproducible counts. */
  public Counts reproducible() {
    Map<CountedStep, Map<Cost, Double>> reproducible = new EnumMap<>(CountedStep.class);
    each.forEach((step, costs) -> {
      Map<Cost, Double> reproducibleCosts = new EnumMap<>(costs);
      reproducibleCosts.keySet().removeIf(cost -> !cost.isReproducible(step));
      reproducible.put(step, reproducibleCosts);
    });
    return new Counts(reproducible);
  }

  /** Returns the element-wise minimum. */
  public Counts min(Counts other) {
    Map<CountedStep, Map<Cost, Double>> min = new EnumMap<>(CountedStep.class);
    each.forEach((step, costs) -> {
      Map<Cost, Double> lower = new EnumMap<>(costs);
      lower.replaceAll((cost, count) -> Math.min(count, other.of(step, cost).orElse(count)));
      min.put(step, lower);
    });
    return new Counts(min);
  }

  /** Describes each count in both sets that grew by more than its {@link Cost#tolerance}. */
  public List<String> regressionsSince(Counts before) {
    List<String> regressions = new ArrayList<>();
    before.each.forEach((step, costs) ->
        costs.forEach((cost, old) -> {
          double now = of(step, cost).orElse(old);
          if (now > old * (1 + cost.tolerance()) + EPSILON) {
            regressions.add(
                String.format(Locale.ROOT, "%s: %s %,.1f instead of %,.1f", step, cost, now, old));
          }
        }));
    return regressions;
  }
}
