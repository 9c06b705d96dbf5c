/**
 * What a node keeps on disk: its data directory and the stores in it. The interfaces and the
 * directory live here; the log in {@code .log}, its writing thread in {@code .disk}, its files in
 * {@code .segments} and {@code .wal}, ordered tables in {@code .table}, RocksDB in {@code
 * .rocksdb}, the simulator's twins in {@code .memory}. Depends on the records and the driver's
 * ports of {@code raft} alone. The layout is written down in {@code storage/README.md}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
