/**
 * Simulation plans: what a run is made of, as values; their JSON, how they are drawn from a seed
 * and how they shrink. Runs nothing itself.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.plan;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
