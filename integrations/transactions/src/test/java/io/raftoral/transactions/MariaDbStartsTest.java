package io.raftoral.transactions;

import io.raftoral.transport.testing.DatabaseServer;
import org.junit.jupiter.api.Tag;

@Tag("long")
class MariaDbStartsTest extends ServerStartsContract {
  MariaDbStartsTest() {
    super(DatabaseServer.mariaDb());
  }
}
