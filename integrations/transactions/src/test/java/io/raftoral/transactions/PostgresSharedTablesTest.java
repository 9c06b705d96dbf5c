package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

class PostgresSharedTablesTest extends ServerSharedTablesContract {
  PostgresSharedTablesTest() {
    super(DatabaseServer.postgres());
  }

  @Override
  String dialect() {
    return "postgresql";
  }
}
