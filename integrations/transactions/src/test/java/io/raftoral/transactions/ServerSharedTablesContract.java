package io.raftoral.transactions;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;

/** Runs the {@link SharedTablesContract} tests on a real database server. */
abstract class ServerSharedTablesContract extends SharedTablesContract {
  private final DatabaseServer server;
  private final HikariDataSource pool;

  ServerSharedTablesContract(DatabaseServer server) {
    this.server = server;
    pool = Pools.of(server, 6);
  }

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
