package io.raftoral.workflow.engine.quarantine;

import io.raftoral.workflow.engine.quarantine.ExecutionTable.Location;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A run that was executing when this node's process died, and has made no progress since. After
 * repeated crashes it is resumed under {@link Probation}. With enough evidence it is
 * <i>quarantined</i>: this node no longer executes it.
 *
 * @param crashes how often the process died while the run was executing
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
    return new Suspect(location, crashes, QUARANTINE_EVIDENCE - 1);
  }

  /**
   * Returns the suspects after a crash, in the order in which they are to be tried.
   *
   * @param executing where threads were executing, the most recently resumed one first
   */
  static List<Suspect> afterCrash(List<Suspect> previousSuspects, List<Location> executing) {
    Map<Long, Suspect> earlier = new LinkedHashMap<>();
    previousSuspects.forEach(suspect -> earlier.put(suspect.run(), suspect));
    Map<Long, Suspect> involved = new LinkedHashMap<>();
    for (Location location : executing) {
      involved.computeIfAbsent(location.run(), run -> crashedAt(location, earlier.get(run)));
    }
    List<Suspect> suspectsInTrial =
        involved.values().stream().filter(suspect -> suspect.crashes > PROBATION_CRASHES).toList();
    if (suspectsInTrial.size() == 1) {
      Suspect soleSuspect = suspectsInTrial.getFirst();
      int addedEvidence = executing.getFirst().run() == soleSuspect.run() ? QUARANTINE_EVIDENCE : 1;
      involved.put(
          soleSuspect.run(),
          new Suspect(
              soleSuspect.location, soleSuspect.crashes, soleSuspect.evidence + addedEvidence));
    }
    earlier.forEach(involved::putIfAbsent);
    return List.copyOf(involved.values());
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
