package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

class MariaDbSharedTablesTest extends ServerSharedTablesContract {
  MariaDbSharedTablesTest() {
    super(DatabaseServer.mariaDb());
  }

  @Override
  String dialect() {
    return "mariadb";
  }
}
