/**
 * Node assembly and cluster membership, shared by the standalone Raft server and the workflow node.
 * Not a supported API.
 *
 * <p>{@link io.raftoral.node.NodeAssembly} opens the data directory, log store, transport and
 * driver. The other classes maintain the roster (member names and addresses) and change the Raft
 * configuration. They reach the replicated state through {@link
 * io.raftoral.node.ReplicatedMembership} and know neither state machine nor request protocol.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.node;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
