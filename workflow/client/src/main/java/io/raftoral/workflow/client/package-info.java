/**
 * Clients, and the protocol they speak: how requests and answers travel, and which node to ask next
 * when one does not answer. The same client works inside a node and over the network.
 *
 * <p>What happens to a request: {@code RunHandle} (or another handle) makes it, {@code
 * ProtocolClient} asks until it is answered or its time is over, and {@code NetworkRequester}
 * brings it to a node.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.client;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
