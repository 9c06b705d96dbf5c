package io.raftoral.workflow.export;

import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import io.raftoral.workflow.ObjectStore;
import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import tools.jackson.core.JsonGenerator;

/**
 * Writes finished runs to a directory or an S3-compatible store, as one JSON object per line. Files
 * are named {@code runs/CLUSTER_ID/date=YYYY-MM-DD/….jsonl} by the UTC day on which their runs
 * ended, and appear atomically.
 *
 * <p>After a failure, a run may be in two files: deduplicate by the property {@code key}. The
 * property {@code history} is the Base64 form of {@link FinishedRun#openHistory}.
 */
public final class JsonLinesExporter implements HistoryExporter {
  /** A file ends with the run that takes it beyond this size. */
  private static final long FILE_BYTES = 32 << 20;

  private static final int BUFFER_BYTES = 64 << 10;

  private final ObjectStore store;

  private JsonLinesExporter(ObjectStore store) {
    this.store = Objects.requireNonNull(store, "store");
  }

  /** Returns an exporter that writes to the given store. */
  public static JsonLinesExporter of(ObjectStore store) {
    return new JsonLinesExporter(store);
  }

  @Override
  public void export(List<FinishedRun> runs) throws IOException {
    // A single run may be larger than the heap.
    Path spool = Files.createTempFile("raftoral-export", ".jsonl");
    try {
      for (int from = 0; from < runs.size(); ) {
        List<FinishedRun> written = writeFile(runs.subList(from, runs.size()), spool);
        store.putFile(name(written), spool);
        from += written.size();
      }
    } finally {
      Files.deleteIfExists(spool);
    }
  }

  /** Writes and returns the first runs that belong in one file. */
  private static List<FinishedRun> writeFile(List<FinishedRun> runs, Path file) throws IOException {
    int count = 0;
    try (OutputStream out = new BufferedOutputStream(Files.newOutputStream(file), BUFFER_BYTES)) {
      do {
        writeLine(runs.get(count++), out);
      } while (count < runs.size()
          && day(runs.get(count)).equals(day(runs.getFirst()))
          && Files.size(file) < FILE_BYTES);
    }
    return runs.subList(0, count);
  }

  private static void writeLine(FinishedRun run, OutputStream out) throws IOException {
    try (JsonGenerator json = RunJson.MAPPER.createGenerator(out);
        InputStream history = run.openHistory()) {
      json.writeStartObject();
      RunJson.writeProperties(run, json);
      json.writeName("history").writeBinary(history, -1);
      json.writeEndObject().writeRaw('\n');
    }
  }

  private static LocalDate day(FinishedRun run) {
    return LocalDate.ofInstant(run.endedAt(), ZoneOffset.UTC);
  }

  /**
   * Returns a file name that includes the first run, the last run and the number of runs, so that a
   * former leader's late write cannot replace a file with fewer runs.
   */
  private static String name(List<FinishedRun> runs) {
    FinishedRun first = runs.getFirst();
    return String.format(
        Locale.ROOT,
        "runs/%s/date=%s/%013d-%012d-%d-%d.jsonl",
        first.clusterId(),
        day(first),
        first.endedAt().toEpochMilli(),
        first.run(),
        runs.getLast().run(),
        runs.size());
  }
}
