/** Generates simulation plans from seeds, shrinks failing plans, and stores plans as JSON. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.generator;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
