/**
 * The workloads that test the workflow engine: random programs and requests, simulated external
 * services, and the models that check the results.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.workload;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
