/**
 * A write-ahead log of our own: files of a fixed size that are written over again and again, so
 * that a sync has data to write and nothing else. Knows bytes, not what they mean; may depend on
 * {@code storage} alone.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.wal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
