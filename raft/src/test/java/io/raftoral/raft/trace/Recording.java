package io.raftoral.raft.trace;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Records a single-threaded group's events as a TLA+ module, which docs/spec/raft/RaftTrace.tla
 * checks. Modules are written if {@code -Draftoral.traces=DIRECTORY} is set.
 */
public final class Recording {
  private static final @Nullable String DIRECTORY = System.getProperty("raftoral.traces");

  /** The model checker keeps all messages in every state: it slows down with their number. */
  private static final int MAX_EVENTS = 400;

  private final List<String> events = new ArrayList<>();
  private final SortedMap<Long, List<Long>> firstLogs = new TreeMap<>();

  /** Returns the tracer that all cores of the group must use. */
  public Tracer tracer() {
    return DIRECTORY == null ? Tracer.NONE : new TlaTrace(events::add);
  }

  /** Records the terms in a node's initial log. Restarts are ignored. */
  public void starts(long node, List<Long> terms) {
    firstLogs.putIfAbsent(node, terms);
  }

  /** Writes the module if tracing is enabled. */
  public void write(String name) throws IOException {
    if (DIRECTORY != null) {
      Path run = Files.createDirectories(Path.of(DIRECTORY, name));
      Files.writeString(run.resolve("Recorded.tla"), module());
    }
  }

  private String module() {
    String logs =
        firstLogs.entrySet().stream()
            .map(log ->
                log.getKey()
                    + " :> "
                    + sequence(log.getValue().stream().map(String::valueOf).toList(), ", "))
            .collect(Collectors.joining(" @@ "));
    return "---- MODULE Recorded ----\nEXTENDS Naturals, TLC\n\nFirstLogs == "
        + logs
        + "\n\nTrace == "
        + sequence(events.subList(0, Math.min(events.size(), MAX_EVENTS)), ",\n  ")
        + "\n====\n";
  }

  private static String sequence(List<String> elements, String separator) {
    return elements.stream().collect(Collectors.joining(separator, "<<", ">>"));
  }
}
