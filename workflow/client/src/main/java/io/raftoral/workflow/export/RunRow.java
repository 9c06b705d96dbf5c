package io.raftoral.workflow.export;

import io.raftoral.workflow.FinishedRun;
import java.io.StringWriter;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.sql.Types;
import java.time.ZoneOffset;
import java.util.Objects;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import tools.jackson.core.JsonGenerator;

/**
 * Binds a run to the statement that inserts it, replacing the characters that PostgreSQL cannot
 * store.
 */
final class RunRow {
  static final String INSERT =
      """
      INSERT INTO raftoral_runs (history, cluster_id, run, workflow_id, type, version, status,
        started_at, ended_at, parent_run, failure_type, failure_message,
        headers, variables, input, result, original)
      VALUES (?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?::jsonb, ?::jsonb, ?::jsonb, ?::jsonb, ?)
      ON CONFLICT (ended_at, cluster_id, run) DO NOTHING""";

  /** The index of the parameter that the caller binds. */
  static final int HISTORY = 1;

  private static final String REPLACEMENT = "\uFFFD";

  /**
   * Passes over escaped backslashes and surrogate pairs. Group 1 is an escape that jsonb rejects.
   */
  private static final Pattern ESCAPE =
      Pattern.compile("(?i)\\\\(?:\\\\|ud[89ab]..\\\\ud[c-f]..|(u0000|ud[89a-f]..))");

  private final PreparedStatement insert;
  private int index = HISTORY;
  private long chars;

  /**
   * Whether a character was replaced. The column {@code original} then gets the unaltered run as
   * JSON.
   */
  private boolean altered;

  private RunRow(PreparedStatement insert) {
    this.insert = insert;
  }

  /** Binds all parameters except the history, and returns their approximate size. */
  static long bind(PreparedStatement insert, FinishedRun run) throws SQLException {
    RunRow row = new RunRow(insert);
    row.text(run.clusterId());
    row.add(run.run(), Types.BIGINT);
    row.text(run.workflowId());
    row.text(run.type());
    row.add(run.version(), Types.INTEGER);
    row.text(run.status().name());
    row.add(run.startedAt().atOffset(ZoneOffset.UTC), Types.TIMESTAMP_WITH_TIMEZONE);
    row.add(run.endedAt().atOffset(ZoneOffset.UTC), Types.TIMESTAMP_WITH_TIMEZONE);
    row.add(run.parentRun() == 0 ? null : run.parentRun(), Types.BIGINT);
    row.text(run.failureType());
    row.text(run.failureMessage());
    row.json(RunJson.MAPPER.writeValueAsString(run.headers()));
    row.json(RunJson.variables(run));
    row.json(RunJson.value(run.inputJson()));
    String result = run.resultJson();
    row.json(result == null ? null : RunJson.value(result));
    row.text(row.altered ? original(run) : null);
    return row.chars;
  }

  private void add(@Nullable Object value, int sqlType) throws SQLException {
    insert.setObject(++index, value, sqlType);
  }

  private void text(@Nullable String text) throws SQLException {
    addString(text, text == null ? null : text.replace("\0", REPLACEMENT));
  }

  private void json(@Nullable String json) throws SQLException {
    addString(
        json,
        json == null || !json.contains("\\u")
            ? json
            : ESCAPE
                .matcher(json)
                .replaceAll(escape -> escape.group(1) == null ? "$0" : REPLACEMENT));
  }

  private void addString(@Nullable String exact, @Nullable String storable) throws SQLException {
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
