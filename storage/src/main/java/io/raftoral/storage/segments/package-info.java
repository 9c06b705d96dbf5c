/**
 * The log of segments: entries live in the files of a write-ahead log, and those that outlive the
 * files move to tables. May depend on {@code .log}, {@code .wal} and {@code .table}; which database
 * keeps the tables is not known here.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.segments;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
