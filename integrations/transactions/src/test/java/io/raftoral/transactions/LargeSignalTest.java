package io.raftoral.transactions;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.StartOptions;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;

/** Only the cluster knows whether it accepts a start's signal. */
@Isolated
class LargeSignalTest {
  @Test
  void aSignalAboveTheDefaultLimitIsRecordedWithAWarning() throws SQLException {
    JdbcDataSource database = new JdbcDataSource();
    database.setURL("jdbc:h2:mem:large-signal");
    PrintStream original = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    try (Connection connection = database.getConnection()) {
      Transactions transactions = Transactions.of(database);
      transactions.createTables();
      connection.setAutoCommit(false);
      System.setErr(new PrintStream(log, true, StandardCharsets.UTF_8));
      for (int length : new int[] {1_000_000, 1_200_000}) {
        transactions
            .joining(connection)
            .with(StartOptions.DEFAULT.withSignal("word", "x".repeat(length)))
            .start("type", "w" + length, "null");
      }
      connection.commit();
    } finally {
      System.setErr(original);
    }

    assertThat(log.toString(StandardCharsets.UTF_8))
        .contains("\"w1200000\" exceeds the limit", "withMaxPayloadBytes")
        .doesNotContain("w1000000");
  }
}
