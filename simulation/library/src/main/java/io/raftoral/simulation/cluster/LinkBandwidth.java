package io.raftoral.simulation.cluster;

import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.Map;

/**
 * Queues Raft messages on links with a limited rate, and checks that retries do not flood them
 * ({@link Invariant#I12_BOUNDS}).
 */
final class LinkBandwidth {
  /** Scaled down like the simulator's snapshot chunks, which have 256 bytes. */
  private static final int HEADER_BYTES = 2;

  /** A transfer needs one chunk at a time. The others are retries, and must back off. */
  private static final int MAX_QUEUED_CHUNKS = 10;

  private record Link(int from, int to) {}

  private static final class Backlog {
    long endNanos;
    final Deque<Long> chunkEndNanos = new ArrayDeque<>();
  }

  private final SimCluster cluster;
  private final Map<Integer, Long> bytesPerSecond = new HashMap<>();
  private final Map<Link, Backlog> backlogs = new HashMap<>();

  LinkBandwidth(SimCluster cluster) {
    this.cluster = cluster;
  }

  /** Sets the rate of each link to a node, in bytes per second; 0 is unlimited. */
  void limit(int to, long rate) {
    bytesPerSecond.put(to, rate);
  }

  void heal() {
    bytesPerSecond.clear();
  }

  /** Queues a message, and returns the time at which its last byte leaves the sender. */
  long transmit(int from, int to, Message message) {
    long nowNanos = cluster.nowNanos();
    long rate = bytesPerSecond.getOrDefault(to, 0L);
    if (rate == 0) {
      return nowNanos;
    }
    Backlog backlog = backlogs.computeIfAbsent(new Link(from, to), _ -> new Backlog());
    backlog.endNanos =
        Math.max(backlog.endNanos, nowNanos)
            + (HEADER_BYTES + payloadBytes(message)) * 1_000_000_000 / rate;
    if (message instanceof Message.SnapshotPart) {
      backlog.chunkEndNanos.removeIf(endNanos -> endNanos <= nowNanos);
      backlog.chunkEndNanos.add(backlog.endNanos);
      int limit = MAX_QUEUED_CHUNKS * cluster.groups();
      if (backlog.chunkEndNanos.size() > limit) {
        cluster.violated(
            Invariant.I12_BOUNDS,
            from,
            "at most " + limit + " snapshot chunks queued for node " + to,
            "" + backlog.chunkEndNanos.size());
      }
    }
    return backlog.endNanos;
  }

  private static long payloadBytes(Message message) {
    return switch (message) {
      case Message.SnapshotPart part -> part.data().length;
      case Message.AppendRequest append ->
          append.entries().stream().mapToLong(Entry::sizeBytes).sum();
      default -> 0;
    };
  }
}
