package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.worker.WorkerRuntime;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Delivers a client's requests, either to the local node or over the network. This seam gives
 * embedded and remote clients one implementation and the same semantics.
 */
public interface Requester extends AutoCloseable {

  /**
   * Sends a request, and blocks and retries until there is a final response or the deadline passes.
   *
   * @return never {@link Answer.Refused}; {@link Answer.StillRunning} if a wait timed out
   * @throws RaftoralException for a refusal or a timeout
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
   * Refuses a start if the state of a node in this process shows that its ID belongs to a run with
   * another type or input. Starts nothing, and does not wait for the cluster.
   */
  default void checkStart(Request.Start start) {}

  /** Returns the simulated cluster that serves the requests; null for a real one. */
  default @Nullable SimulationHost simulation() {
    return null;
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

  /** Returns the client's monotonic time, which is virtual in a simulation. */
  default long nanoTime() {
    return System.nanoTime();
  }

  /** Creates the threads, clock and network of a worker that uses this requester. */
  default WorkerRuntime newWorkerRuntime() {
    return new ThreadWorkerRuntime(this);
  }

  @Override
  void close();
}
