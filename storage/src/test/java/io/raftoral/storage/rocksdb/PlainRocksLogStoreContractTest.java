package io.raftoral.storage.rocksdb;

import io.raftoral.storage.LogLayout;

/** Runs the log store contract on the RocksDB-only layout. */
class PlainRocksLogStoreContractTest extends DiskLogStoreContractTest {
  @Override
  LogLayout type() {
    return LogLayout.ROCKSDB;
  }
}
