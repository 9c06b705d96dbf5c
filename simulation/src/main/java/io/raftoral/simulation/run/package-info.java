/** Runs plans and reports their failures. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.run;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
