package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MariaDbSharedTablesTest extends ServerSharedTablesContract {
  MariaDbSharedTablesTest() {
    super(DatabaseServer.mariaDb());
  }

  @Override
  String dialect() {
    return "mariadb";
  }
}
