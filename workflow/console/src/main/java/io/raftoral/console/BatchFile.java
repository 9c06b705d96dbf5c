package io.raftoral.console;

import com.fasterxml.jackson.annotation.JsonIgnore;
import com.fasterxml.jackson.annotation.JsonInclude;
import io.raftoral.console.Batch.BatchView.Result;
import io.raftoral.console.web.Json;
import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.payload.Envelopes;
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
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import tools.jackson.core.JacksonException;

/**
 * Persists a {@link Batch} across console restarts, as a header line and one line per outcome. Only
 * the header is synced. Runs whose lines are lost in a crash are processed again, and their request
 * IDs deduplicate the action.
 */
final class BatchFile {
  private static final Logger LOG = QueuedLog.of(BatchFile.class);
  private static final String EXTENSION = ".ndjson";

  /**
   * Starts the line after the header that holds {@link Head#wereOpen}, as a digit per run. A node
   * that is rolled back to release 0.9.0 skips it, but would refuse another property of the header.
   */
  private static final String WERE_OPEN = "were-open ";

  private final Path file;
  private final Envelopes envelopes;
  private @Nullable OutputStream out;

  /** Whether a write has failed. The batch then continues in memory only. */
  private boolean broken;

  private BatchFile(Path file, Envelopes envelopes) {
    this.file = file;
    this.envelopes = envelopes;
  }

  /**
   * A batch's definition.
   *
   * @param runs each workflow's target run; null if irrelevant or unknown
   * @param stages the indexes in {@code workflows} that wait for all earlier entries to finish;
   *     null if there are none
   * @param leftOut the workflows that were excluded because only their earlier runs matched
   * @param ratePerSecond how many actions may start per second; null if unlimited
   * @param wereOpen whether each run was open when it was selected; null if irrelevant or unknown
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
      String command,
      @JsonInclude(JsonInclude.Include.NON_NULL) @Nullable Double ratePerSecond,
      @JsonIgnore @Nullable List<Boolean> wereOpen) {
    /**
     * The name prefix of batches whose request IDs omit the run's index. Batches of release 0.2.0
     * include it.
     */
    private static final String NAME_PREFIX = "b-";

    /** Derives a batch's name from the idempotency key, so that it is the same on every console. */
    static String nameOf(String key) {
      return NAME_PREFIX + UUID.nameUUIDFromBytes(key.getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Returns the request ID for a run. It is the same on every console, even if their searches
     * found different runs.
     */
    String requestId(int index) {
      return batch.startsWith(NAME_PREFIX) ? batch : batch + "-" + index;
    }

    private Head withWereOpen(List<Boolean> flags) {
      return new Head(
          batch,
          key,
          task,
          workflows,
          runs,
          stages,
          leftOut,
          asOf,
          startedAt,
          by,
          command,
          ratePerSecond,
          flags);
    }
  }

  /** The outcome for the run at index {@code at}. */
  @JsonInclude(JsonInclude.Include.NON_NULL)
  record Line(int at, Result outcome, @Nullable String code, @Nullable String detail) {}

  /** A batch that was read from its file. */
  record StoredBatch(Head head, List<Line> lines, Instant changedAt, BatchFile file) {}

  /**
   * Creates the file and, if necessary, its directory. Lines are encrypted if there is a value
   * codec, because signals and error messages can contain values.
   */
  static BatchFile create(Path directory, Head head, Envelopes envelopes) {
    BatchFile batchFile = new BatchFile(directory.resolve(head.batch() + EXTENSION), envelopes);
    try {
      OwnerOnly.directory(directory);
      Files.write(
          Files.createFile(batchFile.file, OwnerOnly.fileMode(batchFile.file)),
          (batchFile.line(head) + wereOpenLine(head.wereOpen())).getBytes(StandardCharsets.UTF_8),
          StandardOpenOption.WRITE,
          StandardOpenOption.DSYNC);
    } catch (IOException | PayloadException e) {
      batchFile.failed(e);
    }
    return batchFile;
  }

  /** All batches in a directory, the oldest first. */
  @SuppressWarnings("MixedMutabilityReturnType")
  static List<StoredBatch> all(Path directory, Envelopes envelopes) {
    if (!Files.isDirectory(directory)) {
      return List.of();
    }
    List<StoredBatch> found = new ArrayList<>();
    try (Stream<Path> files = Files.list(directory)) {
      for (Path each : files.filter(path -> path.toString().endsWith(EXTENSION)).toList()) {
        StoredBatch storedBatch = read(each, envelopes);
        if (storedBatch != null) {
          found.add(storedBatch);
        }
      }
    } catch (IOException e) {
      LOG.warn("The batches in {} cannot be read: {}", directory, e.toString());
    }
    found.sort((one, other) -> one.head().startedAt().compareTo(other.head().startedAt()));
    return found;
  }

  private String line(Object view) {
    return envelopes.seal(Json.MAPPER.writeValueAsString(view)) + "\n";
  }

  private static String wereOpenLine(@Nullable List<Boolean> flags) {
    return flags == null
        ? ""
        : flags.stream()
            .map(isOpen -> isOpen ? "1" : "0")
            .collect(Collectors.joining("", WERE_OPEN, "\n"));
  }

  private static @Nullable StoredBatch read(Path file, Envelopes envelopes) {
    // A torn line may end in the middle of a character.
    try (BufferedReader in =
        new BufferedReader(
            new InputStreamReader(Files.newInputStream(file), StandardCharsets.UTF_8))) {
      String header = in.readLine();
      if (header == null) {
        throw new IOException("it is empty");
      }
      Head head = Json.MAPPER.readValue(envelopes.open("a batch", header), Head.class);
      List<Line> lines = new ArrayList<>();
      for (String stored = in.readLine(); stored != null; stored = in.readLine()) {
        String line = envelopes.showText(stored);
        if (Json.isJson(line)) {
          lines.add(Json.MAPPER.readValue(line, Line.class));
        } else if (line.startsWith(WERE_OPEN)) {
          String digits = line.substring(WERE_OPEN.length());
          if (digits.length() != head.workflows().size()) {
            throw new IOException("its header is incomplete");
          }
          head = head.withWereOpen(digits.chars().mapToObj(digit -> digit == '1').toList());
        }
      }
      return new StoredBatch(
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
        // Terminate any line that a crash has left incomplete.
        out.write('\n');
      }
      out.write(line(line).getBytes(StandardCharsets.UTF_8));
    } catch (IOException | PayloadException e) {
      failed(e);
    }
  }

  private void failed(Exception e) {
    broken = true;
    LOG.warn("The progress of a batch cannot be stored in {}: {}", file, e.toString());
  }

  /** Closes the file until the next write. */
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
