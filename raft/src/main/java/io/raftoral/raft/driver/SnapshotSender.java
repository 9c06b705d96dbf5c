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
 * Sends one group's snapshots to its followers. A view of the state is opened when the core first
 * requests a snapshot, and closed once no follower needs it or has recently requested a chunk.
 *
 * <p>Chunks are read outside the loop, one at a time per follower, and no faster than {@link
 * SnapshotTransfer#bytesPerTick()}. Confined to the event loop of {@link RaftDriver}, except for
 * the tasks passed to {@link DriverContext#runBackground}.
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

  /** The followers that are receiving a snapshot, least recently served first. */
  private final Map<Long, FollowerTransfer> followerTransfers = new LinkedHashMap<>();

  private @Nullable SnapshotView view;
  private boolean opening;

  /** The core asked for a snapshot when there was none. */
  private boolean viewRequested;

  /** The tick at which an unneeded view is closed. Each chunk request extends it. */
  private long viewDeadline;

  /** The number of bytes that may still be sent in this tick. */
  private long budget;

  /**
   * The index after which the log is retained for a snapshot that the core has asked for but not
   * announced yet. Opening a view may take long.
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

  /** The state of the transfer to one follower. */
  private static final class FollowerTransfer {
    final long index;
    long deadline;
    byte @Nullable [] requestedCursor;
    boolean reading;

    FollowerTransfer(long index, long deadline) {
      this.index = index;
      this.deadline = deadline;
    }
  }

  /**
   * Returns the snapshot for followers. If there is none, returns null and makes {@link #openView}
   * create one.
   */
  @Nullable Snapshot getOrRequestSnapshot() {
    viewDeadline = deadline();
    SnapshotView current = view;
    if (current != null && current.metadata().index() >= compaction.compacted()) {
      reservedFrom = current.metadata().index();
      return new Snapshot(current.metadata(), NO_DATA);
    }
    reservedFrom = Math.min(reservedFrom, compaction.appliedIndex());
    closeView();
    viewRequested = true;
    return null;
  }

  /** Has the state machine open a view, if the core wanted a snapshot and there is none. */
  void openView(StateMachine machine, ApplyQueue applyQueue) {
    boolean due = viewRequested && !opening && view == null;
    viewRequested = false;
    if (due) {
      opening = true;
      applyQueue.task(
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

  /** Returns the index after which followers need the log. */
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
    return view == null && reservedFrom == NONE && followerTransfers.isEmpty() && holds.isIdle();
  }

  /** Records that the core has announced a snapshot to {@code node}. */
  void sent(long node, long index) {
    viewDeadline = deadline();
    followerTransfers.put(node, new FollowerTransfer(index, viewDeadline));
    holds.snapshotSent(node, index);
    reservedFrom = NONE;
  }

  /** Handles a follower's chunk request, which supersedes its previous one. */
  void requested(Message.SnapshotRequest request) {
    FollowerTransfer follower = followerTransfers.get(request.from());
    SnapshotView current = view;
    if (follower == null
        || current == null
        || current.metadata().index() != request.index()
        || current.metadata().term() != request.indexTerm()) {
      // No such transfer is active. The core announces another snapshot if the follower needs one.
      driver.droppedMessages.increment();
      return;
    }
    holds.responded(request.from());
    follower.requestedCursor = request.cursor();
    follower.deadline = deadline();
    viewDeadline = follower.deadline;
    serve();
  }

  private void serve() {
    SnapshotView current = view;
    if (current == null) {
      return;
    }
    List<Long> served = new ArrayList<>();
    for (Map.Entry<Long, FollowerTransfer> each : followerTransfers.entrySet()) {
      if (budget <= 0) {
        break;
      }
      FollowerTransfer follower = each.getValue();
      byte[] cursor = follower.requestedCursor;
      if (cursor != null && !follower.reading && follower.index == current.metadata().index()) {
        follower.requestedCursor = null;
        follower.reading = true;
        budget -= transfer.partBytes();
        served.add(each.getKey());
        long node = each.getKey();
        driver.runBackground(
            group.id(),
            () -> {
              Message.SnapshotPart part = read(current, node, cursor);
              driver.inbox.call(group, () -> sendChunk(current, node, part));
            });
      }
    }
    for (Long node : served) {
      FollowerTransfer follower = followerTransfers.remove(node);
      if (follower != null) {
        followerTransfers.put(node, follower);
      }
    }
  }

  /**
   * Reads a chunk in the background. Returns null for an invalid cursor, which gets no response.
   */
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

  /** Sends a chunk that has been read. {@code part} is null if the cursor was invalid. */
  @SuppressWarnings("ReferenceEquality") // Views are compared by identity.
  private void sendChunk(SnapshotView from, long node, Message.@Nullable SnapshotPart part) {
    FollowerTransfer follower = followerTransfers.get(node);
    if (follower == null || from != view) {
      return;
    }
    follower.reading = false;
    if (part == null) {
      driver.droppedMessages.increment();
    } else {
      // Charge the excess of an oversized chunk to the budget, which delays later chunks.
      budget -= Math.max(0, part.data().length - transfer.partBytes());
      driver.send(group.id(), List.of(part));
    }
    serve();
  }

  /**
   * Reports a failed transfer, so that the core announces the snapshot again. The follower keeps
   * the chunks that it has received.
   */
  void lost(long node) {
    if (!followerTransfers.isEmpty() && followerTransfers.remove(node) != null) {
      core.reportSnapshot(node, false);
    }
  }

  /**
   * Refills the budget and checks timeouts. The core repeats its announcement to an unresponsive
   * follower.
   */
  void tick() {
    long tick = driver.clock.now();
    budget = Math.min(budget, 0) + transfer.bytesPerTick();
    Status raft = core.status();
    holds.update(raft);
    limitHeldLog();
    for (Status.Peer peer : raft.peers()) {
      if (peer.replication() != Status.Replication.SNAPSHOT) {
        followerTransfers.remove(peer.node());
      }
    }
    for (Iterator<Map.Entry<Long, FollowerTransfer>> each = followerTransfers.entrySet().iterator();
        each.hasNext(); ) {
      Map.Entry<Long, FollowerTransfer> follower = each.next();
      if (follower.getValue().deadline <= tick || !holds.contains(follower.getKey())) {
        each.remove();
        core.reportSnapshot(follower.getKey(), false);
      }
    }
    if (viewDeadline <= tick) {
      reservedFrom = NONE;
      if (view != null
          && !holds.needsSnapshot(view.metadata().index())
          && !mayBeResumed(view.metadata().index(), raft)) {
        closeView();
      }
    }
    serve();
  }

  /**
   * Returns whether a follower could take the next view for the one at {@code index}, and join
   * their chunks. Followers identify a snapshot by its index and the leader's term, but two views
   * of one state may differ in their bytes. The view therefore stays open until the state has
   * advanced.
   */
  private boolean mayBeResumed(long index, Status raft) {
    return compaction.appliedIndex() <= index
        && raft.peers().stream().anyMatch(peer -> peer.match() < index);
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

  /** Drops all transfers without reporting them, because the core no longer tracks followers. */
  void leadershipLost() {
    followerTransfers.clear();
    viewRequested = false;
    // The next tick releases the log.
    viewDeadline = 0;
    closeView();
  }

  /** Closes the current view, if any, in the background. */
  private void closeView() {
    SnapshotView current = view;
    view = null;
    if (current != null) {
      driver.runBackground(group.id(), current::close);
    }
  }
}
