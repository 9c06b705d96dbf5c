package io.raftoral.transactions;

import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import io.raftoral.transport.testing.DatabaseServer;

/** Connection pools that fail quickly while their database is down. */
final class Pools {
  private Pools() {}

  static HikariDataSource of(DatabaseServer server, int size) {
    return of(server.url(), server.user(), size);
  }

  static HikariDataSource of(String url, String user, int size) {
    HikariConfig config = new HikariConfig();
    config.setJdbcUrl(url);
    config.setUsername(user);
    config.setPassword("");
    config.setMaximumPoolSize(size);
    config.setConnectionTimeout(2_000);
    config.setInitializationFailTimeout(-1);
    return new HikariDataSource(config);
  }
}
