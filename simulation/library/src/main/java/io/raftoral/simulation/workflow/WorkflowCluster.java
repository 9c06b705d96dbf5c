package io.raftoral.simulation.workflow;

import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/** The view of a simulated cluster that workflow workloads and their checks use. */
public interface WorkflowCluster {
  /** Returns the number of nodes. Node numbers start at 1. */
  int nodes();

  /**
   * Runs {@code action} on a node with its engine; later if the node is paused, never if it is
   * down.
   */
  void onNode(int node, Consumer<WorkflowEngine> action);

  /** Like {@link #onNode}, on a random node. */
  default void onAnyNode(SimRandom random, Consumer<WorkflowEngine> action) {
    onNode(1 + random.nextInt(nodes()), action);
  }

  /** Like {@link #onNode}, on every node. The action also receives the node's number. */
  default void onEachNode(BiConsumer<Integer, WorkflowEngine> action) {
    IntStream.rangeClosed(1, nodes())
        .forEach(node -> onNode(node, engine -> action.accept(node, engine)));
  }

  /** Passes a request to a node's production request server. Call this inside {@link #onNode}. */
  CompletableFuture<Answer> serve(int node, Request request, long timeoutMs);

  /** Stops a node, if it runs, and starts it again. */
  void restartNode(int node, long downMs);

  /** Partitions a node from all other nodes, until the time has passed or the cluster is healed. */
  void isolateNode(int node, long durationMs);

  /** Whether a node is down permanently. It may still be a member. */
  boolean isRetired(int node);

  /** Returns the keys of a node's run and schedule records; none if the node is down. */
  List<StateKey> keysOfWork(int node);

  /** Which node was elected in a term, 0 if none. */
  int leaderOf(long term);

  /** Returns the true wall-clock time. */
  long nowMs();

  /** The nodes' election timeout. */
  long electionTimeoutMs();

  /** The number of pending proposals at which a node refuses further ones. */
  int maxProposals();

  /** For how long the cluster has had no fault and no backlog; 0 if it has one. */
  long responsiveMs();

  /** A node's monotonic clock. */
  long nanoTime(int node);

  /** Whether a node was paused at any time since {@code nanos}. */
  boolean pausedSince(int node, long nanos);

  /** Reports a violated invariant. */
  void violated(Invariant invariant, int node, String expected, String actual);

  /** Adds a line to the trace. */
  void traceWorkflow(int node, String what);
}
