/**
 * A node as a whole: settings and their validation, assembly of directory, stores, transport, driver and engine in the
 * right order, and the serving of requests, its own client's and those that arrive over the network.
 *
 * <p>What happens to a request, in the order of the classes that deal with it:
 *
 * <pre>
 *   RequestServer     counts it, and tells reads from commands
 *   ReadRequests      answers a read, once this node has applied what was acknowledged before
 *   CommandAttempts   brings a command to the node that acts for its workflow, or leads, until one has carried it out
 *   EngineReplica     there: hands it to the engine (EngineRequests)
 * </pre>
 *
 * Everything else may be used here; {@code metrics} alone depends on it, and the API finds it as a service ({@link
 * io.raftoral.workflow.NodeProvider}).
 */
@NullMarked
package io.raftoral.workflow.node;

import org.jspecify.annotations.NullMarked;
