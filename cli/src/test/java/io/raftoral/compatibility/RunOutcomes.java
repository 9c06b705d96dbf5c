package io.raftoral.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Reads the run outcomes that the compatibility tests expect.
 *
 * <p>{@link Fixtures} runs a sample application, the {@link FixtureProgram}, on an old release and
 * archives its data while runs are still open. It then finishes those runs on the same release, and
 * stores their outcomes in {@code ends.txt}. The current code must produce the same outcomes.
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
