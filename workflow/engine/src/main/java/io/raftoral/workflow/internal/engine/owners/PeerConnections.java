package io.raftoral.workflow.internal.engine.owners;

/**
 * The state of this process's connections to the other members. Like {@link PeerChannel}, this is
 * an interface so that tests can replace the network. Thread-safe; never blocks.
 */
public interface PeerConnections {
  /** Never reports a closed connection. */
  PeerConnections UNKNOWN =
      new PeerConnections() {
        @Override
        public boolean isGone(long node) {
          return false;
        }

        @Override
        public int disconnectedPeers() {
          return 0;
        }
      };

  /**
   * Whether a node's process appears to have ended: its connections closed, and its port refuses
   * new ones. This may be wrong.
   */
  boolean isGone(long node);

  /**
   * How many members this process has lost its connection to. A member that wrongly considers this
   * process {@linkplain #isGone gone} must be among them.
   */
  int disconnectedPeers();
}
