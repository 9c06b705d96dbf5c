/**
 * Runs an application's {@link io.raftoral.server.RaftStateMachine} on simulated Raft servers.
 * Start with {@link io.raftoral.simulation.server.ServerSimulation}.
 */
@NullMarked
package io.raftoral.simulation.server;

import org.jspecify.annotations.NullMarked;
