package io.raftoral.benchmarks.compare;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import javax.sql.DataSource;

/**
 * An application table into which each workflow step inserts a row. It has no unique key, because
 * preventing duplicates is the job of the measured system.
 */
public final class StepRows {
  private final DataSource database;

  /** Creates the table. */
  public StepRows(DataSource database) throws SQLException {
    this.database = database;
    try (Connection connection = database.getConnection();
        Statement create = connection.createStatement()) {
      create.execute(
          "CREATE TABLE payments (workflow text NOT NULL, step int NOT NULL, note text NOT NULL)");
    }
  }

  /** Adds a step's row in the transaction of a connection. */
  public static void insert(Connection connection, String workflow, int step, String note)
      throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO payments (workflow, step, note) VALUES (?, ?, ?)")) {
      insert.setString(1, workflow);
      insert.setInt(2, step);
      insert.setString(3, note);
      insert.executeUpdate();
    }
  }

  /** Throws {@link IllegalStateException} unless each of the steps has exactly one row. */
  public void check(long steps) {
    try (Connection connection = database.getConnection();
        Statement count = connection.createStatement();
        ResultSet found =
            count.executeQuery(
                "SELECT coalesce(sum(times), 0), count(*) FROM"
                    + " (SELECT count(*) AS times FROM payments GROUP BY workflow, step) AS steps")) {
      found.next();
      if (found.getLong(1) != steps || found.getLong(2) != steps) {
        throw new IllegalStateException(
            steps
                + " steps were made, but there are "
                + found.getLong(1)
                + " rows of "
                + found.getLong(2)
                + " steps");
      }
    } catch (SQLException failed) {
      throw new IllegalStateException("the rows cannot be counted: " + failed.getMessage(), failed);
    }
  }
}
