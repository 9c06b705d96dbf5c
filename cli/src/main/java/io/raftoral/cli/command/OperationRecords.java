package io.raftoral.cli.command;

import io.raftoral.workflow.base.Texts;
import java.nio.file.Path;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds operation keys in the records of another service, such as a CSV export or a log. */
final class OperationRecords {
  /** Follows the cluster: the workflow ID, run and position, and an application's own suffix. */
  private static final String KEY =
      "/[^\\\\\"]{1,256}?/\\d{1,18}/\\d{1,18}+(?:\\.\\d{1,18}+)*+)(?=[^/\\h,;|\"']*+(?:$|[^/]))";

  private OperationRecords() {}

  /** Returns the lines that contain each of the cluster's keys. */
  static Map<String, String> read(Path file, String cluster, String clusterId) {
    // A key must not extend into the next one.
    Pattern start = Pattern.compile("(?i)(?=" + Pattern.quote(cluster + "-" + clusterId) + ")");
    Pattern key = Pattern.compile("(" + Pattern.quote(cluster + "-" + clusterId) + KEY);
    Map<String, String> records = new LinkedHashMap<>();
    List<String> lines = WorkflowIdFile.lines(file);
    for (int i = 0; i < lines.size(); i++) {
      Set<String> keys = new LinkedHashSet<>();
      for (String part : start.split(lines.get(i).replace("\\/", "/"), -1)) {
        Matcher match = key.matcher(part);
        if (match.lookingAt()) {
          keys.add(match.group(1));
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
}
