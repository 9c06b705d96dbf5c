package io.raftoral.raft.driver;

import io.raftoral.raft.Status;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * Tracks the log entries that a leader must keep for followers that catch up from a snapshot. Each
 * such follower has a <em>hold</em>, which prevents compaction of the entries that it needs. A hold
 * lasts through the transfer, the installation and the backlog, until the follower reaches the tail
 * that compaction retains anyway. It is abandoned only if the follower stops responding, or the
 * disk runs low. Confined to the event loop of {@link RaftDriver}.
 */
final class LogHolds {
  /** The result of {@link #heldFrom()} if there are no holds. */
  static final long NONE = Long.MAX_VALUE;

  private final DriverContext driver;
  private final Compaction compaction;
  private final Map<Long, FollowerHold> holds = new TreeMap<>();
  private final Map<Long, String> failures = new TreeMap<>();
  private long abandoned;

  private static final class FollowerHold {
    /** The follower needs the entries after this index. */
    long index;

    boolean installed;
    long lastResponseTick;
  }

  LogHolds(DriverContext driver, Compaction compaction) {
    this.driver = driver;
    this.compaction = compaction;
  }

  void snapshotSent(long node, long index) {
    FollowerHold hold = holds.get(node);
    if (hold == null) {
      hold = new FollowerHold();
      hold.lastResponseTick = driver.clock.now();
      holds.put(node, hold);
    }
    hold.index = index;
    hold.installed = false;
  }

  void responded(long node) {
    FollowerHold hold = holds.isEmpty() ? null : holds.get(node);
    if (hold != null) {
      hold.lastResponseTick = driver.clock.now();
    }
  }

  /**
   * Advances and releases holds. Match indexes come from the core, which has discarded stale
   * acknowledgements.
   */
  void update(Status raft) {
    List<Long> members = raft.peers().stream().map(Status.Peer::node).toList();
    holds.keySet().retainAll(members);
    failures.keySet().retainAll(members);
    for (Status.Peer peer : raft.peers()) {
      FollowerHold hold = holds.get(peer.node());
      if (hold != null && peer.match() >= hold.index) {
        hold.index = peer.match();
        hold.installed = true;
      }
      if ((hold == null || hold.installed)
          && compaction.isWellWithinTail(peer.match(), raft.commit())) {
        holds.remove(peer.node());
        failures.remove(peer.node());
      } else if (hold != null && isUnresponsive(hold)) {
        abandon(
            peer.node(),
            "the follower stopped responding; check its process, its log output and the network");
      }
    }
  }

  private boolean isUnresponsive(FollowerHold hold) {
    return driver.clock.now() - hold.lastResponseTick >= driver.config.transfer().timeoutTicks();
  }

  /** Abandons the holds at or before {@code index}. */
  void abandonForDiskSpace(long index) {
    new TreeMap<>(holds)
        .forEach((node, hold) -> {
          if (hold.index <= index) {
            abandon(
                node,
                "the leader lacks the disk space for the log that was written meanwhile;"
                    + " add disk space, raise the snapshot transfer rate or reduce the load");
          }
        });
  }

  private void abandon(long node, String reason) {
    holds.remove(node);
    failures.put(node, reason);
    abandoned++;
  }

  /** Returns the index after which followers need the log, or {@link #NONE}. */
  long heldFrom() {
    long from = NONE;
    for (FollowerHold hold : holds.values()) {
      from = Math.min(from, hold.index);
    }
    return from;
  }

  /** Returns whether a follower has yet to install the snapshot at {@code index}. */
  boolean needsSnapshot(long index) {
    return holds.values().stream().anyMatch(hold -> !hold.installed && hold.index == index);
  }

  boolean contains(long node) {
    return holds.containsKey(node);
  }

  boolean isIdle() {
    return holds.isEmpty() && failures.isEmpty();
  }

  TransferStatus status() {
    return new TransferStatus(
        List.copyOf(holds.keySet()),
        holds.isEmpty() ? 0 : compaction.bytesAfter(heldFrom()),
        abandoned,
        failures);
  }
}
