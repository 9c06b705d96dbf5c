package io.raftoral.transactions;

import javax.sql.DataSource;

class H2StartsTest extends StartsContract {
  @Override
  DataSource source() {
    return H2OnceTest.database("starts");
  }
}
