package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MariaDbOnceTest extends InnoDbOnceContract {
  MariaDbOnceTest() {
    super(DatabaseServer.mariaDb());
  }

  @Override
  String statementTimeoutSql(int ms) {
    return "SET GLOBAL max_statement_time = " + ms / 1000.0;
  }
}
