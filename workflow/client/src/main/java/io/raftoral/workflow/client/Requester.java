package io.raftoral.workflow.client;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Request;
import io.raftoral.workflow.worker.WorkerRuntime;
import java.util.concurrent.CompletableFuture;

/**
 * Where a client's requests go: into the node of its own process, or over the network to whichever
 * node answers. A seam, so that both kinds of client are one class with the same semantics.
 */
public interface Requester extends AutoCloseable {

  /**
   * Asks until there is an answer that trying again would not change, or until the time is over.
   * Blocks.
   *
   * @return anything but {@link Answer.Refused}; {@link Answer.StillRunning} if the time was over
   * @throws RaftoralException what the refusal means, or that the time was over
   */
  Answer ask(Request request, Deadline deadline);

  /**
   * Sends a request to one node without retrying it. The future completes by the timeout, possibly
   * with an {@link Answer.Refused}, or fails with a network error.
   *
   * @param address the node to contact if it can be reached directly; otherwise, or if this is
   *     empty, any node
   */
  default CompletableFuture<Answer> askNode(String address, Request request, long timeoutMs) {
    throw new UnsupportedOperationException("this client cannot address node " + address);
  }

  /**
   * Returns the name of the node that serves requests within this process; empty for a network
   * client.
   */
  default String localNode() {
    return "";
  }

  /** Returns whether no request can succeed any more. */
  default boolean isClosed() {
    return false;
  }

  /**
   * Returns whether {@link #ask} must run on the caller's thread, as in a simulation. Asynchronous
   * calls then block.
   */
  default boolean needsCallerThread() {
    return false;
  }

  /** Creates the threads, clock and network of a worker that uses this requester. */
  default WorkerRuntime newWorkerRuntime() {
    return new ThreadWorkerRuntime(this);
  }

  @Override
  void close();
}
