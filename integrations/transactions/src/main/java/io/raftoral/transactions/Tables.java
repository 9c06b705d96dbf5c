package io.raftoral.transactions;

import io.raftoral.transactions.jdbc.Dialects;
import io.raftoral.workflow.ConfigurationException;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.ResultSetMetaData;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/**
 * Creates and upgrades this module's tables by running the SQL migration files for the connected
 * database.
 */
final class Tables {
  private Tables() {}

  /** How long to wait for another node that is creating the tables. */
  private static final Duration CONCURRENT_CREATION_TIMEOUT = Duration.ofSeconds(10);

  /**
   * Applies the migrations that are missing; another node may do the same at the same time.
   * Requires auto-commit.
   */
  static void create(Connection connection) throws SQLException {
    if (!exist(connection)) {
      runOrAwait(connection, "", Tables::exist);
    }
    migrate(connection, 2, Tables::hasClusterColumns);
    migrate(connection, 3, SentStartTable::exists);
    migrate(connection, 4, Tables::hasStepNames);
    if (!hasSignals(connection)) {
      runOrAwait(connection, "-5", Tables::hasSignals);
    }
    check(connection);
  }

  /** Throws {@link ConfigurationException} if the tables lack a required migration. */
  static void check(Connection connection) throws SQLException {
    if (!exist(connection)) {
      throw new ConfigurationException(
          "the tables of raftoral-transactions do not exist: run its migrations, or call createTables()"
              + " (with Spring Boot, raftoral.transactions.create-tables=true); see \"Tables and migrations\" in docs/transactions.md");
    }
    List<String> missing = new ArrayList<>();
    if (!hasClusterColumns(connection)) {
      missing.add("migration 2");
    }
    if (!hasStepNames(connection)) {
      missing.add("migration 4");
    }
    if (!hasSignals(connection)) {
      missing.add("migration 5");
    }
    if (!missing.isEmpty()) {
      throw new ConfigurationException(
          "the tables of raftoral-transactions are out of date: run "
              + String.join(" and ", missing)
              + " as their owner; see \"Tables and migrations\" in docs/transactions.md");
    }
  }

  private static void migrate(
      Connection connection, int number, TransactionBody<Boolean, RuntimeException> isApplied)
      throws SQLException {
    if (isApplied.run(connection)) {
      return;
    }
    try (Statement alter = connection.createStatement()) {
      alter.execute(migration(connection, "-" + number));
    } catch (SQLException | IllegalStateException failed) {
      // An application may lack the right to alter the tables, and migration 3 is optional.
      if (!isApplied.run(connection)) {
        Transactions.LOG.warn(
            "the tables could not be upgraded: run migration {} as their owner", number, failed);
      }
    }
  }

  /** Runs a migration of several statements, or waits for the node that is running it. */
  private static void runOrAwait(
      Connection connection, String suffix, TransactionBody<Boolean, RuntimeException> isApplied)
      throws SQLException {
    for (String statement : migration(connection, suffix).split(";\\s*(?:\\n|$)", -1)) {
      if (statement.isBlank()) {
        continue;
      }
      try (Statement create = connection.createStatement()) {
        create.execute(statement);
      } catch (SQLException failed) {
        RetryWindow retries = new RetryWindow(CONCURRENT_CREATION_TIMEOUT);
        while (!isApplied.run(connection)) {
          if (!retries.pause()) {
            throw failed;
          }
        }
        return;
      }
    }
  }

  /** Whether migration 2 was applied. */
  private static boolean hasClusterColumns(Connection connection) throws SQLException {
    return hasColumn(connection, "raftoral_starts", "cluster_id");
  }

  /** Whether migration 4 was applied. */
  private static boolean hasStepNames(Connection connection) throws SQLException {
    return hasColumn(connection, "raftoral_steps", "step_name");
  }

  /** Whether migration 5 was applied. */
  private static boolean hasSignals(Connection connection) throws SQLException {
    return hasColumn(connection, "raftoral_starts", "inserted")
        && hasTable(connection, "raftoral_signals");
  }

  /** Reads the catalog, because a failing query would abort a PostgreSQL transaction. */
  static boolean hasTable(Connection connection, String table) throws SQLException {
    DatabaseMetaData catalog = connection.getMetaData();
    String name = catalog.storesUpperCaseIdentifiers() ? table.toUpperCase(Locale.ROOT) : table;
    try (Statement query = connection.createStatement();
        ResultSet found =
            Dialects.isPostgres(connection) // The table may be in any schema of the search path.
                ? query.executeQuery("SELECT 1 WHERE to_regclass('" + table + "') IS NOT NULL")
                : catalog.getTables(connection.getCatalog(), connection.getSchema(), name, null)) {
      return found.next();
    }
  }

  /** Does not name the columns, because an error would abort a PostgreSQL transaction. */
  private static boolean hasColumn(Connection connection, String table, String column)
      throws SQLException {
    try (Statement query = connection.createStatement();
        ResultSet emptyResult = query.executeQuery("SELECT * FROM " + table + " WHERE 1 = 0")) {
      ResultSetMetaData columns = emptyResult.getMetaData();
      for (int i = 1; i <= columns.getColumnCount(); i++) {
        if (columns.getColumnName(i).equalsIgnoreCase(column)) {
          return true;
        }
      }
      return false;
    }
  }

  private static boolean exist(Connection connection) throws SQLException {
    try (Statement query = connection.createStatement()) {
      query.execute("SELECT operation_key FROM raftoral_steps WHERE operation_key = ''");
      query.execute("SELECT id FROM raftoral_starts WHERE id = ''");
      return true;
    } catch (SQLException failed) {
      if (SqlFailures.isMissingTable(failed)) {
        return false;
      }
      throw failed;
    }
  }

  private static String migration(Connection connection, String suffix) throws SQLException {
    String product = connection.getMetaData().getDatabaseProductName();
    String file =
        switch (product.toLowerCase(Locale.ROOT)) {
          case "postgresql" -> "postgresql" + suffix + ".sql";
          case "mariadb", "mysql" -> "mariadb" + suffix + ".sql";
          case "h2" -> "h2" + suffix + ".sql";
          default ->
              throw new IllegalStateException(
                  "there is no migration for "
                      + product
                      + ": adapt postgresql.sql of the artifact raftoral-transactions, and run it");
        };
    try (InputStream stream = Tables.class.getResourceAsStream(file)) {
      if (stream == null) {
        throw new IllegalStateException(
            "the file "
                + file
                + " is missing from the package of "
                + Tables.class
                + ": include it when shading jars");
      }
      return new String(stream.readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException broken) {
      throw new UncheckedIOException("the migration " + file + " cannot be read", broken);
    }
  }
}
