package io.raftoral.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.raftoral.proto.MessageKind;
import io.raftoral.proto.RaftCodec;
import io.raftoral.raft.message.Message;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The outgoing messages for one peer, in three byte-limited lanes. Heartbeats and votes never queue
 * behind appends, nor appends behind a snapshot. Each lane is FIFO; Raft needs no ordering between
 * lanes.
 *
 * <p>The Raft driver enqueues messages. The event loop writes while the channel is writable, then
 * flushes once. Each round writes one frame each of urgent messages, appends and snapshot data. An
 * urgent message therefore waits behind at most two frames from other lanes (plus the socket
 * buffer), and no lane starves.
 */
final class SendQueues {

  /** A traffic class with its own queue. */
  enum Lane {
    /**
     * Heartbeats, votes and all responses. They are small, and delaying them triggers elections.
     */
    URGENT(0),
    /**
     * Appends and proposals. Includes empty appends, which would be rejected if they overtook
     * others.
     */
    BULK(1),
    /** Parts of snapshots. */
    SNAPSHOT(2);

    /** The lane's number in {@code Fragment}, and its list index. */
    final int number;

    Lane(int number) {
      this.number = number;
    }

    static Lane of(MessageKind kind) {
      return switch (kind) {
        case APPEND_REQUEST, FORWARDED_PROPOSAL -> BULK;
        case INSTALL_SNAPSHOT, SNAPSHOT_PART -> SNAPSHOT;
        case APPEND_ACCEPTED,
            APPEND_REJECTED,
            HEARTBEAT,
            HEARTBEAT_RESPONSE,
            VOTE_REQUEST,
            VOTE_RESPONSE,
            PRE_VOTE_REQUEST,
            PRE_VOTE_RESPONSE,
            TIMEOUT_NOW,
            FORWARDED_CONF_CHANGE,
            READ_INDEX_REQUEST,
            READ_INDEX_RESPONSE,
            FORWARDED_TRANSFER,
            SNAPSHOT_REQUEST ->
            URGENT;
      };
    }
  }

  /** A queued message with its Raft group and encoded size. */
  record Queued(long group, Message message, MessageKind kind, int sizeBytes) {}

  private static final class LaneQueue {
    final Lane lane;
    final ArrayDeque<Queued> queue = new ArrayDeque<>();
    final long limitBytes;
    long bytes;

    /** A partly sent message. Confined to the event loop. */
    MessageFrames.@Nullable Large fragmentedMessage;

    LaneQueue(Lane lane, long limitBytes) {
      this.lane = lane;
      this.limitBytes = limitBytes;
    }

    Queued remove() {
      Queued next = queue.remove();
      bytes -= next.sizeBytes();
      return next;
    }
  }

  private final ReentrantLock lock = new ReentrantLock();
  private final LaneQueue bulk;
  private final List<LaneQueue> lanes;
  private final int maxMessageBytes;
  private final TransportStats stats;
  private final Consumer<Boolean> congestion;
  private boolean congested;

  /** The messages that the event loop has dequeued for the next frame. */
  private final List<Queued> batch = new ArrayList<>();

  /**
   * Creates empty lanes.
   *
   * @param congestion notified when appends must pause and when they may resume. Called under the
   *     lock to keep notifications ordered, so it must not block or call back
   */
  SendQueues(TransportLimits.Link limits, TransportStats stats, Consumer<Boolean> congestion) {
    this.congestion = congestion;
    this.bulk = new LaneQueue(Lane.BULK, limits.bulkQueueBytes());
    this.lanes =
        List.of(
            new LaneQueue(Lane.URGENT, limits.urgentQueueBytes()),
            bulk,
            new LaneQueue(Lane.SNAPSHOT, limits.snapshotQueueBytes()));
    this.maxMessageBytes = limits.maxMessageBytes();
    this.stats = stats;
  }

  /**
   * Enqueues a message if it fits.
   *
   * @return false if the message was dropped
   */
  boolean offer(long group, Message message) {
    MessageKind kind = MessageKind.of(message);
    int size = RaftCodec.sizeOf(message);
    if (size > maxMessageBytes) {
      stats.messagesDropped.add(TransportStats.Drop.TOO_LARGE, 1);
      return false;
    }
    LaneQueue laneQueue = lanes.get(Lane.of(kind).number);
    lock.lock();
    try {
      // An empty queue accepts even a message that exceeds its limit, which could otherwise never
      // be sent.
      if (laneQueue.bytes > 0 && laneQueue.bytes + size > laneQueue.limitBytes) {
        stats.messagesDropped.add(TransportStats.Drop.QUEUE_FULL, 1);
        return false;
      }
      laneQueue.bytes += size;
      laneQueue.queue.add(new Queued(group, message, kind, size));
      updateCongestion();
      return true;
    } finally {
      lock.unlock();
    }
  }

