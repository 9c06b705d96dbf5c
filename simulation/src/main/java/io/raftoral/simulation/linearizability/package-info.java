/**
 * A linearizability checker for histories of any model, and histories as Jepsen writes them.
 * Depends on nothing.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.linearizability;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
