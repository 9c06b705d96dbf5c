/**
 * The log store that a node opens, whichever layout its log has: the thread that writes and syncs.
 * Puts {@code .log} on the files that {@code .rocksdb} opens; nothing else in the module depends on
 * it.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.disk;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
