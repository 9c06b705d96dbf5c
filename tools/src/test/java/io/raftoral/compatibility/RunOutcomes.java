package io.raftoral.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads the run outcomes that the compatibility tests expect.
 *
 * <p>{@link Fixtures} runs the sample application {@code shop} on an old release and archives its
 * data while runs are still open. It then finishes those runs on the same release, and stores their
 * outcomes in {@code ends.txt}. The current code must produce the same outcomes.
 */
final class RunOutcomes {
  /**
   * The workflow ID prefix of the last batch of runs in {@code ends.txt}. Every batch starts the
   * same workflows, so this one serves as the template for any prefix.
   */
  private static final String FIXTURE_PREFIX = "late ";

  private RunOutcomes() {}

  /** Returns the lines of the release's {@code ends.txt}, one per outcome. */
  static List<String> fixture(Release release) throws IOException {
    return Files.readAllLines(release.fixture("ends.txt"));
  }

  /** Returns the expected final status of each run, for runs started with this ID prefix. */
  static Map<String, String> statuses(Release release, String prefix) throws IOException {
    Map<String, String> statuses = new TreeMap<>();
    for (String line : fixture(release)) {
      if (line.startsWith(FIXTURE_PREFIX)) {
        String[] outcome = line.split(": ", 2);
        statuses.put(prefix + outcome[0].substring(FIXTURE_PREFIX.length()), status(outcome[1]));
      }
    }
    return statuses;
  }

  /** Returns the expected statuses of the runs that the current program starts on the release. */
  static Map<String, String> statusesOfCurrentProgram(Release release, String prefix)
      throws IOException {
    Map<String, String> statuses = statuses(release, prefix);
    // Only an edition 1 run of this type can finish, so the program starts none.
    statuses.keySet().removeIf(id -> id.startsWith(prefix + "deferred"));
    return statuses;
  }

  /**
   * Returns the expected statuses of the runs that the current program starts on the current code.
   */
  static Map<String, String> statusesOfNewRuns(String prefix) throws IOException {
    Map<String, String> statuses = statusesOfCurrentProgram(Release.previous(), prefix);
    // In the release, its parent has edition 2, and terminates it.
    statuses.put(prefix + "leaving-orphan", "CANCELLED");
    return statuses;
  }

  /**
   * Reduces outcomes to their statuses, because the rest contains timestamps and random numbers.
   */
  static Map<String, String> statuses(Map<String, String> outcomes) {
    Map<String, String> statuses = new TreeMap<>();
    outcomes.forEach((id, outcome) -> statuses.put(id, status(outcome)));
    return statuses;
  }

  private static String status(String outcome) {
    return outcome.split(" ", 2)[0];
  }
}
