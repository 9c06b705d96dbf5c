package io.raftoral.workflow.export;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.raftoral.workflow.FinishedRun;
import io.raftoral.workflow.HistoryExporter;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.channels.Channels;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.sql.BatchUpdateException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Objects;
import javax.sql.DataSource;

/**
 * Inserts finished runs into the PostgreSQL table {@code raftoral_runs}. Repeated runs are ignored,
 * so each has exactly one row. The schema is the resource {@code
 * io/raftoral/workflow/export/postgresql.sql}.
 *
 * <p>The exporter uses one connection at a time, and only while it exports.
 */
public final class JdbcExporter implements HistoryExporter {
  private static final int NETWORK_TIMEOUT_MS = 120_000;

  /** Rows are sent when they take this much memory. A larger history is streamed from a file. */
  private static final int BUFFER_BYTES = 1 << 20;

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

  @Override
  public void export(List<FinishedRun> runs) throws SQLException, IOException {
    try (Connection connection = database.getConnection();
        Transaction transaction = new Transaction(connection)) {
      prepare(connection);
      insert(connection, runs);
      transaction.commit();
    } catch (BatchUpdateException failed) {
      // Its own message quotes the whole row, which would end up in logs.
      throw Objects.requireNonNullElse(failed.getNextException(), failed);
    }
  }

  private void prepare(Connection connection) throws SQLException, IOException {
    String product = connection.getMetaData().getDatabaseProductName();
    if (!product.equals("PostgreSQL")) {
      throw new SQLException("JdbcExporter needs PostgreSQL, but the database is " + product);
    }
    try (Statement statement = connection.createStatement()) {
      statement.execute(REQUIRE_DURABLE_COMMIT);
      try (ResultSet table = statement.executeQuery("SELECT to_regclass('raftoral_runs')")) {
        if (table.next() && table.getString(1) != null) {
          return;
        }
      }
      if (!createTable) {
        throw new SQLException(
            "the table raftoral_runs does not exist: run io/raftoral/workflow/export/postgresql.sql from raftoral-client, or use withCreateTable (raftoral.export.jdbc.create-table)");
      }
      try (InputStream schema =
          Objects.requireNonNull(
              JdbcExporter.class.getResourceAsStream("postgresql.sql"),
              "the resource postgresql.sql is missing")) {
        statement.execute(new String(schema.readAllBytes(), UTF_8));
      }
    }
  }

  private static void insert(Connection connection, List<FinishedRun> runs)
      throws SQLException, IOException {
    try (PreparedStatement insert = connection.prepareStatement(RunRow.INSERT)) {
      long buffered = 0;
      for (FinishedRun run : runs) {
        buffered += add(insert, run);
        insert.clearParameters();
        if (buffered >= BUFFER_BYTES) {
          insert.executeBatch();
          buffered = 0;
        }
      }
      insert.executeBatch();
    }
  }

  /**
   * Adds a run to the batch and returns its size, or sends the batch at once if the history is
   * large.
   */
  private static long add(PreparedStatement insert, FinishedRun run)
      throws SQLException, IOException {
    try (InputStream history = run.openHistory()) {
      byte[] start = history.readNBytes(BUFFER_BYTES);
      if (start.length < BUFFER_BYTES) {
        insert.setBytes(RunRow.HISTORY, start);
        long size = start.length + RunRow.bind(insert, run);
        insert.addBatch();
        return size;
      }
      // The protocol needs the length first.
      try (FileChannel spool =
          FileChannel.open(
              Files.createTempFile("raftoral-export", ""),
              StandardOpenOption.READ,
              StandardOpenOption.WRITE,
              StandardOpenOption.DELETE_ON_CLOSE)) {
        OutputStream out = Channels.newOutputStream(spool);
        out.write(start);
        history.transferTo(out);
        insert.setBinaryStream(
            RunRow.HISTORY, Channels.newInputStream(spool.position(0)), spool.size());
        RunRow.bind(insert, run);
        insert.addBatch();
        insert.executeBatch();
        return 0;
      }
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
