/**
 * Simulation plans, the immutable descriptions of runs, and their generation, shrinking and JSON
 * format.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.plan;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
