package io.raftoral.raft.driver;

import io.raftoral.raft.RawNode;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.DriverConfig.SnapshotTransfer;
import io.raftoral.raft.driver.StateMachine.SnapshotStaging;
import io.raftoral.raft.driver.StateMachine.SnapshotView;
import io.raftoral.raft.log.LogStorage;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Receives one snapshot for a group. The leader's announcement is withheld from the core until all
 * chunks are in the state machine's staging area, so the core sees the snapshot arrive in one
 * message.
 *
 * <p>The transfer is {@code FETCHING} until the last chunk is stored, and is then {@code OFFERED}
 * to the core. It becomes {@code INSTALLING} if the core accepts it, and otherwise stays {@code
 * COMPLETE} until the next announcement.
 *
 * <p>If the leader announces the same snapshot after a reconnection, the transfer resumes. A
 * different snapshot, leader or term restarts it. Announcements are dropped while the core holds a
 * snapshot or the state machine installs one; the leader repeats them.
 *
 * <p>An overdue chunk may be lost or merely slow, and each needless retry puts another copy on the
 * link. Retries therefore back off. A duplicate chunk shows that the link is slow, so later chunks
 * get more time too.
 *
 * <p>Confined to the event loop of {@link RaftDriver}, except for the tasks passed to {@link
 * DriverContext#runBackground}.
 */
final class SnapshotReceiver {
  private final GroupLoop group;
  private final DriverContext driver;
  private final StateMachine machine;
  private final RawNode core;
  private final SnapshotTransfer transfer;
  private final SnapshotMetadata metadata;
  private final long from;

  private Message.InstallSnapshot announcement;
  private Stage stage = Stage.FETCHING;
  private byte[] cursor = SnapshotView.START;
  private boolean lastArrived;

  /** Whether a chunk request is outstanding. */
  private boolean requestPending;

  /** The number of chunks received but not yet stored. */
  private int unstoredChunks;

  /** When the current chunk was first requested. */
  private long requestTick;

  /** The time that a chunk may take before the first retry. */
  private long retryIntervalTicks;

  private long retryTick;
  private long deadline;

  /**
   * The staging area for the chunks. Only background tasks use it until it is handed to the state
   * machine.
   */
  private @Nullable SnapshotStaging staging;

  private enum Stage {
    FETCHING,
    COMPLETE,
    OFFERED,
    INSTALLING,
    DISCARDED
  }

  /** Creates a receiver, which is idle until {@link #announced} is called. */
  SnapshotReceiver(
      GroupLoop group,
      DriverContext driver,
      StateMachine machine,
      RawNode core,
      Message.InstallSnapshot announcement) {
    this.group = group;
    this.driver = driver;
    this.machine = machine;
    this.core = core;
    this.transfer = driver.config.transfer();
    this.metadata = announcement.snapshot().metadata();
    this.from = announcement.from();
    this.announcement = announcement;
    this.retryIntervalTicks = transfer.retryTicks();
  }

  /**
   * Returns whether the core might accept this snapshot. If not, it can respond without the data.
   */
  static boolean isWorthFetching(Message.InstallSnapshot install, Status status, LogStorage log) {
    SnapshotMetadata metadata = install.snapshot().metadata();
    // The core may have overwritten stored entries, in a write that has not completed.
    boolean mayBeOverwritten =
        status.lastIndex() < log.lastIndex() || status.lastTerm() != log.term(log.lastIndex());
    return install.from() != install.to()
        && install.term() >= status.term()
        && metadata.index() > status.commit()
        && (mayBeOverwritten
            || metadata.index() > log.lastIndex()
            || metadata.index() < log.firstIndex()
            || log.term(metadata.index()) != metadata.term());
  }

  /** Whether the core holds the snapshot, or the state machine installs it. */
  boolean isOfferedOrInstalling() {
    return stage == Stage.OFFERED || stage == Stage.INSTALLING;
  }

  /** Returns whether {@code message} announces this snapshot. */
  boolean isAnnouncedBy(Message.InstallSnapshot message) {
    // A restarted leader may have written the same state again, with different bytes.
    return from == message.from()
        && message.term() == announcement.term()
        && metadata.equals(message.snapshot().metadata());
  }

  /** Handles the first or a repeated announcement of this snapshot. */
  void announced(Message.InstallSnapshot message) {
    announcement = message;
    extendDeadline();
    if (stage == Stage.COMPLETE) {
      offer();
    } else {
      // The previous request may have been lost with the connection.
      requestPending = false;
      ask();
    }
  }

  private void extendDeadline() {
    deadline = driver.clock.now() + transfer.timeoutTicks();
  }

  private void ask() {
    if (requestPending || lastArrived || unstoredChunks >= SnapshotTransfer.WINDOW_PARTS) {
      return;
    }
    requestPending = true;
    requestTick = driver.clock.now();
    sendRequest(retryIntervalTicks);
  }

  /** Doubles an interval, but leaves time for a retry before the transfer times out. */
  private long doubled(long ticks) {
    return Math.max(transfer.retryTicks(), Math.min(2 * ticks, transfer.timeoutTicks() / 2));
  }

  private void sendRequest(long retryAfterTicks) {
    retryTick = driver.clock.now() + retryAfterTicks;
    driver.send(
        group.id(),
        List.of(
            new Message.SnapshotRequest(
                driver.node, from, metadata.index(), metadata.term(), cursor)));
  }

  /** Handles a chunk. Unrequested, duplicate and corrupt chunks are dropped. */
  void arrived(Message.SnapshotPart part) {
    if (stage != Stage.FETCHING
        || part.from() != from
        || part.index() != metadata.index()
        || part.indexTerm() != metadata.term()
        || part.crc() != SnapshotSender.crc(part.cursor(), part.next(), part.data())) {
      driver.droppedMessages.increment();
      return;
    }
    if (!requestPending || !Arrays.equals(part.cursor(), cursor)) {
      driver.droppedMessages.increment();
      // The requested chunk is queued behind this duplicate.
      retryIntervalTicks = doubled(retryIntervalTicks);
      retryTick = Math.max(retryTick, driver.clock.now() + retryIntervalTicks);
      extendDeadline();
      return;
    }
    retryIntervalTicks = Math.min(retryIntervalTicks, doubled(driver.clock.now() - requestTick));
    requestPending = false;
    cursor = part.next();
    lastArrived = part.next().length == 0;
    unstoredChunks++;
    extendDeadline();
    byte[] data = part.data();
    driver.runBackground(
        group.id(),
        () -> {
          if (staging == null) {
            staging = machine.stage(metadata);
          }
          staging.add(data);
          driver.inbox.call(group, this::stored);
        });
    ask();
  }

  /** Continues the transfer after a chunk has been stored. */
  private void stored() {
    unstoredChunks--;
    if (stage != Stage.FETCHING) {
      return;
    }
    extendDeadline();
    if (lastArrived && unstoredChunks == 0) {
      offer();
    } else {
      ask();
    }
  }

  private void offer() {
    stage = Stage.OFFERED;
    core.step(announcement);
  }

  /** Whether this is the snapshot that the core was offered. */
  boolean isOffered(SnapshotMetadata snapshot) {
    return stage == Stage.OFFERED && metadata.equals(snapshot);
  }

  /**
   * Installs the snapshot that the core has accepted. Runs {@code installed} on the loop once the
   * state is durable.
   */
  void install(Persistence persistence, ApplyQueue applyQueue, Runnable installed) {
    stage = Stage.INSTALLING;
    SnapshotStaging complete = Objects.requireNonNull(staging);
    Runnable restore =
        () -> {
          machine.restore(complete);
          driver.inbox.call(group, installed);
        };
    String name = "the installation of the snapshot at index " + metadata.index();
    persistence.beforeInstall(announcement.founding(), () -> applyQueue.task(name, restore));
  }

  /**
   * Called after the core's Readys are processed. A snapshot that it declined can be offered again.
   */
  void afterReadysProcessed() {
    if (stage == Stage.OFFERED) {
      stage = Stage.COMPLETE;
    }
  }

  /**
   * Retries an overdue chunk request. Returns false if the transfer timed out and was abandoned.
   */
  boolean tick() {
    if (isOfferedOrInstalling()) {
      return true;
    }
    if (deadline <= driver.clock.now()) {
      discard();
      return false;
    }
    if (requestPending && retryTick <= driver.clock.now()) {
      sendRequest(doubled(driver.clock.now() - requestTick));
    }
    return true;
  }

  /** Discards the received chunks. */
  void discard() {
    stage = Stage.DISCARDED;
    driver.runBackground(
        group.id(),
        () -> {
          if (staging != null) {
            staging.close();
          }
        });
  }
}
