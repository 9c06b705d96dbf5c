package io.raftoral.transport;

import java.util.List;
import java.util.Map;

/**
 * Receives what handshakes reveal about the cluster, including handshakes that fail. Called on an
 * I/O thread; must not block.
 */
public interface HandshakeObserver {
  /** Ignores everything. */
  HandshakeObserver NONE = new HandshakeObserver() {};

  /**
   * The Hello (the first {@link Handshake} message) of an authenticated node that has this
   * cluster's name and dialed this node by name.
   *
   * @param origin the backup that the sender's cluster was restored from, empty if none
   * @param members the names of the sender's members, by ID
   * @param addresses where the sender may be reachable, most likely first
   * @param hasLog whether the sender says that it has a Raft log
   * @param otherInitialMembers whether that log starts with another number of members than this
   *     node's would
   */
  record PeerHello(
      String name,
      String origin,
      Map<Long, String> members,
      List<NetworkAddress> addresses,
      boolean hasLog,
      boolean otherInitialMembers) {}

  /**
   * Called before the sender is admitted or refused, and so before any of its messages is
   * delivered.
   */
  default void helloReceived(PeerHello hello) {}

  /**
   * Reports the number of inbound connections that are neither admitted nor closed. Their senders
   * may be unauthenticated.
   */
  default void pendingHandshakesChanged(int count) {}

  /**
   * Called when an inbound connection closes without being admitted, before {@link
   * #pendingHandshakesChanged} reports the new count.
   */
  default void handshakeFailed() {}

  /** Called when a peer rejects this node because the peer does not know it as a member. */
  default void refusedAsUnknown(PeerAddress peer) {}

  /**
   * Returns whether this node has no Raft log. Unknown nodes are then told to keep dialing at the
   * normal rate, instead of backing off for up to a minute.
   */
  default boolean isEmpty() {
    return false;
  }

  /** Returns the number of initial members that this node assumes; 0 if it does not say. */
  default int initialMemberCount() {
    return 0;
  }
}
