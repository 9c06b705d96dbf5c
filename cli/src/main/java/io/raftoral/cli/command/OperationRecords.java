package io.raftoral.cli.command;

import io.raftoral.workflow.internal.base.Texts;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Finds operation keys in the records of another service, such as a CSV export or a log. */
final class OperationRecords {
  private static final Pattern ID = Pattern.compile("/[^\\\\\"]{1,256}");

  /** Follows the workflow ID: the run and position, and an application's own suffix. */
  private static final Pattern END =
      Pattern.compile("/\\d{1,18}/\\d{1,18}+(?:\\.\\d{1,18}+)*+(?=[^/\\h,;|\"']*+(?:$|[^/]))");

  private OperationRecords() {}

  /**
   * Returns the lines that contain each of the cluster's keys.
   *
   * @param select chooses among the possible extents of a key, which it receives shortest first
   */
  static Map<String, String> read(
      Path file, String cluster, String clusterId, UnaryOperator<List<String>> select) {
    String prefix = cluster + "-" + clusterId;
    // A key must not extend into the next one.
    Pattern start = Pattern.compile("(?i)(?=" + Pattern.quote(prefix) + ")");
    Map<String, String> records = new LinkedHashMap<>();
    List<String> lines = WorkflowIdFile.lines(file);
    for (int i = 0; i < lines.size(); i++) {
      Set<String> keys = new LinkedHashSet<>();
      for (String part : start.split(lines.get(i).replace("\\/", "/"), -1)) {
        List<String> candidates =
            part.startsWith(prefix) ? candidates(part, prefix.length()) : List.of();
        if (!candidates.isEmpty()) {
          keys.addAll(select.apply(candidates));
        } else if (start.matcher(part).lookingAt()) {
          throw new UsageException(
              "%s:%d has a truncated or escaped operation key: %s. Correct it, or remove the line and add its workflow to held.txt"
                  .formatted(file, i + 1, Texts.cut(part, 100)));
        }
      }
      for (String each : keys) {
        records.merge(each, lines.get(i).strip(), (first, next) -> first + " | " + next);
      }
    }
    if (records.isEmpty()) {
      throw new UsageException(
          "%s has no operation key that starts with %s-%s/. Export the idempotency keys too, or omit the file and add its workflows to held.txt"
              .formatted(file, cluster, clusterId));
    }
    return records;
  }

  private static List<String> candidates(String text, int idStart) {
    return END.matcher(text)
        .region(idStart, text.length())
        .results()
        .filter(end -> ID.matcher(text).region(idStart, end.start()).matches())
        .map(end -> text.substring(0, end.end()))
        .toList();
  }
}
