/**
 * The network of a node: Raft messages between peers and requests of clients, on one TCP port
 * (Netty, NIO).
 *
 * <p>{@link NettyTransport} gives a message to the {@code PeerLink} of its receiver, whose {@code
 * SendQueues} write it to the connection. At the other end a {@code Connection} finds the frames,
 * and an {@code InboundConnection} hands over what is in them: messages to the driver, requests to
 * a {@code ClientSession}. {@link NettyRequestChannel} is the side that asks.
 *
 * <p>What bytes a request holds is the business of the layer above; this package knows the records
 * of the Raft core, their codec in {@code io.raftoral.proto}, and nothing of workflows. {@code
 * docs/transport.md} describes frames, handshake, limits and refusals.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.transport;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
