/**
 * The log store that a node opens for either layout, and its writer thread. Connects {@code .log}
 * to the files that {@code .rocksdb} opens. No other package in the module depends on this one.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.disk;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
