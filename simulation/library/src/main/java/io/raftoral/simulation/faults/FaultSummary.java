package io.raftoral.simulation.faults;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Counts what the plans of one property struck, so that a user can tell what a pass means. */
public final class FaultSummary {
  private static final ScopedValue<FaultSummary> CURRENT = ScopedValue.newInstance();
  private static final int MAX_STEPS = 1_000;
  private static final int MAX_STEPS_SHOWN = 20;

  /** What can happen to a step. */
  public enum Fate {
    EXECUTED,
    REPEATED,
    /** An at-most-once step is struck like this, and never repeated. */
    OUTCOME_UNKNOWN,
    CALLED,
    CALL_STRUCK
  }

  /** What happened to the steps of one simulated test, by their names. */
  public static final class Steps {
    private final Map<String, Set<Fate>> fates = new LinkedHashMap<>();

    public void add(String step, Fate fate) {
      fates.computeIfAbsent(step, _ -> EnumSet.noneOf(Fate.class)).add(fate);
    }
  }

  private final Map<String, Map<Fate, Integer>> steps = new LinkedHashMap<>();
  private final Map<PlannedFault.Kind, Integer> kinds = new EnumMap<>(PlannedFault.Kind.class);
  private int tests;

  /** Runs a property, and counts the tests that it runs on this thread. */
  public <T> T collect(Callable<T> property) throws Exception {
    return ScopedValue.where(CURRENT, this).call(property::call);
  }

  /** Adds a test to the summary that the calling thread collects, if any. */
  public static void record(Steps steps, FaultList struck) {
    if (CURRENT.isBound()) {
      CURRENT.get().add(steps, struck);
    }
  }

  private void add(Steps test, FaultList struck) {
    tests++;
    struck.faults().stream()
        .map(each -> each.action().kind())
        .distinct()
        .forEach(kind -> kinds.merge(kind, 1, Integer::sum));
    test.fates.forEach((step, fates) -> {
      if (steps.size() < MAX_STEPS || steps.containsKey(step)) {
        Map<Fate, Integer> counts = steps.computeIfAbsent(step, _ -> new EnumMap<>(Fate.class));
        fates.forEach(fate -> counts.merge(fate, 1, Integer::sum));
      }
    });
  }

  /** Whether the property ran no workflow cluster under a plan. */
  public boolean isEmpty() {
    return tests == 0;
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder("\n  executed  repeated  call struck  step\n");
    steps.entrySet().stream()
        .limit(MAX_STEPS_SHOWN)
        .forEach(step ->
            text.append(
                String.format(
                    Locale.ROOT,
                    "  %8d  %8d  %11d  %s\n",
                    step.getValue().getOrDefault(Fate.EXECUTED, 0),
                    step.getValue().getOrDefault(Fate.REPEATED, 0),
                    step.getValue().getOrDefault(Fate.CALL_STRUCK, 0),
                    step.getKey())));
    if (steps.size() > MAX_STEPS_SHOWN) {
      text.append("  (" + (steps.size() - MAX_STEPS_SHOWN) + " more steps)\n");
    }
    return text
        + "  Of "
        + tests
        + " plans, these struck: "
        + (kinds.isEmpty() ? "none" : "")
        + kinds.entrySet().stream()
            .map(each -> each.getKey().name().toLowerCase(Locale.ROOT) + " " + each.getValue())
            .collect(Collectors.joining(", "))
        + list(
            "Never struck", fates -> Set.of(Fate.EXECUTED, Fate.CALLED).containsAll(fates.keySet()))
        + list(
            "No SimulatedCall, so never delayed or failed",
            fates -> !fates.containsKey(Fate.CALLED));
  }

  private String list(String label, Predicate<Map<Fate, Integer>> isListed) {
    List<String> names = steps.keySet().stream().filter(s -> isListed.test(steps.get(s))).toList();
    return names.isEmpty()
        ? ""
        : "\n  "
            + label
            + ": "
            + names.stream().limit(MAX_STEPS_SHOWN).collect(Collectors.joining(", "))
            + (names.size() > MAX_STEPS_SHOWN ? ", ... (" + names.size() + " in all)" : "");
  }
}
