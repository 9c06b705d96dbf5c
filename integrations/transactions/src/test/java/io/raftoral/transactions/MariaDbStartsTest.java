package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

class MariaDbStartsTest extends ServerStartsContract {
  MariaDbStartsTest() {
    super(DatabaseServer.mariaDb());
  }
}
