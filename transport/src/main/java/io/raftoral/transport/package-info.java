/**
 * A node's networking: Raft messages and client requests on one TCP port (Netty, NIO).
 *
 * <p>{@link NettyTransport} passes each message to its recipient's {@code PeerLink}, whose {@code
 * SendQueues} write it to the connection. On the receiving side, {@code Connection} decodes frames,
 * and {@code InboundConnection} dispatches messages to the driver and requests to a {@code
 * ClientSession}. {@link NettyRequestChannel} is the client side.
 *
 * <p>Request bodies are opaque. This package depends on the Raft core's records and their codec in
 * {@code io.raftoral.proto}, but not on workflows. {@code transport/README.md} describes frames,
 * the handshake, limits and rejections.
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.transport;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
