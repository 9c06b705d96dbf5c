/**
 * A write-ahead log of fixed-size, reused files, so that a sync writes no file metadata. Payloads
 * are opaque bytes. May depend only on {@code storage}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.wal;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
