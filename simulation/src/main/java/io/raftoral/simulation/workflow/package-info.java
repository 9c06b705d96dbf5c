/**
 * The workflow engine under simulation: its threads as events, its state on a simulated disk, the
 * outside world that its effects act upon, random workflows and what must be true of them. Depends
 * on {@code world} and {@code check}; knows nothing of nodes and networks, which are the business
 * of {@code cluster}.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.simulation.workflow;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
