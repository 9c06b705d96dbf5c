package io.raftoral.workflow.internal.node;

import io.raftoral.transport.NettyTransport;
import io.raftoral.workflow.internal.engine.owners.PeerConnections;

/** The state of a node's TCP connections to the other members. */
record TransportConnections(NettyTransport transport) implements PeerConnections {
  @Override
  public boolean isGone(long node) {
    return transport.isGone(node);
  }

  @Override
  public int disconnectedPeers() {
    return transport.disconnectedPeers();
  }
}
