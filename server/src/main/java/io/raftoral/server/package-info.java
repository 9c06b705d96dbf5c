/**
 * A Raft server that replicates an application's own state machine. Start with {@link
 * io.raftoral.server.RaftServer} and {@link io.raftoral.server.RaftStateMachine}.
 *
 * <p>This package does not depend on the workflow engine.
 *
 * <p>This documentation assumes that every server runs this release. The upgrade notes, {@code
 * UPGRADING.md}, say how to get there.
 */
@NullMarked
package io.raftoral.server;

import org.jspecify.annotations.NullMarked;
