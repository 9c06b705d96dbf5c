/** The invariants, which are checked incrementally after every event. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.check;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
