package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

/** Uses Connector/J; the other MySQL tests use MariaDB's driver. */
class MySqlOnceIT extends InnoDbOnceContract {
  MySqlOnceIT() {
    super(DatabaseServer.mySql("mysql"));
  }

  /** MySQL's statement timeout applies only to queries, so this sets its lock timeout. */
  @Override
  String statementTimeoutSql(int ms) {
    return "SET GLOBAL innodb_lock_wait_timeout = " + (ms == 0 ? 3_600 : Math.ceilDiv(ms, 1_000));
  }
}
