package io.raftoral.storage.rocksdb;

import io.raftoral.storage.LogLayout;
import org.junit.jupiter.api.Tag;

/** Runs the log store contract on the RocksDB-only layout. */
@Tag("quick")
class PlainRocksLogStoreContractTest extends DiskLogStoreContractTest {
  @Override
  LogLayout type() {
    return LogLayout.ROCKSDB;
  }
}
