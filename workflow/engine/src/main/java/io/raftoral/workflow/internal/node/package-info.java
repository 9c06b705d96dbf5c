/**
 * Assembles and runs a node, and serves the requests of in-process and network clients. A node
 * consists of the data directory, stores, transport, driver and engine.
 *
 * <p>A request passes through these classes:
 *
 * <pre>
 *   RequestServer     enforces the request limits and separates reads from commands
 *   ReadRequests      serves a read once this node has applied all previously acknowledged commands
 *   CommandRouter     routes a command to the workflow's owner or the leader, with retries
 *   EngineReplica     passes it to the engine (EngineRequests) on that node
 * </pre>
 *
 * This package may depend on all others. Only {@code metrics} depends on it; the API loads it as a
 * service ({@link io.raftoral.workflow.internal.spi.NodeProvider}).
 */
@ApiStatus.Internal
@NullMarked
package io.raftoral.workflow.internal.node;

import org.jetbrains.annotations.ApiStatus;
import org.jspecify.annotations.NullMarked;
