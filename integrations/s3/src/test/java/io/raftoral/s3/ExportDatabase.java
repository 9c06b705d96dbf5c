package io.raftoral.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.export.JdbcExporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.StringJoiner;
import javax.sql.DataSource;
import org.awaitility.Awaitility;
import org.postgresql.ds.PGSimpleDataSource;

/** The PostgreSQL database to which a test exports. */
record ExportDatabase(String url) {
  private DataSource source() {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(url);
    source.setUser("postgres");
    return source;
  }

  JdbcExporter exporter() {
    return JdbcExporter.of(source()).withCreateTable(true);
  }

  /** Returns the rows, with their columns joined by {@code |}. */
  List<String> query(String sql) throws SQLException {
    List<String> rows = new ArrayList<>();
    try (Connection connection = source().getConnection();
        Statement statement = connection.createStatement()) {
      ResultSet resultSet = statement.execute(sql) ? statement.getResultSet() : null;
      while (resultSet != null && resultSet.next()) {
        StringJoiner row = new StringJoiner("|");
        for (int column = 1; column <= resultSet.getMetaData().getColumnCount(); column++) {
          row.add(resultSet.getString(column));
        }
        rows.add(row.toString());
      }
    }
    return rows;
  }

  void awaitRuns(long count) {
    Awaitility.await()
        .atMost(Duration.ofMinutes(3))
        .pollInterval(Duration.ofMillis(500))
        .ignoreExceptions()
        .untilAsserted(() ->
            assertThat(query("SELECT count(*) FROM raftoral_runs")).containsExactly("" + count));
  }

  Path saveHistory(String workflowId, Path file) throws SQLException, IOException {
    try (Connection connection = source().getConnection();
        PreparedStatement select =
            connection.prepareStatement(
                "SELECT history FROM raftoral_runs WHERE workflow_id = ? LIMIT 1")) {
      select.setString(1, workflowId);
      ResultSet resultSet = select.executeQuery();
      assertThat(resultSet.next()).isTrue();
      return Files.write(file, resultSet.getBytes(1));
    }
  }
}
