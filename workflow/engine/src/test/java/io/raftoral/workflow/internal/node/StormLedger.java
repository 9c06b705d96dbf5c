package io.raftoral.workflow.internal.node;

import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * A file outside the cluster in which the workers of {@link WorkerStormIT} record every task
 * execution. Each entry is a single write to a file in append mode, so it survives a kill and is
 * never interleaved.
 */
final class StormLedger {
  /** What can happen to an execution after it has begun. */
  enum Event {
    PINNED,
    FINISHED,
    INTERRUPTED
  }

  /** One call of a handler. */
  record Execution(
      String id,
      String workflowId,
      int step,
      String task,
      int attempt,
      String operationKey,
      String worker,
      int workerRelease,
      String node) {}

  private static final String BEGAN = "BEGAN";

  private final Path file;
  private final Map<String, Execution> executions = new LinkedHashMap<>();
  private final Map<String, Set<Event>> events = new HashMap<>();
  private long bytesRead;

  StormLedger(Path directory) {
    file = directory.resolve("ledger");
  }

  void appendBegin(Execution execution) throws IOException {
    append(
        BEGAN,
        execution.id(),
        execution.workflowId(),
        execution.step(),
        execution.task(),
        execution.attempt(),
        execution.operationKey(),
        execution.worker(),
        execution.workerRelease(),
        execution.node());
  }

  void appendEvent(Execution execution, Event event) throws IOException {
    append(event, execution.id());
  }

  /** Uses a stream, because an interrupt would abort the write of a channel. */
  private void append(Object... fields) throws IOException {
    List<String> line = new ArrayList<>();
    for (Object field : fields) {
      line.add(field.toString());
    }
    try (OutputStream output = new FileOutputStream(file.toFile(), true)) {
      output.write((String.join("\t", line) + "\n").getBytes(StandardCharsets.US_ASCII));
    }
  }

  /** Returns all executions so far, in the order in which they began. */
  synchronized List<Execution> executions() throws IOException {
    readNewEntries();
    return List.copyOf(executions.values());
  }

  /** Returns the executions so far for which {@code event} was recorded. */
  synchronized List<Execution> executionsWith(Event event) throws IOException {
    return executions().stream()
        .filter(execution -> events.getOrDefault(execution.id(), Set.of()).contains(event))
        .toList();
  }

  private void readNewEntries() throws IOException {
    if (!Files.exists(file)) {
      return;
    }
    try (InputStream input = Files.newInputStream(file)) {
      input.skipNBytes(bytesRead);
      String text = new String(input.readAllBytes(), StandardCharsets.US_ASCII);
      String completeLines = text.substring(0, text.lastIndexOf('\n') + 1);
      bytesRead += completeLines.length();
      completeLines.lines().forEach(line -> parse(line.split("\t", -1)));
    }
  }

  private void parse(String[] fields) {
    if (fields[0].equals(BEGAN)) {
      executions.put(
          fields[1],
          new Execution(
              fields[1],
              fields[2],
              Integer.parseInt(fields[3]),
              fields[4],
              Integer.parseInt(fields[5]),
              fields[6],
              fields[7],
              Integer.parseInt(fields[8]),
              fields[9]));
    } else {
      events.computeIfAbsent(fields[1], _ -> new HashSet<>()).add(Event.valueOf(fields[0]));
    }
  }
}
