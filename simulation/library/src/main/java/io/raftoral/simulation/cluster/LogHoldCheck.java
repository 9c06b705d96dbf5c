package io.raftoral.simulation.cluster;

import io.raftoral.raft.RoleName;
import io.raftoral.raft.driver.GroupConfig;
import io.raftoral.raft.driver.TransferStatus;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.trace.TraceEvent;
import io.raftoral.simulation.check.Invariant;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Checks that a leader that has sent a snapshot keeps the log entries after it until the follower
 * has caught up, and releases them if the follower stops responding. Observes one group in one
 * process, and counts time in that process's ticks.
 */
final class LogHoldCheck {
  /**
   * The driver handles a message some time after its delivery, and publishes its status once per
   * tick.
   */
  private static final int TOLERANCE_TICKS = 3;

  private final SimCluster cluster;
  private final int node;
  private final long keepEntries;
  private final int timeoutTicks;

  /** The index after which each follower that is catching up needs the log. */
  private final Map<Long, Long> neededAfterIndex = new TreeMap<>();

  /**
   * By follower: the tick at which the Raft core last handled a heartbeat response. The driver's
   * timeout for the follower starts no earlier than this.
   */
  private final Map<Long, Long> lastResponse = new TreeMap<>();

  /**
   * By follower: the tick at which its last message was delivered, or a snapshot was announced to
   * it. The driver's timeout for the follower starts no later than this.
   */
  private final Map<Long, Long> lastActivity = new TreeMap<>();

  private long tick;

  LogHoldCheck(SimCluster cluster, int node, GroupConfig config) {
    this.cluster = cluster;
    this.node = node;
    this.keepEntries = config.keepEntries();
    this.timeoutTicks = cluster.configs().driver(node).transfer().timeoutTicks();
  }

  void delivered(Message message) {
    lastActivity.put(message.from(), tick);
  }

  void onTransition(TraceEvent event) {
    Message message = event.message();
    if (event.role() != RoleName.LEADER) {
      neededAfterIndex.clear();
    } else if (event.kind() == TraceEvent.Kind.APPLY_CONFIGURATION) {
      neededAfterIndex.keySet().removeIf(follower -> !isMember(follower, event.configuration()));
    } else if (event.kind() == TraceEvent.Kind.SEND
        && message instanceof Message.InstallSnapshot install) {
      neededAfterIndex.put(install.to(), install.snapshot().metadata().index());
      lastActivity.put(install.to(), tick);
    } else if (event.kind() == TraceEvent.Kind.RECEIVE
        && message instanceof Message.HeartbeatResponse) {
      lastResponse.put(message.from(), tick);
    } else if (event.kind() == TraceEvent.Kind.RECEIVE
        && message instanceof Message.AppendAccepted accepted) {
      neededAfterIndex.computeIfPresent(
          accepted.from(), (follower, index) -> Math.max(index, accepted.matchIndex()));
      if (accepted.matchIndex() >= event.commit() - keepEntries) {
        neededAfterIndex.remove(accepted.from());
      }
    }
  }

  /** Called after each tick, with the index up to which the log is compacted. */
  void onTick(long compactedIndex, TransferStatus status) {
    tick++;
    neededAfterIndex
        .keySet()
        .removeIf(follower ->
            tick - lastResponse.getOrDefault(follower, 0L) >= timeoutTicks - TOLERANCE_TICKS);
    neededAfterIndex.forEach((follower, index) -> {
      if (compactedIndex > index) {
        cluster.violated(
            Invariant.CATCH_UP,
            node,
            "the log after " + index + " to be kept for node " + follower,
            "compaction up to " + compactedIndex);
      }
    });
    for (long follower : status.followers()) {
      long unresponsiveTicks = tick - lastActivity.getOrDefault(follower, 0L);
      if (unresponsiveTicks > timeoutTicks + TOLERANCE_TICKS) {
        cluster.violated(
            Invariant.CATCH_UP,
            node,
            "the log to be released after " + timeoutTicks + " ticks without a response",
            "it is still held for node " + follower + " after " + unresponsiveTicks);
      }
    }
  }

  private static boolean isMember(long follower, ConfState members) {
    return Stream.of(members.voters(), members.votersOutgoing(), members.learners())
        .anyMatch(ids -> ids.contains(follower));
  }
}
