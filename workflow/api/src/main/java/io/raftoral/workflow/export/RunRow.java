package io.raftoral.workflow.export;

import io.raftoral.workflow.FinishedRun;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.StringWriter;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * The column values of a run. They are read before a transaction begins, because large values must
 * be downloaded. Replaces the characters that PostgreSQL cannot store.
 */
final class RunRow implements AutoCloseable {
  /** A larger history is kept in a file. */
  static final int BUFFER_BYTES = 4 << 20;

  /** PostgreSQL closes the connection after a message of 1 GiB. */
  private static final long MAX_ROW_BYTES = (1L << 30) - (1 << 16);

  static final String INSERT =
      """
      INSERT INTO raftoral_runs (history, cluster_id, run, workflow_id, type, version, status,
        started_at, ended_at, parent_run, failure_type, failure_message,
        headers, variables, input, result, original, previous_run, restored_from)
      VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?::jsonb, ?::jsonb, ?::jsonb, ?::jsonb, ?, ?, ?)
      ON CONFLICT (ended_at, cluster_id, run) DO NOTHING\
      """;

  private static final String REPLACEMENT = "\uFFFD";

  /**
   * Passes over escaped backslashes and surrogate pairs. Group 1 is an escape that jsonb rejects.
   */
  private static final Pattern ESCAPE =
      Pattern.compile("(?i)\\\\(?:\\\\|ud[89ab]..\\\\ud[c-f]..|(u0000|ud[89a-f]..))");

  private record Parameter(@Nullable Object value, int sqlType) {}

  private final List<Parameter> parameters = new ArrayList<>();

  private byte[] history = {};
  private @Nullable FileChannel spool;
  private long chars;
  private List<Object> key = List.of();

  /**
   * Whether a character was replaced. The column {@code original} then gets the unaltered run as
   * JSON.
   */
  private boolean altered;

  /** Reads a run, and returns its approximate size. */
  long read(FinishedRun run) throws IOException {
    try (InputStream in = run.openHistory()) {
      history = in.readNBytes(BUFFER_BYTES);
      if (history.length == BUFFER_BYTES) {
        // The protocol needs the length first.
        spool =
            FileChannel.open(
                Files.createTempFile("raftoral-export", ""),
                StandardOpenOption.READ,
                StandardOpenOption.WRITE,
                StandardOpenOption.DELETE_ON_CLOSE);
        OutputStream out = Channels.newOutputStream(spool);
        out.write(history);
        in.transferTo(out);
      }
    }
    key = List.of(run.endedAt().atOffset(ZoneOffset.UTC), run.clusterId(), run.run());
    text(run.clusterId());
    add(run.run(), Types.BIGINT);
    text(run.workflowId());
    text(run.type());
    add(run.version(), Types.INTEGER);
    text(run.status().name());
    add(run.startedAt().atOffset(ZoneOffset.UTC), Types.TIMESTAMP_WITH_TIMEZONE);
    add(run.endedAt().atOffset(ZoneOffset.UTC), Types.TIMESTAMP_WITH_TIMEZONE);
    add(run.parentRun() == 0 ? null : run.parentRun(), Types.BIGINT);
    text(run.failureType());
    text(run.failureMessage());
    json(RunJson.MAPPER.writeValueAsString(run.headers()));
    json(RunJson.variables(run));
    json(RunJson.value(run.inputJson()));
    String result = run.resultJson();
    json(result == null ? null : RunJson.value(result));
    text(altered ? original(run) : null);
    add(run.previousRun() == 0 ? null : run.previousRun(), Types.BIGINT);
    add(run.restoredFrom(), Types.VARCHAR);
    return history.length + chars;
  }

  /** Whether the history is too large for the row. A character takes up to three bytes. */
  boolean needsParts() throws IOException {
    return spool != null && spool.size() + 3 * chars > MAX_ROW_BYTES;
  }

  void insertParts(Connection connection) throws IOException, SQLException {
    InputStream in = Channels.newInputStream(Objects.requireNonNull(spool).position(0));
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO raftoral_run_parts (ended_at, cluster_id, run, part, history) VALUES (?, ?, ?, ?, ?) ON CONFLICT DO NOTHING")) {
      for (int i = 0; i < key.size(); i++) {
        insert.setObject(i + 1, key.get(i));
      }
      int part = 0;
      for (byte[] bytes = in.readNBytes(BUFFER_BYTES);
          bytes.length > 0;
          bytes = in.readNBytes(BUFFER_BYTES)) {
        insert.setInt(4, part++);
        insert.setBytes(5, bytes);
        insert.executeUpdate();
      }
    }
  }

  void bind(PreparedStatement insert) throws IOException, SQLException {
    if (spool == null) {
      insert.setBytes(1, history);
    } else if (needsParts()) {
      insert.setBytes(1, new byte[0]);
    } else {
      insert.setBinaryStream(1, Channels.newInputStream(spool.position(0)), spool.size());
    }
    int index = 1;
    for (Parameter each : parameters) {
      insert.setObject(++index, each.value, each.sqlType);
    }
  }

  @Override
  public void close() throws IOException {
    if (spool != null) {
      spool.close();
    }
  }

  private void add(@Nullable Object value, int sqlType) {
    parameters.add(new Parameter(value, sqlType));
  }

  private void text(@Nullable String text) {
    addString(text, text == null ? null : text.replace("\0", REPLACEMENT));
  }

  private void json(@Nullable String json) {
    addString(
        json,
        json == null || !json.contains("\\u")
            ? json
            : ESCAPE
                .matcher(json)
                .replaceAll(escape -> escape.group(1) == null ? "$0" : REPLACEMENT));
  }

  private void addString(@Nullable String exact, @Nullable String storable) {
    altered |= !Objects.equals(exact, storable);
    chars += storable == null ? 0 : storable.length();
    add(storable, Types.VARCHAR);
  }

  private static String original(FinishedRun run) {
    StringWriter text = new StringWriter();
    try (JsonGenerator out = RunJson.MAPPER.createGenerator(text)) {
      out.writeStartObject();
      RunJson.writeProperties(run, out);
      out.writeEndObject();
    }
    return text.toString();
  }
}
