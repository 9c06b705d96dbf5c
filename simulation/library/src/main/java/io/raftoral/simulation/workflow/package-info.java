/**
 * Runs the workflow engine on simulated threads and disks. Depends on {@code world} and {@code
 * check}. Nodes and networks belong to {@code cluster}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.workflow;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
