package io.raftoral.compatibility;

import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The outcomes of the fixture program's runs. */
final class Ends {
  /** The prefix of the runs that the release left open at last. */
  private static final String KEPT = "late ";

  private Ends() {}

  /** How the release itself let the runs end that it had left open, in lines. */
  static List<String> kept(Release release) throws IOException {
    return Files.readAllLines(release.kept("ends.txt"));
  }

  /** How runs of the program end, by id, if their ids have a prefix. */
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

  /** Likewise, of runs that ended just now: the rest has times and random numbers in it. */
  static Map<String, String> statuses(Map<String, String> ends) {
    Map<String, String> statuses = new TreeMap<>();
    ends.forEach((id, end) -> statuses.put(id, status(end)));
    return statuses;
  }

  private static String status(String end) {
    return end.split(" ", 2)[0];
  }
}
