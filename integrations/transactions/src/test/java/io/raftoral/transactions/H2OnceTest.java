package io.raftoral.transactions;

import javax.sql.DataSource;
import org.h2.jdbcx.JdbcDataSource;
import org.junit.jupiter.api.Test;

class H2OnceTest extends OnceContract {
  /** Returns an in-memory database that lasts until the JVM exits. */
  static DataSource database(String name) {
    JdbcDataSource source = new JdbcDataSource();
    source.setURL("jdbc:h2:mem:" + name + ";DB_CLOSE_DELAY=-1;LOCK_TIMEOUT=300");
    return source;
  }

  @Override
  DataSource source() {
    return database("once");
  }

  @Test
  void waitingForAnotherNodeOutlastsTheLockTimeout() throws Exception {
    waitsForAnotherNodeBeyondTimeouts(source());
  }
}
