package io.raftoral.transactions;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.Objects;
import java.util.UUID;

/**
 * The outbox statements of release 0.3.0, verbatim. Do not update them: they stand for processes
 * that have not been upgraded.
 */
final class Release030 {
  private Release030() {}

  /** A migration file of the artifact. */
  static String migration(String file) throws IOException {
    try (InputStream stream =
        Objects.requireNonNull(Transactions.class.getResourceAsStream(file))) {
      return new String(stream.readAllBytes(), StandardCharsets.UTF_8).replace("\r\n", "\n");
    }
  }

  static void start(Connection connection, String type, String workflowId, String input)
      throws SQLException {
    try (PreparedStatement insert =
        connection.prepareStatement(
            "INSERT INTO raftoral_starts (id, workflow_id, workflow_type, input, options, created_ms, due_ms) VALUES (?, ?, ?, ?, ?, ?, ?)")) {
      insert.setString(1, UUID.randomUUID().toString());
      insert.setString(2, workflowId);
      insert.setString(3, type);
      insert.setString(4, input);
      insert.setString(5, null);
      insert.setLong(6, System.currentTimeMillis());
      insert.setLong(7, System.currentTimeMillis());
      insert.executeUpdate();
    }
  }
}
