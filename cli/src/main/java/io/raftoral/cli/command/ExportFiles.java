package io.raftoral.cli.command;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.node.ExportedRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import tools.jackson.core.JacksonException;
import tools.jackson.core.JsonParser;
import tools.jackson.core.JsonToken;
import tools.jackson.core.StreamReadConstraints;
import tools.jackson.core.json.JsonFactory;
import tools.jackson.databind.json.JsonMapper;

/** Opens a run in an exported history, or in a file of the JSON Lines exporter. */
final class ExportFiles {
  /** The exporter copies values with long property names and deep nesting. */
  private static final JsonMapper MAPPER =
      JsonMapper.builder(
              JsonFactory.builder()
                  .streamReadConstraints(
                      StreamReadConstraints.builder()
                          .maxNestingDepth(2_000)
                          .maxNameLength(Integer.MAX_VALUE)
                          .build())
                  .build())
          .build();

  private ExportFiles() {}

  /** Opens a run of a workflow ID; the one that ended last if {@code run} is 0. */
  static ExportedRun open(Path file, String id, long run) {
    long maxBytes = Runtime.getRuntime().maxMemory() / 4;
    try (InputStream in = Files.newInputStream(file)) {
      if (in.read() != '{') {
        return new ExportedRun(file, maxBytes);
      }
      Path history = Files.createTempFile("raftoral-export", "");
      try {
        extractHistory(file, id, run, history);
        if (Files.size(history) == 0) {
          throw new RefusedException(
              RefusedException.Code.UNKNOWN_WORKFLOW,
              file + " has no run " + (run == 0 ? "" : run + " ") + "of \"" + id + "\"");
        }
        return new ExportedRun(history, maxBytes);
      } finally {
        Files.delete(history);
      }
    } catch (IOException | JacksonException | DateTimeParseException unreadable) {
      throw new UsageException("--file: " + file + " cannot be read: " + unreadable);
    }
  }

  /**
   * Streams the lines, in each of which the history follows the ID, the run number and the end
   * time. Lines that were collected from several files may be in any order.
   */
  static void extractHistory(Path file, String id, long run, Path to) throws IOException {
    try (JsonParser lines = MAPPER.createParser(file)) {
      Instant latestEnd = Instant.MIN;
      long latestRun = 0;
      while (lines.nextToken() == JsonToken.START_OBJECT) {
        boolean hasId = false;
        long number = 0;
        Instant end = Instant.MIN;
        for (String name = lines.nextName(); name != null; name = lines.nextName()) {
          lines.nextToken();
          hasId |= name.equals("workflow_id") && id.equals(lines.getString());
          if (name.equals("run")) {
            number = lines.getLongValue();
          } else if (name.equals("ended_at")) {
            end = Instant.parse(lines.getString());
          } else if (name.equals("history")
              && hasId
              && (run == 0 || run == number)
              && (end.equals(latestEnd) ? number > latestRun : end.isAfter(latestEnd))) {
            latestEnd = end;
            latestRun = number;
            try (OutputStream out = Files.newOutputStream(to)) {
              lines.readBinaryValue(out);
            }
          }
          lines.skipChildren();
        }
      }
    }
  }
}
