/** Tests of the write-ahead log. */
@NullMarked
package io.raftoral.storage.wal;

import org.jspecify.annotations.NullMarked;
