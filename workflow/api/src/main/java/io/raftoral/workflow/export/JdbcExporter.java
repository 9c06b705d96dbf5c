package io.raftoral.workflow.export;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import java.io.IOException;
import java.io.InputStream;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * Inserts finished runs into the PostgreSQL table {@code raftoral_runs}. Repeated runs are ignored,
 * so each has exactly one row. The schema is the resource {@code
 * io/raftoral/workflow/export/postgresql.sql}.
 *
 * <p>The exporter uses one connection at a time, and only while it inserts. Reading an exported run
 * in the console or the CLI takes another.
 */
public final class JdbcExporter implements HistoryExporter {
  private static final int NETWORK_TIMEOUT_MS = 120_000;

  /**
   * The server must give up before the client does. It does not notice a closed connection while it
   * waits for a lock, so each timeout would leave a session behind.
   */
  private static final String LIMIT_STATEMENT_TIME =
      "SELECT set_config('statement_timeout', least(nullif(setting::int, 0), ?)::text, true) FROM pg_settings WHERE name = 'statement_timeout'";

  private static final String COLUMNS =
      "SELECT attname FROM pg_attribute WHERE attrelid = to_regclass('raftoral_runs')";

  /** The cluster deletes what is committed here, so a database crash must not undo the commit. */
  private static final String REQUIRE_DURABLE_COMMIT =
      "SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') = 'off'";

  private final DataSource database;
  private final boolean createTable;

  private JdbcExporter(DataSource database, boolean createTable) {
    this.database = Objects.requireNonNull(database, "database");
    this.createTable = createTable;
  }

  /** Returns an exporter for a database that has the table. This does not connect yet. */
  public static JdbcExporter of(DataSource database) {
    return new JdbcExporter(database, false);
  }

  /** Returns a copy that creates the table if an export finds it missing. */
  public JdbcExporter withCreateTable(boolean create) {
    return new JdbcExporter(database, create);
  }

  /**
   * Returns the database. The node also reads it, to show exported runs in the console and the CLI.
   */
  public DataSource dataSource() {
    return database;
  }

  @Override
  public void export(List<FinishedRun> runs) throws SQLException, IOException {
    List<RunRow> rows = new ArrayList<>();
    for (Iterator<FinishedRun> each = runs.iterator(); each.hasNext(); rows.clear()) {
      try {
        for (long bytes = 0; each.hasNext() && bytes < RunRow.BUFFER_BYTES; ) {
          rows.add(new RunRow());
          bytes += rows.getLast().read(each.next());
        }
        insert(rows);
      } finally {
        for (RunRow row : rows) {
          row.close();
        }
      }
    }
  }

  private void insert(List<RunRow> rows) throws SQLException, IOException {
    try (Connection connection = database.getConnection();
        Transaction transaction = new Transaction(connection)) {
      prepare(connection);
      try (PreparedStatement insert = connection.prepareStatement(RunRow.INSERT)) {
        for (RunRow row : rows) {
          row.bind(insert);
          insert.addBatch();
        }
        insert.executeBatch();
      }
      for (RunRow row : rows) {
        if (row.needsParts()) {
          prepareParts(connection);
          row.insertParts(connection);
        }
      }
      transaction.commit();
    } catch (BatchUpdateException failed) {
      // Its own message quotes the whole row, which would end up in logs.
      throw Objects.requireNonNullElse(failed.getNextException(), failed);
    }
  }

  /** Configures the transaction, and checks or creates the table. */
  private void prepare(Connection connection) throws SQLException, IOException {
    String product = connection.getMetaData().getDatabaseProductName();
    if (!product.equals("PostgreSQL")) {
      throw new SQLException("JdbcExporter needs PostgreSQL, but the database is " + product);
    }
    try (PreparedStatement limit = connection.prepareStatement(LIMIT_STATEMENT_TIME)) {
      limit.setInt(1, connection.getNetworkTimeout() / 4 * 3);
      limit.execute();
    }
    try (Statement statement = connection.createStatement()) {
      statement.execute(REQUIRE_DURABLE_COMMIT);
      List<String> columns = new ArrayList<>();
      try (ResultSet column = statement.executeQuery(COLUMNS)) {
        while (column.next()) {
          columns.add(column.getString(1));
        }
      }
      if (columns.isEmpty()) {
        create(statement, "raftoral_runs", "postgresql.sql");
      } else if (!columns.containsAll(List.of("previous_run", "restored_from"))) {
        throw new SQLException(
            "the table raftoral_runs is out of date: run ALTER TABLE raftoral_runs"
                + " ADD IF NOT EXISTS previous_run bigint, ADD IF NOT EXISTS restored_from text");
      }
    }
  }

  private void prepareParts(Connection connection) throws SQLException, IOException {
    try (Statement statement = connection.createStatement();
        ResultSet missing =
            statement.executeQuery("SELECT WHERE to_regclass('raftoral_run_parts') IS NULL")) {
      if (missing.next()) {
        create(statement, "raftoral_run_parts, for histories above 1 GB,", "postgresql-parts.sql");
      }
    }
  }

  private void create(Statement statement, String table, String file)
      throws SQLException, IOException {
    if (!createTable) {
      throw new SQLException(
          "the table "
              + table
              + " does not exist: run io/raftoral/workflow/export/"
              + file
              + " from raftoral-api, or use withCreateTable (raftoral.export.jdbc.create-table)");
    }
    try (InputStream schema =
        Objects.requireNonNull(
            JdbcExporter.class.getResourceAsStream(file), "the resource " + file + " is missing")) {
      statement.execute(new String(schema.readAllBytes(), UTF_8));
    }
  }

  /** Rolls back unless it was committed, and restores the settings of a pooled connection. */
  private static final class Transaction implements AutoCloseable {
    private final Connection connection;
    private final boolean autoCommit;
    private final int timeoutMs;

    Transaction(Connection connection) throws SQLException {
      this.connection = connection;
      autoCommit = connection.getAutoCommit();
      timeoutMs = connection.getNetworkTimeout();
      connection.setNetworkTimeout(Runnable::run, timeoutMs == 0 ? NETWORK_TIMEOUT_MS : timeoutMs);
      connection.setAutoCommit(false);
    }

    void commit() throws SQLException {
      connection.commit();
    }

    @Override
    public void close() throws SQLException {
      connection.rollback();
      connection.setAutoCommit(autoCommit);
      connection.setNetworkTimeout(Runnable::run, timeoutMs);
    }
  }
}
