package io.raftoral.transactions;

import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;

@Tag("long")
class H2RestoreTest extends RestoreContract {
  @Override
  DataSource source() {
    return H2OnceTest.database("restore");
  }
}
