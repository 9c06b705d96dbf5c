package io.raftoral.server;

/**
 * Receives a server's events in order, on a dedicated thread that may block and may call the
 * server. Exceptions are logged and ignored.
 */
public interface RaftServerListener {
  /**
   * The leader or the term has changed. Also called when a server that knew a leader stops.
   *
   * <p>Leadership is not a lock: another server may be elected before this one is notified. Use the
   * term as a fencing token.
   */
  default void leadershipChanged(RaftServerStatus status) {}

  /** The server was removed from the cluster and has closed itself. */
  default void removed() {}

  /**
   * The state machine or the disk has failed, or the log has diverged from the cluster's, and the
   * server has closed itself. Also called if {@link RaftServer#close} gives up waiting for the
   * state machine.
   */
  default void failed(RaftServerException failure) {}
}
