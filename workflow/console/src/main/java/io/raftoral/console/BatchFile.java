package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.Batch.BatchView.Result;
import io.raftoral.console.web.Json;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.payload.Envelopes;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import tools.jackson.core.JacksonException;

/**
 * Keeps a batch for the time after its console: a line says what it is about, and one for each run
 * what became of that. Only the first is synced: runs whose lines a crash has cost are dealt with
 * again, with the same keys, and those count once.
 */
final class BatchFile {
  private static final Logger LOG = QueuedLog.of(BatchFile.class);
  private static final String ENDING = ".ndjson";

  private final Path file;
  private final Envelopes envelopes;
  private @Nullable OutputStream out;

  /**
   * Whether something could not be written. The batch goes on, and is remembered as long as its
   * console runs.
   */
  private boolean broken;

  private BatchFile(Path file, Envelopes envelopes) {
    this.file = file;
    this.envelopes = envelopes;
  }

  /**
   * What a batch is about.
   *
   * @param runs the number of the run that is meant of each workflow; null if that does not matter,
   *     or was not known
   * @param stages places in {@code workflows} from which it goes on only when all before them are
   *     dealt with; null if there are none
   * @param leftOut how many workflows matched with earlier runs alone
   */
  record Head(
      String batch,
      String key,
      BatchTask task,
      List<String> workflows,
      @Nullable List<Long> runs,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable List<Integer> stages,
      int leftOut,
      Instant asOf,
      Instant startedAt,
      String by,
      String command) {
    /** Of the names of batches whose runs need no numbers; those of release 0.2.0 do. */
    private static final String NAMED = "b-";

    /** The name of the batch that a request begins: the same at each console that hears of it. */
    static String nameOf(String key) {
      return NAMED + UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Makes what is done to a run happen once, whichever console does it, and whatever else each
     * has found.
     */
    String requestId(int place) {
      return batch.startsWith(NAMED) ? batch : batch + "-" + place;
    }
  }

  /** What became of the run at a place. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Line(int at, Result outcome, @Nullable String code, @Nullable String detail) {}

  /** A batch as it was left. */
  record Kept(Head head, List<Line> lines, Instant changedAt, BatchFile file) {}

  /**
   * Begins a file in a directory, which is made if it is not there. A batch may send values, and
   * errors may quote some: so it is sealed.
   */
  static BatchFile create(Path directory, Head head, Envelopes envelopes) {
    BatchFile made = new BatchFile(directory.resolve(head.batch() + ENDING), envelopes);
    try {
      Files.createDirectories(directory);
      Files.write(
          made.file,
          made.line(head),
          StandardOpenOption.CREATE_NEW,
          StandardOpenOption.WRITE,
          StandardOpenOption.DSYNC);
    } catch (IOException | PayloadException e) {
      made.failed(e);
    }
    return made;
  }

  /** All batches in a directory, the oldest first. */
  static List<Kept> all(Path directory, Envelopes envelopes) {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    List<Kept> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path each : files.filter(path -> path.toString().endsWith(ENDING)).toList()) {
        Kept kept = read(each, envelopes);
        if (kept != null) {
          found.add(kept);
        }
      }
    } catch (IOException e) {
      LOG.warn("The batches in {} cannot be read: {}", directory, e.toString());
    }
    found.sort((one, other) -> one.head().startedAt().compareTo(other.head().startedAt()));
    return found;
  }

  private byte[] line(Object view) {
    return (envelopes.seal(Json.MAPPER.writeValueAsString(view)) + "\n")
        .getBytes(StandardCharsets.UTF_8);
  }

  private static @Nullable Kept read(Path file, Envelopes envelopes) {
    // A line may end within a character.
    try (BufferedReader in =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
      Head head =
          Json.MAPPER.readValue(
              envelopes.open("a batch", String.valueOf(in.readLine())), Head.class);
      List<Line> lines = new ArrayList<>();
      for (String stored = in.readLine(); stored != null; stored = in.readLine()) {
        String line = envelopes.showText(stored);
        if (Json.isJson(line)) {
          lines.add(Json.MAPPER.readValue(line, Line.class));
        }
      }
      return new Kept(
          head, lines, Files.getLastModifiedTime(file).toInstant(), new BatchFile(file, envelopes));
    } catch (IOException | JacksonException | PayloadException e) {
      LOG.warn("{} is not a readable batch file: {}", file, e.toString());
      return null;
    }
  }

  synchronized void add(Line line) {
    if (broken) {
      return;
    }
    try {
      if (out == null) {
        out = Files.newOutputStream(file, StandardOpenOption.APPEND);
        // A line that a crash has cut short must not spoil this one.
        out.write('\n');
      }
      out.write(line(line));
    } catch (IOException | PayloadException e) {
      failed(e);
    }
  }

  private void failed(Exception e) {
    broken = true;
    LOG.warn("The progress of a batch cannot be stored in {}: {}", file, e.toString());
  }

  /** Nothing comes for now. */
  synchronized void close() {
    if (out != null) {
      try {
        out.close();
      } catch (IOException e) {
        failed(e);
      }
      out = null;
    }
  }

  void delete() {
    close();
    try {
      Files.deleteIfExists(file);
    } catch (IOException e) {
      LOG.warn("{} cannot be deleted: {}", file, e.toString());
    }
  }
}
