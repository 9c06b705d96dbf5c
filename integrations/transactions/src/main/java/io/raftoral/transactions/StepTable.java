package io.raftoral.transactions;

import io.raftoral.workflow.internal.base.Texts;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Accesses {@code raftoral_steps}, the table of committed transactional steps ({@code
 * Transactions.once}). A step first inserts its key, so a concurrent attempt blocks until that
 * transaction ends and then finds its row. The outcome is written in the same transaction, after
 * the body.
 */
final class StepTable {
  /**
   * A committed step.
   *
   * @param outcome JSON; null if the body committed the transaction itself and then did not finish
   */
  record Step(@Nullable String outcome) {}

  private static final int MAX_NAME_CHARS = 256;
  private static final int MAX_REQUEST_ID_CHARS = 1024;

  private StepTable() {}

  /** Encodes the name and the request ID like a key, so that no database rejects them. */
  private static void bindNames(PreparedStatement statement, int index, StepCommit step)
      throws SQLException {
    statement.setString(index, Texts.start(StepKey.encode(step.effectName()), MAX_NAME_CHARS));
    String requestId = StepKey.encode(step.lastRequestId());
    statement.setString(index + 1, requestId.length() > MAX_REQUEST_ID_CHARS ? "" : requestId);
  }

  /** Inserts a key in the current transaction. Returns false if it is already committed. */
  static boolean claim(Connection connection, String key) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO raftoral_steps (operation_key, recorded_ms) VALUES (?, ?)")) {
      insert.setString(1, key);
      insert.setLong(2, System.currentTimeMillis());
      insert.executeUpdate();
      return true;
    } catch (SQLException refused) {
      if (SqlFailures.isDuplicate(refused)) {
        return false;
      }
      throw refused;
    }
  }

  /**
   * Inserts a step and commits, in one round trip to PostgreSQL.
   *
   * @return false if the key is already committed; the transaction must then be rolled back
   */
  static boolean commit(Connection connection, String key, StepCommit step, String outcome)
      throws SQLException {

    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO raftoral_steps (operation_key, outcome, recorded_ms"
                + ", step_name, request_id) VALUES (?, ?, ?, ?, ?); COMMIT")) {
      insert.setString(1, key);
      insert.setString(2, outcome);
      insert.setLong(3, System.currentTimeMillis());
      bindNames(insert, 4, step);
      insert.execute();
      return true;
    } catch (SQLException refused) {
      if (SqlFailures.isDuplicate(refused)) {
        return false;
      }
      throw refused;
    }
  }

  /**
   * Records the outcome for the claimed key. Returns false if the claim is gone, because its
   * transaction has ended.
   */
  static boolean complete(Connection connection, String key, StepCommit step, String outcome)
      throws SQLException {

    try (PreparedStatement update =
        connection.prepareStatement(
            "UPDATE raftoral_steps SET outcome = ?, step_name = ?, request_id = ? WHERE operation_key = ?")) {
      update.setString(1, outcome);
      bindNames(update, 2, step);
      update.setString(4, key);
      return update.executeUpdate() == 1;
    }
  }

  /** Returns the next page of keys; empty at the end. */
  static List<String> keysAfter(Connection connection, String key) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement(
            "SELECT operation_key FROM raftoral_steps WHERE operation_key > ? ORDER BY operation_key LIMIT 1000")) {
      select.setString(1, key);
      List<String> keys = new ArrayList<>();
      try (ResultSet resultSet = select.executeQuery()) {
        while (resultSet.next()) {
          keys.add(resultSet.getString(1));
        }
      }
      return keys;
    }
  }

  /** Clears the end times that {@link StepPurge} cached for runs that a restore has reopened. */
  static int forgetRunEnds(Connection connection, Instant since) throws SQLException {
    try (PreparedStatement update =
        connection.prepareStatement(
            "UPDATE raftoral_steps SET run_ended_ms = NULL WHERE run_ended_ms >= ?")) {
      update.setLong(1, since.toEpochMilli());
      return update.executeUpdate();
    }
  }

  /** The step that has committed with a key; null if there is none. */
  static @Nullable Step find(Connection connection, String key) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement("SELECT outcome FROM raftoral_steps WHERE operation_key = ?")) {
      select.setString(1, key);
      try (ResultSet resultSet = select.executeQuery()) {
        return resultSet.next() ? new Step(resultSet.getString(1)) : null;
      }
    }
  }
}
