package io.raftoral.cli.process;

/** A way to partition a node from its peers. Clients that connect directly still reach it. */
public enum LinkCut {
  /** The node receives nothing on any connection, but can still send. */
  CANNOT_RECEIVE,
  /** The node cannot send on any connection, but still receives. */
  CANNOT_SEND,
  /**
   * Incoming connections are accepted but carry no data. Outgoing connections work in both
   * directions.
   */
  UNREACHABLE;

  /**
   * Whether this partition blocks one direction of a node's connection.
   *
   * @param sends true for data that the node sends, false for data that it receives
   * @param inbound whether the peer opened the connection
   */
  boolean blocks(boolean sends, boolean inbound) {
    return switch (this) {
      case CANNOT_RECEIVE -> !sends;
      case CANNOT_SEND -> sends;
      case UNREACHABLE -> inbound;
    };
  }
}
