/**
 * The simulator's disks: in-memory tables and files with injectable data loss, errors and bit
 * flips, and a state store on top. They have no threads, clock or randomness of their own.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.storage.memory;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
