package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;

class MySqlStartsIT extends ServerStartsContract {
  MySqlStartsIT() {
    super(DatabaseServer.mySql());
  }
}
