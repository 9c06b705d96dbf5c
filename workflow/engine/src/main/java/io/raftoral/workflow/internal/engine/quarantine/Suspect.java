package io.raftoral.workflow.internal.engine.quarantine;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toList;

import io.raftoral.workflow.internal.engine.quarantine.ExecutionTable.Location;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A branch that was executing when this node's process died, and has made no progress since. A run
 * is as suspect as its most suspect branch. After repeated crashes the run is resumed under {@link
 * Probation}. With enough evidence it is <i>quarantined</i>: this node no longer executes it.
 *
 * @param crashes how often the process died while the branch was executing
 * @param evidence a score that grows only with crashes during which no other run on probation was
 *     executing
 */
record Suspect(Location location, int crashes, int evidence) {
  /**
   * The number of crashes that puts a run on probation. One crash has no consequences, so that
   * recovery from an ordinary failure is not delayed.
   */
  static final int PROBATION_CRASHES = 2;

  /**
   * The evidence at which a run is quarantined. A crash adds 2 if the suspect was the last run to
   * resume. Otherwise it adds 1, because a run that resumed later may have caused it.
   */
  private static final int QUARANTINE_EVIDENCE = 2;

  private static final int FIELDS = 6;

  private static final Comparator<Suspect> MOST_SUSPECT_FIRST =
      Comparator.comparingInt(Suspect::evidence).thenComparingInt(Suspect::crashes).reversed();

  long run() {
    return location.run();
  }

  boolean isOnProbation() {
    return crashes >= PROBATION_CRASHES;
  }

  boolean isQuarantined() {
    return evidence >= QUARANTINE_EVIDENCE;
  }

  /** Returns this suspect back on probation, one crash away from quarantine. */
  Suspect released() {
    return new Suspect(location, crashes, Math.min(evidence, QUARANTINE_EVIDENCE - 1));
  }

  /**
   * Returns the suspects after a crash by run, in the order in which the runs are to be tried. The
   * most suspect branch of each run comes first.
   *
   * @param executing where threads were executing, the most recently resumed one first
   */
  static Map<Long, List<Suspect>> afterCrash(
      List<Suspect> previousSuspects, List<Location> executing) {
    Map<Long, List<Suspect>> earlier =
        previousSuspects.stream().collect(groupingBy(Suspect::run, LinkedHashMap::new, toList()));
    Map<Long, List<Suspect>> involved = new LinkedHashMap<>();
    executing.stream()
        .collect(groupingBy(Location::run, LinkedHashMap::new, toList()))
        .forEach((run, threads) ->
            involved.put(run, ofRun(threads, earlier.getOrDefault(run, List.of()))));
    List<List<Suspect>> runsInTrial =
        involved.values().stream()
            .filter(run -> run.stream().anyMatch(Suspect::crashedInTrial))
            .toList();
    if (runsInTrial.size() == 1) {
      List<Suspect> soleRun = runsInTrial.getFirst();
      int added = executing.getFirst().run() == soleRun.getFirst().run() ? QUARANTINE_EVIDENCE : 1;
      soleRun.replaceAll(each ->
          each.crashedInTrial()
              ? new Suspect(each.location, each.crashes, each.evidence + added)
              : each);
    }
    involved.values().forEach(run -> run.sort(MOST_SUSPECT_FIRST));
    earlier.forEach(involved::putIfAbsent);
    return involved;
  }

  private boolean crashedInTrial() {
    return crashes > PROBATION_CRASHES;
  }

  private static List<Suspect> ofRun(List<Location> threads, List<Suspect> earlier) {
    Map<Integer, Suspect> before = new HashMap<>();
    earlier.forEach(each -> before.put(each.location.branch(), each));
    if (!earlier.isEmpty() && threads.stream().noneMatch(at -> before.containsKey(at.branch()))) {
      // A run that exhausts the heap may die in another branch each time.
      before.put(threads.getFirst().branch(), earlier.getFirst());
    }
    Map<Integer, Suspect> after = new LinkedHashMap<>();
    threads.forEach(at -> after.putIfAbsent(at.branch(), crashedAt(at, before.get(at.branch()))));
    return new ArrayList<>(after.values());
  }

  private static Suspect crashedAt(Location location, @Nullable Suspect earlier) {
    if (earlier == null || location.isBeyond(earlier.location)) {
      return new Suspect(location, 1, 0);
    }
    // Keep the furthest location. Otherwise, after a crash early in a replay, reaching the old
    // location again would count as progress.
    return new Suspect(
        earlier.location.isBeyond(location) ? earlier.location : location,
        earlier.crashes + 1,
        earlier.evidence);
  }

  /** Returns one line of numbers for each suspect. */
  static String format(List<Suspect> suspects) {
    return suspects.stream().map(Suspect::line).collect(Collectors.joining());
  }

  private String line() {
    return run()
        + " "
        + location.slot()
        + " "
        + location.branch()
        + " "
        + location.position()
        + " "
        + crashes
        + " "
        + evidence
        + "\n";
  }

  /**
   * The opposite of {@link #format}.
   *
   * @throws IllegalArgumentException if a line is malformed
   */
  static List<Suspect> parse(String text) {
    List<Suspect> suspects = new ArrayList<>();
    for (String line : text.lines().toList()) {
      String[] fields = line.split(" ", -1);
      if (fields.length < FIELDS) {
        throw new IllegalArgumentException("malformed line: " + line);
      }
      Location location =
          new Location(
              Long.parseLong(fields[0]),
              Integer.parseInt(fields[1]),
              Integer.parseInt(fields[2]),
              Long.parseLong(fields[3]));
      suspects.add(new Suspect(location, Integer.parseInt(fields[4]), Integer.parseInt(fields[5])));
    }
    return suspects;
  }
}
