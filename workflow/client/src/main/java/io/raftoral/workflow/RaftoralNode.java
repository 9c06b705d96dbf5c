package io.raftoral.workflow;

import java.time.Duration;

/** A running node. Safe for use by several threads. */
public interface RaftoralNode extends AutoCloseable {

  /** The node's name. */
  String name();

  /** The address at which it listens: {@code host:port}, with the real port. */
  String address();

  /** A client that sends its requests to this node, and is closed with it. */
  RaftoralClient client();

  /** The node's status. Blocks while the state's digest is computed. */
  NodeStatus status();

  /**
   * The node's health. Constant time, so it may be asked often: counts and digests nothing. Works after the node has closed,
   * too.
   */
  default NodeHealth health() {
    throw new UnsupportedOperationException("node " + name() + " does not report its health");
  }

  /**
   * Transfers leadership to another node; returns when it has moved. Effects in flight on this node are interrupted, and the
   * new leader repeats those that may run more than once; with {@link Owners#EVERY_NODE} none is. Does nothing if this node does not lead.
   *
   * @throws RefusedException with code {@code UNAVAILABLE} if no other node took over
   */
  default void transferLeadership() {
    throw new UnsupportedOperationException("node " + name() + " cannot transfer leadership");
  }

  /**
   * Stops like {@link #close()}, but first waits until no at-most-once effect is in flight here, since the outcome of one
   * that is interrupted would be unknown. Meanwhile the node serves requests, and begins all effects but those. With {@link
   * Owners#EVERY_NODE} it begins none, waits for effects of both kinds, and hands each workflow over when its effect has ended.
   *
   * @param drain how long to wait at most
   */
  default void close(Duration drain) {
    close();
  }

  /** Stops cleanly: transfers leadership if possible, makes the state durable, releases port and directory. */
  @Override
  void close();

  /**
   * Stops as if the process had been killed, for demonstrations and tests: nothing more is sent or written, connections are
   * reset, threads are abandoned. The directory can be opened again at once.
   */
  void kill();
}
