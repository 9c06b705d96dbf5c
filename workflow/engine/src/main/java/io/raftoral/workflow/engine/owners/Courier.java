package io.raftoral.workflow.engine.owners;

import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import java.util.concurrent.CompletableFuture;

/** The way from one node's process to another's. A seam: production has the network, tests and the simulator their own. */
@FunctionalInterface
public interface Courier {
  /** Reaches nobody: for nodes without others. */
  Courier NONE = (node, request) -> CompletableFuture.failedFuture(new IllegalStateException("no way leads to node " + node));

  /**
   * Asks another node. Fails if there is no response in time: half an election timeout, or up to the grace period for a lease
   * renewal. The request may arrive all the same, also later.
   */
  CompletableFuture<Answer> ask(long node, Request.OfOwner request);
}
