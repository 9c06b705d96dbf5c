/** Simulation plans: immutable descriptions of a run's nodes, settings, workload and faults. */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.plan;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
