/** Tests of the RocksDB stores, including crashes and corruption. */
@NullMarked
package io.raftoral.storage.rocksdb;

import org.jspecify.annotations.NullMarked;
