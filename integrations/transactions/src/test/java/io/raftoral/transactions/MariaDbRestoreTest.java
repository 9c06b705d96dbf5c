package io.raftoral.transactions;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MariaDbRestoreTest extends RestoreContract {
  private final DatabaseServer server = DatabaseServer.mariaDb();
  private final HikariDataSource pool = Pools.of(server, 5);

  @Override
  DataSource source() {
    return pool;
  }

  @AfterAll
  void stopServer() {
    pool.close();
    server.close();
  }
}
