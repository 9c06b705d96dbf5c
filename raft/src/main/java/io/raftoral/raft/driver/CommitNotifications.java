package io.raftoral.raft.driver;

import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * Delays commit notifications: empty appends that only tell a follower the commit index. When
 * entries are frequent, the next append usually follows soon and carries the same information. For
 * a sequential client, notifications and their responses would be half of all messages. A
 * notification is sent immediately if entries are rare, or if the follower is waiting for the
 * committed commands, since the delay would add to each of its steps.
 *
 * <p>To Raft, this looks like an occasionally slow network. Confined to the loop.
 */
final class CommitNotifications {
  /**
   * The maximum delay of a notification, and thus the extra apply lag of a burst's last entry on a
   * follower.
   */
  static final long MAX_HELD_NANOS = 4_000_000;

  /** A notification's delay, as a multiple of the average interval between entries. */
  private static final int GAPS = 2;

  /** The newest interval has a weight of {@code 1 / SMOOTHING} in the moving average. */
  private static final int SMOOTHING = 4;

  private final DriverHost host;

  /** The newest delayed notification for each follower. */
  private final SortedMap<Long, Message> held = new TreeMap<>();

  /** The entries whose commit each follower is waiting for. */
  private final SortedMap<Long, Awaited> awaited = new TreeMap<>();

  /** A follower waits for the entries at these indexes, and perhaps for some between them. */
  private record Awaited(long first, long last) {}

  private long dueNanos;

  /**
   * The moving average of the interval between entries. Samples are capped at twice the maximum
   * delay.
   */
  private long gapNanos = 2 * MAX_HELD_NANOS;

  private long lastEntriesNanos;

  CommitNotifications(DriverHost host) {
    this.host = host;
    this.lastEntriesNanos = host.nanoTime() - gapNanos;
  }

  /** Records that a follower is waiting for the entry at {@code index} to commit. */
  void await(long follower, long index) {
    awaited.merge(
        follower, new Awaited(index, index), (known, next) -> new Awaited(known.first, next.last));
  }

  /** Forgets the waiting followers after a change of term or role. */
  void reset() {
    awaited.clear();
  }

  /** Returns whether this append is the first to report a commit that its recipient waits for. */
  private boolean tellsAwaited(Message.AppendRequest append) {
    Awaited waits = awaited.get(append.to());
    return waits != null && append.commit() >= waits.first;
  }

  private void told(Message.AppendRequest append) {
    awaited.computeIfPresent(
        append.to(),
        (ignored, waits) ->
            append.commit() >= waits.last ? null : new Awaited(append.commit() + 1, waits.last));
  }

  /** Filters the core's outgoing messages, and returns those to send now. */
  List<Message> sift(List<Message> messages) {
    List<Message> leaving = new ArrayList<>(messages.size());
    boolean entries = false;
    for (Message message : messages) {
      if (message instanceof Message.AppendRequest append) {
        if (append.entries().isEmpty()) {
          if (hold(append)) {
            continue;
          }
        } else {
          entries = true;
          held.remove(append.to());
        }
        if (tellsAwaited(append)) {
          told(append);
        }
      }
      leaving.add(message);
    }
    if (entries) {
      long now = host.nanoTime();
      gapNanos += (Math.min(now - lastEntriesNanos, 2 * MAX_HELD_NANOS) - gapNanos) / SMOOTHING;
      lastEntriesNanos = now;
    }
    return leaving;
  }

  /** Holds back an append without entries, unless entries are rare or its receiver waits for it. */
  private boolean hold(Message.AppendRequest append) {
    if (GAPS * gapNanos > MAX_HELD_NANOS || tellsAwaited(append)) {
      held.remove(append.to());
      return false;
    }
    if (held.isEmpty()) {
      dueNanos = host.nanoTime() + GAPS * gapNanos;
    }
    held.put(append.to(), append);
    return true;
  }

  /** Returns whether any notification is being delayed. */
  boolean waits() {
    return !held.isEmpty();
  }

  /** Removes and returns the delayed notifications if they are due, or else schedules a wake-up. */
  List<Message> due() {
    if (held.isEmpty()) {
      return List.of();
    }
    long left = dueNanos - host.nanoTime();
    if (left > 0) {
      host.wakeWithin(left);
      return List.of();
    }
    List<Message> due = List.copyOf(held.values());
    held.clear();
    return due;
  }
}
