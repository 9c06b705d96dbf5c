package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

class MySqlSharedTablesIT extends ServerSharedTablesContract {
  MySqlSharedTablesIT() {
    super(DatabaseServer.mySql());
  }

  @Override
  String dialect() {
    return "mariadb";
  }
}
