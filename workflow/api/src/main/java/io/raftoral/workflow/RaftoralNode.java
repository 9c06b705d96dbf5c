package io.raftoral.workflow;

import java.time.Duration;

/** A running node of a Raftoral cluster. This interface is thread-safe. */
public interface RaftoralNode extends AutoCloseable {

  /** Returns the node's name. */
  String name();

  /** Returns the listen address as {@code host:port}, with the port that was actually bound. */
  String address();

  /** Returns a client that sends its requests to this node and is closed together with it. */
  RaftoralClient client();

  /** Returns the node's status. Blocks while the digest of the replicated state is computed. */
  NodeStatus status();

  /**
   * Returns the node's health. It takes constant time and computes no counts or digests, so it is
   * suitable for frequent polling. It also works after the node is closed.
   */
  NodeHealth health();

  /**
   * Returns whether this instance should receive traffic, and whether a rolling restart may
   * continue with the next node. Use it as the readiness probe.
   *
   * <p>A node becomes ready once it has {@linkplain NodeHealth#caughtUp caught up} and is not
   * {@linkplain NodeHealth#gated gated}. It is unready once it has stopped, and while only its
   * peers can serve. It stays ready if the leader is lost, because all instances would otherwise
   * become unready together.
   */
  boolean isReady();

  /**
   * Transfers leadership to another node and waits for the transfer to complete. Does nothing if
   * this node is not the leader.
   *
   * <p>Side effects in flight on this node are interrupted, and the new leader executes the
   * at-least-once ones again. With {@link Owners#EVERY_NODE}, no side effect is interrupted.
   *
   * @throws RefusedException with code {@code UNAVAILABLE} if no other node took over
   */
  void transferLeadership();

  /**
   * Shuts down gracefully. The node first waits for its running steps, so that none is interrupted
   * and repeated, and keeps serving requests meanwhile. It then transfers leadership if possible,
   * persists the state, and releases the port and data directory.
   *
   * <p>While a leader that executes all workflows waits for a long step, it still starts much
   * shorter steps. With {@link Owners#EVERY_NODE}, the node starts no steps, and hands off each
   * workflow once its step has finished.
   *
   * <p>If another thread is already closing the node, this method waits for it, unless the caller
   * is one of the node's own threads, as in a listener or a side effect. A side effect that closes
   * its own node interrupts all steps at once.
   *
   * @param drain how long to wait before the remaining steps are interrupted
   */
  void close(Duration drain);

  /** Shuts down after waiting up to 20 seconds for running steps; see {@link #close(Duration)}. */
  @Override
  void close();

  /**
   * Simulates a process crash, for tests and demos. The node stops sending and writing, resets its
   * connections and abandons its threads. The data directory can be reopened immediately.
   */
  void kill();
}
