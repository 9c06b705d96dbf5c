package io.raftoral.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The outcomes of the fixture program's runs. */
final class RunOutcomes {
  /** The ID prefix of the last batch of runs that the release left open. */
  private static final String FIXTURE_PREFIX = "late ";

  private RunOutcomes() {}

  /** Returns the outcomes that the release itself produced for its open runs, one per line. */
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
