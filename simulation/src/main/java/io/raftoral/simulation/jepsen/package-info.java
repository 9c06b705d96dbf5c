/** Reads Jepsen histories for the linearizability checker. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.jepsen;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
