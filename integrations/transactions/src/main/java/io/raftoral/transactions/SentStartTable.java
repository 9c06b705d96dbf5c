package io.raftoral.transactions;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Accesses the optional table of the outbox's sent starts, which {@link RestoreReconciler} reads.
 */
final class SentStartTable {
  /** A row may have an input and a signal of 1 MiB each. */
  private static final int PAGE_SIZE = 64;

  /**
   * A start that a cluster has accepted.
   *
   * @param clusterId empty if unknown
   * @param run the run that the start created or found; 0 if unknown, or for a signal. During a
   *     hold, at least the first lost run if the start {@linkplain StartTable.Row#needsNewRun needs
   *     a new one}
   */
  record Sent(long sentMs, String clusterId, long run, StartTable.Row start) {}

  private SentStartTable() {}

  /** Whether migration 3 was applied. */
  static boolean exists(Connection connection) throws SQLException {
    return Tables.hasTable(connection, "raftoral_sent_starts");
  }

  /** Copies starts from the outbox, in the transaction that deletes them there. */
  static void insert(Connection connection, List<Sent> rows) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO raftoral_sent_starts (sent_ms, cluster_id, run_number, id, workflow_id, workflow_type, input, options)"
                + " VALUES (?, ?, ?, ?, ?, ?, ?, ?)")) {
      for (Sent each : rows) {
        insert.setLong(1, each.sentMs());
        insert.setString(2, each.clusterId());
        insert.setLong(3, each.run());
        insert.setString(4, each.start().id());
        insert.setString(5, each.start().workflowId());
        insert.setString(6, each.start().type());
        insert.setString(7, each.start().input());
        insert.setString(8, each.start().storedOptions());
        insert.addBatch();
      }
      insert.executeBatch();
    }
  }

  /**
   * Returns the next rows that a restore may have lost, oldest first. A start without options has
   * no signal, so it matters only if its run is lost.
   */
  static List<Sent> page(
      Connection connection, String clusterId, long firstLostRun, @Nullable Sent after)
      throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT id, workflow_id, workflow_type, input, options, sent_ms, cluster_id, run_number FROM raftoral_sent_starts"
                + " WHERE sent_ms >= ? AND (sent_ms > ? OR id > ?) AND cluster_id IN (?, '')"
                + " AND (run_number >= ? OR run_number = 0 OR options IS NOT NULL) ORDER BY sent_ms, id LIMIT "
                + PAGE_SIZE)) {
      select.setLong(1, after == null ? 0 : after.sentMs());
      select.setLong(2, after == null ? 0 : after.sentMs());
      select.setString(3, after == null ? "" : after.start().id());
      select.setString(4, clusterId);
      select.setLong(5, firstLostRun);
      List<Sent> page = new ArrayList<>();
      try (ResultSet row = select.executeQuery()) {
        while (row.next()) {
          page.add(
              new Sent(
                  row.getLong(6), row.getString(7), row.getLong(8), StartTable.row(row, null)));
        }
      }
      return page;
    }
  }

  /** Deletes a cluster's old rows, if the table exists. */
  static int purge(Connection connection, String clusterId, long beforeMs) throws SQLException {
    if (!exists(connection)) {
      return 0;
    }
    try (PreparedStatement delete =
        connection.prepareStatement(
            "DELETE FROM raftoral_sent_starts WHERE sent_ms < ? AND cluster_id IN (?, '')")) {
      delete.setLong(1, beforeMs);
      delete.setString(2, clusterId);
      return delete.executeUpdate();
    }
  }
}