  /** Writes until the queues are empty or the channel is no longer writable. */
  void writeTo(Channel channel, int maxFrameBytes) {
    boolean wrote = false;
    boolean more = true;
    while (more && channel.isWritable()) {
      more = false;
      for (LaneQueue laneQueue : lanes) {
        more |= writeFrame(laneQueue, channel, maxFrameBytes);
      }
      wrote |= more;
    }
    if (wrote) {
      channel.flush();
    }
  }

  private boolean writeFrame(LaneQueue laneQueue, Channel channel, int maxFrameBytes) {
    if (laneQueue.fragmentedMessage == null) {
      fillBatch(laneQueue, maxFrameBytes - 1);
      if (batch.isEmpty()) {
        return false;
      }
      if (MessageFrames.envelopeBytes(batch.getFirst()) < maxFrameBytes) {
        writeBatch(channel);
        return true;
      }
      laneQueue.fragmentedMessage = new MessageFrames.Large(batch.removeFirst(), laneQueue.lane);
    }
    stats.frameSent(laneQueue.fragmentedMessage.write(channel, maxFrameBytes));
    if (laneQueue.fragmentedMessage.isDone()) {
      stats.messagesSent.add(laneQueue.fragmentedMessage.queued.kind(), 1);
      laneQueue.fragmentedMessage.release();
      laneQueue.fragmentedMessage = null;
    }
    return true;
  }

  /**
   * Moves messages of one lane to {@code batch}, as many as fit into {@code maxBytes} encoded. If
   * not even the first one does, it is taken alone, to travel in fragments.
   */
  private void fillBatch(LaneQueue laneQueue, int maxBytes) {
    lock.lock();
    try {
      int bytes = 0;
      for (Queued next = laneQueue.queue.peek(); next != null; next = laneQueue.queue.peek()) {
        bytes += MessageFrames.envelopeBytes(next);
        if (bytes > maxBytes && !batch.isEmpty()) {
          return;
        }
        batch.add(laneQueue.remove());
      }
    } finally {
      updateCongestion();
      lock.unlock();
    }
  }

  private void writeBatch(Channel channel) {
    ByteBuf frame = MessageFrames.batch(channel.alloc(), batch);
    stats.frameSent(frame.readableBytes());
    for (Queued queued : batch) {
      stats.messagesSent.add(queued.kind(), 1);
    }
    batch.clear();
    var ignored = channel.write(frame, channel.voidPromise());
  }

  /**
   * Discards all queued and partly sent messages after a disconnect. Raft retransmits as needed.
   *
   * @return the groups whose snapshot messages were discarded
   */
  List<Long> clear() {
    List<Long> snapshotGroups = new ArrayList<>();
    lock.lock();
    try {
      for (LaneQueue laneQueue : lanes) {
        if (laneQueue.fragmentedMessage != null) {
          laneQueue.queue.addFirst(laneQueue.fragmentedMessage.queued);
          laneQueue.fragmentedMessage.release();
          laneQueue.fragmentedMessage = null;
        }
        if (laneQueue.lane == Lane.SNAPSHOT) {
          laneQueue.queue.forEach(queued -> snapshotGroups.add(queued.group()));
        }
        stats.messagesDropped.add(TransportStats.Drop.CONNECTION_LOST, laneQueue.queue.size());
        laneQueue.queue.clear();
        laneQueue.bytes = 0;
      }
      updateCongestion();
      return snapshotGroups;
    } finally {
      lock.unlock();
    }
  }

  /**
   * Updates the congestion state. Appends queue up while the connection is above its high-water
   * mark. The Raft core pauses appends at a quarter of the lane's limit, leaving capacity for what
   * it sends before it is notified. It resumes at an eighth, before the lane runs empty.
   */
  private void updateCongestion() {
    boolean isCongested = bulk.bytes > bulk.limitBytes / (congested ? 8 : 4);
    if (isCongested != congested) {
      congested = isCongested;
      congestion.accept(isCongested);
    }
  }

  long queuedBytes() {
    lock.lock();
    try {
      return lanes.stream().mapToLong(laneQueue -> laneQueue.bytes).sum();
    } finally {
      lock.unlock();
    }
  }
}
