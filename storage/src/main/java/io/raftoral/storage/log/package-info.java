/**
 * The log of a node's groups: record layout, group commit, what the core reads, recovery. {@link
 * io.raftoral.storage.log.LogBackend} is the seam to the files; the same code runs on segments, on
 * RocksDB and on the simulator's disk. Internal to the module, but for {@link
 * io.raftoral.storage.log.LogStats}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.log;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
