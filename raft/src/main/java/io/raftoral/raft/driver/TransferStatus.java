package io.raftoral.raft.driver;

import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The state of the snapshot transfers that one group sends from this node.
 *
 * @param followers the followers that are receiving or installing a snapshot, or receiving the
 *     entries after it
 * @param heldLogBytes the approximate size of the entries that are kept for those followers
 * @param abandoned the number of transfers that this node has abandoned since it started
 * @param failures why a transfer was abandoned, for each follower that has not caught up since;
 *     empty unless this node is the leader
 */
public record TransferStatus(
    List<Long> followers, long heldLogBytes, long abandoned, Map<Long, String> failures) {
  static final TransferStatus NONE = new TransferStatus(List.of(), 0, 0, Map.of());

  /** Copies the collections. */
  public TransferStatus {
    followers = List.copyOf(followers);
    failures = Collections.unmodifiableMap(new TreeMap<>(failures));
  }
}
