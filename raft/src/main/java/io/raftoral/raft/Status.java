package io.raftoral.raft;

import io.raftoral.raft.membership.ConfState;
import java.util.Comparator;
import java.util.List;

/**
 * An immutable snapshot of a node's Raft state, for monitoring and diagnostics.
 *
 * @param vote the vote, encoded as in {@link io.raftoral.raft.message.HardState}
 * @param transferee the target of a leadership transfer in progress, or {@link
 *     io.raftoral.raft.message.Message#NOBODY} if there is none
 * @param uncommittedBytes the total size of the leader's proposals that are not applied yet
 * @param rejectedMessages the number of malformed messages dropped since the node started
 * @param peers the replication progress of each member, sorted by ID; empty unless this node is the
 *     leader
 */
public record Status(
    long node,
    RoleName role,
    long term,
    long vote,
    long leader,
    long transferee,
    long commit,
    long applied,
    long firstIndex,
    long lastIndex,
    long lastTerm,
    long uncommittedBytes,
    ConfState confState,
    long rejectedMessages,
    List<Peer> peers) {

  /**
   * Returns whether this node may have lost its data, and therefore does not vote until a leader
   * has brought it up to date.
   */
  public boolean amnesic() {
    return vote < 0;
  }

  /**
   * Returns the candidates for a leadership transfer, best first: the other voters that responded
   * within the last election timeout. Voters that are not in the {@link Replication#REPLICATE}
   * state come last, because one whose connection was lost still counts as recently active for a
   * while.
   */
  public List<Peer> successors() {
    return peers.stream()
        .filter(peer ->
            peer.node() != node
                && peer.recentlyActive()
                && confState.voters().contains(peer.node()))
        .sorted(
            Comparator.comparing((Peer peer) -> peer.replication() != Replication.REPLICATE)
                .thenComparing(Comparator.comparingLong(Peer::match).reversed()))
        .toList();
  }

  /** The leader's replication state for one member. */
  public enum Replication {
    /** The leader sends one append at a time, to find the last index at which the logs match. */
    PROBE,
    /** The leader pipelines appends without waiting for responses. */
    REPLICATE,
    /** The leader waits for the member to install a snapshot. */
    SNAPSHOT
  }

  /**
   * The leader's view of one member's replication progress.
   *
   * @param match the highest index that the member is known to have stored
   * @param next the index of the next entry to send
   * @param pendingSnapshot the index of the snapshot in flight, or 0 if there is none
   * @param paused whether flow control has paused appends
   */
  public record Peer(
      long node,
      Replication replication,
      long match,
      long next,
      boolean learner,
      boolean paused,
      long pendingSnapshot,
      boolean recentlyActive,
      int inFlightMessages,
      long inFlightBytes) {}
}
