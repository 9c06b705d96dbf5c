package io.raftoral.raft.driver;

import io.raftoral.raft.RawNode;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig.SnapshotTransfer;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * The snapshots that one group sends to its followers: a view of the state, opened when the core
 * first asks, and closed when no follower needs it or has asked for it for a while.
 *
 * <p>Parts are read off the loop, at most one for each follower at a time, and no faster than
 * {@link SnapshotTransfer#bytesPerTick()}. Confined to the loop, except for what it gives to {@link
 * DriverContext#runBackground}.
 */
final class SnapshotSender {
  private static final byte[] NO_DATA = {};
  private static final long NONE = LogHolds.NONE;

  private final GroupLoop group;
  private final DriverContext driver;
  private final RawNode core;
  private final SnapshotTransfer transfer;
  private final Compaction compaction;
  private final LogHolds holds;

  /** Followers that are being sent a snapshot; the one that was served last stands last. */
  private final Map<Long, Sent> sent = new LinkedHashMap<>();

  private @Nullable SnapshotView view;
  private boolean opening;

  /** The core asked for a snapshot when there was none. */
  private boolean wanted;

  /** When the view is closed unless a follower asks for a part by then. */
  private long viewDeadline;

  /** What may still be sent in this tick, in bytes. */
  private long budget;

  /**
   * Holds the log for a snapshot that the core has asked for but not announced yet. Opening a view
   * may take long.
   */
  private long reservedFrom = NONE;

  /**
   * The latest {@link LogStore#maxHeldBytes()}; unlimited until it has been measured for the
   * current transfers.
   */
  private long maxHeldBytes = Long.MAX_VALUE;

  private long nextMeasurementTick;

  SnapshotSender(GroupLoop group, DriverContext driver, RawNode core, Compaction compaction) {
    this.compaction = compaction;
    this.holds = new LogHolds(driver, compaction);
    this.group = group;
    this.driver = driver;
    this.core = core;
    this.transfer = driver.config.transfer();
  }

  /** A follower's share in the transfer. */
  private static final class Sent {
    final long index;
    long deadline;
    byte @Nullable [] wanted;
    boolean reading;

    Sent(long index, long deadline) {
      this.index = index;
      this.deadline = deadline;
    }
  }

  /**
   * The snapshot that followers get; null if there is none, which is an order: {@link #openView}
   * has one made.
   */
  @Nullable Snapshot viewOrOrder() {
    viewDeadline = deadline();
    SnapshotView current = view;
    if (current != null && current.metadata().index() >= compaction.compacted()) {
      reservedFrom = current.metadata().index();
      return new Snapshot(current.metadata(), NO_DATA);
    }
    reservedFrom = Math.min(reservedFrom, compaction.appliedIndex());
    closeView();
    wanted = true;
    return null;
  }

  /** Has the state machine open a view, if the core wanted a snapshot and there is none. */
  void openView(StateMachine machine, ApplyQueue applying) {
    boolean due = wanted && !opening && view == null;
    wanted = false;
    if (due) {
      opening = true;
      applying.task(
          "opening a view of the state for a snapshot",
          () -> machine.openView(opened -> driver.inbox.call(group, () -> opened(opened))));
    }
  }

  private void opened(SnapshotView opened) {
    opening = false;
    closeView();
    view = opened;
    viewDeadline = deadline();
  }

  private long deadline() {
    return driver.clock.now() + transfer.timeoutTicks();
  }

  /** From which index on followers need the log. */
  long heldFrom() {
    return Math.min(reservedFrom, holds.heldFrom());
  }

  /** A follower has responded to an append or a heartbeat. */
  void responded(long node) {
    holds.responded(node);
  }

  TransferStatus status() {
    return holds.status();
  }

  /** Returns whether {@link #tick} has nothing to do. */
  boolean isIdle() {
    return view == null && reservedFrom == NONE && sent.isEmpty() && holds.isIdle();
  }

  /** The core told {@code node} of a snapshot. */
  void sent(long node, long index) {
    viewDeadline = deadline();
    sent.put(node, new Sent(index, viewDeadline));
    holds.snapshotSent(node, index);
    reservedFrom = NONE;
  }

  /** A follower asks for a part. What it asked for before is void. */
  void requested(Message.SnapshotRequest request) {
    Sent one = sent.get(request.from());
    SnapshotView current = view;
    if (one == null
        || current == null
        || current.metadata().index() != request.index()
        || current.metadata().term() != request.indexTerm()) {
      // Not under way, or not any more: the core sends another one when it finds that the follower
      // needs it.
      driver.droppedMessages.increment();
      return;
    }
    holds.responded(request.from());
    one.wanted = request.cursor();
    one.deadline = deadline();
    viewDeadline = one.deadline;
    serve();
  }

  private void serve() {
    SnapshotView current = view;
    if (current == null) {
      return;
    }
    List<Long> served = new ArrayList<>();
    for (Map.Entry<Long, Sent> each : sent.entrySet()) {
      if (budget <= 0) {
        break;
      }
      Sent one = each.getValue();
      byte[] cursor = one.wanted;
      if (cursor != null && !one.reading && one.index == current.metadata().index()) {
        one.wanted = null;
        one.reading = true;
        budget -= transfer.partBytes();
        served.add(each.getKey());
        long node = each.getKey();
        driver.runBackground(
            group.id(),
            () -> {
              Message.SnapshotPart part = read(current, node, cursor);
              driver.inbox.call(group, () -> wasRead(current, node, part));
            });
      }
    }
    for (Long node : served) {
      Sent one = sent.remove(node);
      if (one != null) {
        sent.put(node, one);
      }
    }
  }

  /** In the background. Requests for positions that no part has named get no answer. */
  private Message.@Nullable SnapshotPart read(SnapshotView from, long node, byte[] cursor) {
    SnapshotView.Part part;
    try {
      part = from.read(cursor, transfer.partBytes());
    } catch (IllegalArgumentException badCursor) {
      return null;
    }
    SnapshotMetadata metadata = from.metadata();
    int crc = crc(cursor, part.next(), part.data());
    return new Message.SnapshotPart(
        driver.node,
        node,
        metadata.index(),
        metadata.term(),
        cursor,
        part.next(),
        part.data(),
        crc);
  }

  static int crc(byte[] cursor, byte[] next, byte[] data) {
    CRC32C crc = new CRC32C();
    crc.update(cursor);
    crc.update(next);
    crc.update(data);
    return (int) crc.getValue();
  }

  /** A part was read; null if there is none where it was asked for. */
  @SuppressWarnings("ReferenceEquality") // Of this very view, not of one that is like it.
  private void wasRead(SnapshotView from, long node, Message.@Nullable SnapshotPart part) {
    Sent one = sent.get(node);
    if (one == null || from != view) {
      return;
    }
    one.reading = false;
    if (part == null) {
      driver.droppedMessages.increment();
    } else {
      // Values larger than a part are paid for by those who come after.
      budget -= Math.max(0, part.data().length - transfer.partBytes());
      driver.send(group.id(), List.of(part));
    }
    serve();
  }

  /**
   * The snapshot to {@code node} is lost; the core tells it again. What was received is not lost
   * with it.
   */
  void lost(long node) {
    if (!sent.isEmpty() && sent.remove(node) != null) {
      core.reportSnapshot(node, false);
    }
  }

  /** Time passes: a follower that is silent for too long is told again. */
  void tick() {
    long tick = driver.clock.now();
    budget = Math.min(budget, 0) + transfer.bytesPerTick();
    Status raft = core.status();
    holds.update(raft);
    limitHeldLog();
    for (Status.Peer peer : raft.peers()) {
      if (peer.replication() != Status.Replication.SNAPSHOT) {
        sent.remove(peer.node());
      }
    }
    for (Iterator<Map.Entry<Long, Sent>> each = sent.entrySet().iterator(); each.hasNext(); ) {
      Map.Entry<Long, Sent> one = each.next();
      if (one.getValue().deadline <= tick || !holds.contains(one.getKey())) {
        each.remove();
        core.reportSnapshot(one.getKey(), false);
      }
    }
    if (viewDeadline <= tick) {
      reservedFrom = NONE;
      if (view != null && !holds.needsSnapshot(view.metadata().index())) {
        closeView();
      }
    }
    serve();
  }

  /** Abandons the oldest hold if the disk has no space for it. */
  private void limitHeldLog() {
    long from = heldFrom();
    if (from == NONE) {
      maxHeldBytes = Long.MAX_VALUE;
      return;
    }
    if (nextMeasurementTick <= driver.clock.now()) {
      nextMeasurementTick = Long.MAX_VALUE;
      driver.runBackground(
          group.id(),
          () -> {
            long bytes = driver.maxHeldBytes();
            driver.inbox.call(
                group,
                () -> {
                  maxHeldBytes = bytes;
                  nextMeasurementTick = driver.clock.now() + transfer.retryTicks();
                });
          });
    }
    if (compaction.holdsTooMuch(from, maxHeldBytes)) {
      holds.abandonForDiskSpace(from);
      if (reservedFrom == from) {
        reservedFrom = NONE;
      }
      if (view != null && view.metadata().index() <= from) {
        closeView();
      }
    }
  }

  /** This node does not lead any more; what it sent is no concern of its core. */
  void leadershipLost() {
    sent.clear();
    // The next tick releases the log.
    viewDeadline = 0;
    closeView();
  }

  /** Lets go of the state. */
  private void closeView() {
    SnapshotView current = view;
    view = null;
    if (current != null) {
      driver.runBackground(group.id(), current::close);
    }
  }
}
