package io.raftoral.transactions;

import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;
import javax.sql.DataSource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.TestInstance;

/** Tests transactional workflow starts on a real server. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ServerStartsContract extends StartsContract {
  private final DatabaseServer server;
  private final HikariDataSource pool;

  ServerStartsContract(DatabaseServer server) {
    this.server = server;
    pool = Pools.of(server, 12);
  }

  @Override
  DataSource source() {
    return pool;
  }

  @AfterAll
  void stop() {
    pool.close();
    server.close();
  }
}
