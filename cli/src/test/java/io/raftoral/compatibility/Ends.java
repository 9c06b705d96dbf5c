package io.raftoral.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The outcomes of the fixture program's runs. */
final class Ends {
  /** The ID prefix of the last batch of runs that the release left open. */
  private static final String KEPT = "late ";

  private Ends() {}

  /** Returns the outcomes that the release itself produced for its open runs, one per line. */
  static List<String> kept(Release release) throws IOException {
    return Files.readAllLines(release.kept("ends.txt"));
  }

  /** Returns the expected final status of each run, for runs started with this ID prefix. */
  static Map<String, String> statuses(Release release, String prefix) throws IOException {
    Map<String, String> statuses = new TreeMap<>();
    for (String line : kept(release)) {
      if (line.startsWith(KEPT)) {
        String[] end = line.split(": ", 2);
        statuses.put(prefix + end[0].substring(KEPT.length()), status(end[1]));
      }
    }
    return statuses;
  }

  /**
   * Reduces outcomes to their statuses, because the rest contains timestamps and random numbers.
   */
  static Map<String, String> statuses(Map<String, String> ends) {
    Map<String, String> statuses = new TreeMap<>();
    ends.forEach((id, end) -> statuses.put(id, status(end)));
    return statuses;
  }

  private static String status(String end) {
    return end.split(" ", 2)[0];
  }
}
