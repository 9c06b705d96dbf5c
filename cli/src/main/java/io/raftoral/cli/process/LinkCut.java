package io.raftoral.cli.process;

/** How a node is cut off from the others. Clients that ask it directly still reach it. */
public enum LinkCut {
  /** It hears nothing, whichever side has made the connection. What it sends arrives. */
  DEAF,
  /** It is not heard, whichever side has made the connection. What others send arrives. */
  MUTE,
  /** Connections to it are accepted and then carry nothing. Those that it makes work both ways. */
  UNREACHABLE;

  /**
   * Whether this cut of a node holds back bytes of one of its connections.
   *
   * @param sends whether the node sends them, rather than receives them
   * @param called whether the other side has made the connection
   */
  boolean holds(boolean sends, boolean called) {
    return switch (this) {
      case DEAF -> !sends;
      case MUTE -> sends;
      case UNREACHABLE -> called;
    };
  }
}
