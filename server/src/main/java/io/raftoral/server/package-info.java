/**
 * A Raft server that replicates an application's own state machine. Start with {@link io.raftoral.server.RaftServer} and {@link
 * io.raftoral.server.RaftStateMachine}.
 *
 * <p>This package does not depend on the workflow engine and runs on Java 21.
 */
@NullMarked
package io.raftoral.server;

import org.jspecify.annotations.NullMarked;
