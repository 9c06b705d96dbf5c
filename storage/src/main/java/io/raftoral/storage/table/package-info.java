/**
 * The seam below the stores: an ordered table with atomic batches and an explicit sync, and the
 * batch format. Both RocksDB and the simulator's disk are such tables, so that everything above is
 * the same code in both. Internal to the module.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.table;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
