package io.raftoral.workflow.internal.engine.owners;

import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.CompletableFuture;

/**
 * Sends an owner's requests to another node. Production uses the network; tests and the simulator
 * have their own implementations.
 */
@FunctionalInterface
public interface PeerChannel {
  /** A channel that fails every request, for nodes without peers. */
  PeerChannel NONE =
      (node, request) ->
          CompletableFuture.failedFuture(
              new IllegalStateException("no connection to node " + node));

  /**
   * Sends a request to another node. Fails if there is no response in time: half an election
   * timeout, or up to the grace period for a lease renewal. The request may still be delivered,
   * even after the failure.
   */
  CompletableFuture<Answer> send(long node, Request.OfOwner request);
}
