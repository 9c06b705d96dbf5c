package io.raftoral.simulation.faults;

import java.util.Arrays;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * The contents of a fault plan. Its text is the seed and the faults, separated by semicolons, so a
 * replay does not depend on the generator.
 *
 * @param seed is added to the simulation's seed, to vary the order of events
 */
public record FaultList(long seed, List<PlannedFault> faults) {
  private static final int MAX_FAULTS = 100;
  private static final String SEED = "seed ";

  /** Copies the list. */
  public FaultList {
    faults = List.copyOf(faults);
    if (faults.size() > MAX_FAULTS) {
      throw new IllegalArgumentException("a plan has at most " + MAX_FAULTS + " faults");
    }
  }

  /** Parses the result of {@link #toString}, with any amount of white space. */
  public static FaultList parse(String text) {
    List<String> parts =
        Arrays.stream(text.split(";", -1))
            .map(each -> each.strip().replaceAll("\\s+", " "))
            .toList();
    try {
      if (!parts.getFirst().startsWith(SEED)) {
        throw new IllegalArgumentException("it must start with \"seed\" and a number");
      }
      return new FaultList(
          Long.parseLong(parts.getFirst().substring(SEED.length())),
          parts.stream().skip(1).map(PlannedFault::parse).toList());
    } catch (IllegalArgumentException invalid) {
      throw new IllegalArgumentException(
          "\""
              + text
              + "\" is not a fault plan: "
              + invalid.getMessage()
              + ". Copy the text from a failure report",
          invalid);
    }
  }

  /** Returns a copy with the faults of the selected kinds. */
  public FaultList filter(Predicate<PlannedFault.Kind> isSelected) {
    return new FaultList(
        seed, faults.stream().filter(each -> isSelected.test(each.action().kind())).toList());
  }

  @Override
  public String toString() {
    return SEED + seed + faults.stream().map(each -> "; " + each).collect(Collectors.joining());
  }
}
