package io.raftoral.transactions;

import javax.sql.DataSource;

class H2RestoreTest extends RestoreContract {
  @Override
  DataSource source() {
    return H2OnceTest.database("restore");
  }
}
