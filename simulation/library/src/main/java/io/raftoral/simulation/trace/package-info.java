/** Event traces, and their rendering as text columns. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.trace;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
