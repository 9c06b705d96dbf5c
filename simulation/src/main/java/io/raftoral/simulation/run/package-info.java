/** Running plans: one, many seeds, and what to say about a failure. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.run;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
