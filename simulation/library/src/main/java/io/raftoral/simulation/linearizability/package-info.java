/** A linearizability checker for histories of any model. It has no dependencies. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.linearizability;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
