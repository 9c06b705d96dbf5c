package io.raftoral.transactions;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/**
 * The table of steps that have committed. A step inserts its key first: whoever has the same key waits there until the first one is
 * over, and then finds its row. The outcome follows with the end of the body, in the same transaction.
 */
final class StepTable {
  /**
   * A row that was found.
   *
   * @param outcome JSON; null if the body has ended its transaction itself, and then not come to its end
   */
  record Step(@Nullable String outcome) {}

  private StepTable() {}

  /** Takes a key for the transaction of a connection; false if a transaction has committed with it. */
  static boolean claim(Connection connection, String key) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("INSERT INTO raftoral_steps (operation_key, recorded_ms) VALUES (?, ?)")) {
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
   * Records a step whose key nobody has taken, and commits, both in one message to PostgreSQL.
   *
   * @return false if a transaction has committed with the key; then this one can only be rolled back
   */
  static boolean commit(Connection connection, String key, String outcome) throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement("INSERT INTO raftoral_steps (operation_key, outcome, recorded_ms) VALUES (?, ?, ?); COMMIT")) {
      insert.setString(1, key);
      insert.setString(2, outcome);
      insert.setLong(3, System.currentTimeMillis());
      insert.execute();
      return true;
    } catch (SQLException refused) {
      if (SqlFailures.isDuplicate(refused)) {
        return false;
      }
      throw refused;
    }
  }

  /** Records the outcome of the key that this transaction has taken; false if it has not, so that it is another one by now. */
  static boolean complete(Connection connection, String key, String outcome) throws SQLException {
    try (PreparedStatement update =
        connection.prepareStatement("UPDATE raftoral_steps SET outcome = ? WHERE operation_key = ?")) {
      update.setString(1, outcome);
      update.setString(2, key);
      return update.executeUpdate() == 1;
    }
  }

  /** The step that has committed with a key; null if there is none. */
  static @Nullable Step find(Connection connection, String key) throws SQLException {
    try (PreparedStatement select =
        connection.prepareStatement("SELECT outcome FROM raftoral_steps WHERE operation_key = ?")) {
      select.setString(1, key);
      try (ResultSet found = select.executeQuery()) {
        return found.next() ? new Step(found.getString(1)) : null;
      }
    }
  }
}
