package io.raftoral.raft.driver;

import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Delays commit notifications: empty appends that only tell a follower the commit index. When
 * entries are frequent, the next append usually follows soon and carries the same information. For
 * a sequential client, notifications and their responses would be half of all messages. A
 * notification is sent immediately if entries are rare, or if the follower is waiting for the
 * committed commands, since the delay would add to each of its steps. The leader does not know of
 * every wait, so the state machine can {@linkplain #expedite cut} a long delay short.
 *
 * <p>To Raft, this looks like an occasionally slow network. Confined to the event loop of {@link
 * RaftDriver}.
 */
final class CommitNotifications {
  /**
   * The maximum delay of a notification, and thus the extra apply lag of a burst's last entry on a
   * follower.
   */
  static final long MAX_HELD_NANOS = 16_000_000;

  /** Up to this delay, the next append is too close for {@link #expedite} to be worth a message. */
  private static final long SHORT_DELAY_NANOS = 4_000_000;

  /** A notification's delay, as a multiple of the average interval between entries. */
  private static final int DELAY_INTERVALS = 2;

  /** The newest interval has a weight of {@code 1 / SMOOTHING} in the moving average. */
  private static final int SMOOTHING = 4;

  private final DriverHost host;

  /** The newest delayed notification for each follower. */
  private final SortedMap<Long, Message> delayedNotifications = new TreeMap<>();

  /** The entries whose commit each follower is waiting for. */
  private final SortedMap<Long, IndexRange> awaitedRanges = new TreeMap<>();

  /** A follower waits for the entries at these indexes, and perhaps for some between them. */
  private record IndexRange(long first, long last) {}

  private final Set<Long> congestedFollowers = new TreeSet<>();

  private long dueNanos;

  /** The highest commit index in any append. */
  private long commitIndex;

  /** Notifications up to this index are not delayed. A slow follower may get its one later. */
  private long expeditedIndex = -1;

  /**
   * The moving average of the interval between entries. Samples are capped at the maximum delay.
   */
  private volatile long gapNanos = MAX_HELD_NANOS;

  private long lastEntriesNanos;

  CommitNotifications(DriverHost host) {
    this.host = host;
    this.lastEntriesNanos = host.nanoTime() - gapNanos;
  }

  /** Records that a follower is waiting for the entry at {@code index} to commit. */
  void await(long follower, long index) {
    awaitedRanges.merge(
        follower,
        new IndexRange(index, index),
        (previous, next) -> new IndexRange(previous.first, next.last));
  }

  /** Whether notifications are delayed for long enough to {@link #expedite} them. Any thread. */
  boolean isDelayLong() {
    long delayNanos = DELAY_INTERVALS * gapNanos;
    return delayNanos > SHORT_DELAY_NANOS && delayNanos <= MAX_HELD_NANOS;
  }

  /** Makes the notifications of everything that is committed so far due. */
  void expedite() {
    expeditedIndex = commitIndex;
    dueNanos = host.nanoTime();
  }

  /** Forgets the waiting followers after a change of term or role. */
  void reset() {
    awaitedRanges.clear();
  }

  /** Returns whether this append is the first to report a commit that its recipient waits for. */
  private boolean reportsAwaitedCommit(Message.AppendRequest append) {
    IndexRange range = awaitedRanges.get(append.to());
    return range != null && append.commit() >= range.first;
  }

  private void markReported(Message.AppendRequest append) {
    awaitedRanges.computeIfPresent(
        append.to(),
        (ignored, range) ->
            append.commit() >= range.last ? null : new IndexRange(append.commit() + 1, range.last));
  }

  /** Filters the core's outgoing messages, and returns those to send now. */
  List<Message> filterOutgoing(List<Message> messages) {
    List<Message> messagesToSend = new ArrayList<>(messages.size());
    boolean hasEntries = false;
    for (Message message : messages) {
      if (message instanceof Message.ReadIndexResponse && isDelayLong()) {
        expedite();
      } else if (message instanceof Message.AppendRequest append) {
        commitIndex = Math.max(commitIndex, append.commit());
        if (append.entries().isEmpty()) {
          if (congestedFollowers.contains(append.to()) || hold(append)) {
            continue;
          }
        } else {
          hasEntries = true;
          delayedNotifications.remove(append.to());
        }
        if (reportsAwaitedCommit(append)) {
          markReported(append);
        }
      }
      messagesToSend.add(message);
    }
    if (hasEntries) {
      long now = host.nanoTime();
      long average = gapNanos;
      gapNanos = average + (Math.min(now - lastEntriesNanos, MAX_HELD_NANOS) - average) / SMOOTHING;
      lastEntriesNanos = now;
    }
    return messagesToSend;
  }

  /** Holds back an append without entries, unless entries are rare or its receiver waits for it. */
  private boolean hold(Message.AppendRequest append) {
    if (DELAY_INTERVALS * gapNanos > MAX_HELD_NANOS
        || append.commit() <= expeditedIndex
        || reportsAwaitedCommit(append)) {
      delayedNotifications.remove(append.to());
      return false;
    }
    if (delayedNotifications.isEmpty()) {
      dueNanos = host.nanoTime() + DELAY_INTERVALS * gapNanos;
    }
    delayedNotifications.put(append.to(), append);
    return true;
  }

  /**
   * Drops a follower's notifications while its connection is congested, including those that the
   * core has already produced. The next append or heartbeat replaces them.
   */
  void setCongested(long node, boolean congested) {
    if (congested) {
      congestedFollowers.add(node);
      delayedNotifications.remove(node);
    } else {
      congestedFollowers.remove(node);
    }
  }

  /** Returns whether any notification is being delayed. */
  boolean hasDelayed() {
    return !delayedNotifications.isEmpty();
  }

  /** Removes and returns the delayed notifications if they are due, or else schedules a wake-up. */
  List<Message> due() {
    if (delayedNotifications.isEmpty()) {
      return List.of();
    }
    long remainingNanos = dueNanos - host.nanoTime();
    if (remainingNanos > 0) {
      host.wakeWithin(remainingNanos);
      return List.of();
    }
    List<Message> due = List.copyOf(delayedNotifications.values());
    delayedNotifications.clear();
    return due;
  }
}
