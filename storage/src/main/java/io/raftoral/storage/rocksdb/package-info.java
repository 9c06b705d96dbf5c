/**
 * What is kept in RocksDB: the state, and the tables under a log of either layout ({@code
 * LogBackends}). The only package of the project that may depend on RocksDB.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.rocksdb;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
