package io.raftoral.simulation.disk;

import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.HardState;
import io.raftoral.simulation.plan.Fault.DiskPoint;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.GroupCommitLog;
import io.raftoral.storage.table.ForwardingTable;
import io.raftoral.storage.table.RawBatch;
import io.raftoral.storage.table.Table;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A node's log disk, which outlives the process. Each process opens a {@link Session}: the
 * production log store on a {@link LogMedium}.
 *
 * <p>A batch passes three stages, each a separate event. It is <em>written</em> to the page cache,
 * where it survives a process crash; <em>synced</em>; and <em>acknowledged</em>. The log store
 * groups pending writes into one sync. A power cut keeps a random subset of the unsynced sectors,
 * and the write-ahead log must determine which batches are complete. The RocksDB layout loses a
 * random suffix of its unsynced batches. After a failed sync, the cache differs from the disk until
 * the next power cut.
 *
 * <p>The durable state is decoded from the batches' bytes and compared with the acknowledgements.
 * That immediately exposes a store that acknowledges too early or reads back wrong data.
 */
public final class SimDisk {
  private final World world;
  private final int node;
  private final LogLayout type;
  private final SimRandom random;
  private final DiskObserver observer;
  private final long writeNanos;
  private final long syncNanos;
  private final int maxBatchBytes;
  private final long tailCacheBytes;
  private final long segmentBytes;
  private LogMedium medium;
  private final TreeMap<Long, LogImage> durableLogs = new TreeMap<>();
  private final TreeMap<Long, LogImage> previousDiskLogs = new TreeMap<>();
  private @Nullable Session session;
  private long slowSyncNanos;
  private long stalledUntilNanos;
  private boolean damaged;
  private @Nullable DiskPoint crashPoint;
  private int crashCountdown;
  private Runnable crash = () -> {};
  private long operations;

  /**
   * An empty disk.
   *
   * @param type how the node keeps its log
   */
  public SimDisk(
      World world,
      int node,
      LogLayout type,
      long writeMicros,
      long syncMicros,
      DiskObserver observer) {
    this.world = world;
    this.node = node;
    this.type = type;
    this.random = world.random("disk." + node);
    this.observer = observer;
    this.writeNanos = writeMicros * 1_000;
    this.syncNanos = syncMicros * 1_000;
    // Limits are sometimes small, so that batches are split and old entries are read from the
    // table.
    SimRandom bounds = world.random("disk.bounds." + node);
    this.maxBatchBytes = bounds.pick(512, 16 << 10, 8 << 20);
    this.tailCacheBytes = bounds.pick(256L, 8L << 10, 1L << 20);
    this.segmentBytes = bounds.pick(8L << 10, 16L << 10, 64L << 10);
    this.medium = newMedium();
  }

  private LogMedium newMedium() {
    String name = "log store of node " + node;
    return switch (type) {
      case SEGMENTS -> new SegmentedMedium(name, segmentBytes, random);
      case ROCKSDB -> new RocksDbMedium(name, random);
    };
  }

  /** Sets the action that kills the process at a crash point. */
  public void onCrash(Runnable action) {
    crash = action;
  }

  /** Returns a group's durable log. */
  public LogImage media(long group) {
    return durableLogs.computeIfAbsent(group, key -> new LogImage());
  }

  /** Returns the open session, or null if the node is down. */
  public @Nullable Session session() {
    return session;
  }

  /** How many disk operations there were. */
  public long operations() {
    return operations;
  }

  /** Adds a delay to every later sync. */
  public void slowDown(long extraSyncNanos) {
    slowSyncNanos = extraSyncNanos;
  }

  /** Delays every later sync until this time. */
  public void stallUntil(long nanos) {
    stalledUntilNanos = Math.max(stalledUntilNanos, nanos);
  }

  /** Makes the next sync or the next write fail. Does nothing if the node is down. */
  public void failNext(boolean sync) {
    if (session != null) {
      medium.failNext(sync);
    }
  }

  /** Flips a bit of live data on a closed disk. {@link #open()} must detect it. */
  public void damage() {
    if (session != null) {
      throw new IllegalStateException("the disk of node " + node + " is in use");
    }
    damaged = damaged || medium.flipBit(durableLogs);
  }

  /**
   * Erases a closed disk. The checks keep its durable log, because valid acknowledgements may still
   * be in flight.
   */
  public void wipe() {
    if (session != null) {
      throw new IllegalStateException("the disk of node " + node + " is in use");
    }
    medium = newMedium();
  }

  /** Replaces the disk with an empty one. The old log remains available as {@link #formerMedia}. */
  public void replace() {
    wipe();
    previousDiskLogs.putAll(durableLogs);
    durableLogs.clear();
  }

  /**
   * Copies the durable contents of a RocksDB log, as a volume snapshot does. The returned action
   * puts the copy back on the closed disk, once.
   */
  public Runnable copy() {
    LogMedium copy = ((RocksDbMedium) medium).copy();
    Map<Long, LogImage> logs = new TreeMap<>();
    durableLogs.forEach((group, log) -> logs.put(group, new LogImage(log)));
    return () -> {
      replace();
      medium = copy;
      durableLogs.putAll(logs);
    };
  }

  /** Returns a group's durable log on the previous disk. */
  public LogImage formerMedia(long group) {
    return previousDiskLogs.computeIfAbsent(group, key -> new LogImage());
  }

  /** Whether a record is corrupt. */
  public boolean damaged() {
    return damaged;
  }

  /** Schedules a crash at this point of the {@code countdown}-th next operation. */
  public void crashAt(DiskPoint point, int countdown) {
    crashPoint = point;
    crashCountdown = countdown;
  }

  /** Ends all pending and active faults, except corruption. */
  public void heal() {
    slowSyncNanos = 0;
    stalledUntilNanos = 0;
    crashPoint = null;
    medium.repair();
  }

  /**
   * Opens the disk for a new process.
   *
   * @throws io.raftoral.storage.StorageException if a record is damaged
   */
  public Session open() {
    if (session != null) {
      throw new IllegalStateException("disk of node " + node + " is open already");
    }
    Session opened = new Session();
    session = opened;
    return opened;
  }

  /** Releases the disk after the process has failed to start. */
  public void abandon() {
    session = null;
  }

  /**
   * Simulates a crash of the process.
   *
   * @param power whether the machine also loses power
   * @return the number of written batches that were lost
   */
  public int crash(boolean power) {
    Session crashedSession = session;
    session = null;
    if (crashedSession == null) {
      return 0;
    }
    crashedSession.closed = true;
    crashedSession.mover.shutdown();
    int written = crashedSession.backend.unsynced();
    int survivingBatches = 0;
    try {
      survivingBatches = medium.crash(power);
    } catch (IOException | StorageException e) {
      observer.wronglyStored(node, "a log that can be read after a crash", e.toString());
    }
    if (survivingBatches > written) {
      observer.wronglyStored(
          node,
          "at most " + written + " batches that were not synced",
          survivingBatches + " after a crash");
    }
    crashedSession.backend.settle(Math.min(survivingBatches, written));
    return Math.max(written - survivingBatches, 0);
  }

  private void onBatchDurable(SimBackend.Batch batch) {
    medium.settled(batch);
    TreeMap<Long, List<StoredChange>> byGroup = new TreeMap<>();
    for (StoredChange change : batch.changes()) {
      byGroup.computeIfAbsent(change.group(), key -> new ArrayList<>()).add(change);
    }
    byGroup.forEach((group, changes) -> {
      LogImage image = media(group);
      String inconsistency = image.apply(changes, index -> observer.committedHash(group, index));
      if (inconsistency != null) {
        observer.wronglyStored(node, "a stored log without gaps in group " + group, inconsistency);
      }
      observer.durable(node, group, image);
    });
  }

  /** Whether the process has to die at this point of this operation. */
  private boolean crashesAt(DiskPoint point) {
    if (crashPoint != point || --crashCountdown > 0) {
      return false;
    }
    crashPoint = null;
    crash.run();
    return true;
  }

  /** The log that a group must have on disk once a write is acknowledged. */
  private record ExpectedLog(long lastIndex, long hash, HardState hardState) {
    static ExpectedLog of(LogImage image) {
      return new ExpectedLog(image.lastIndex(), image.hashAt(image.lastIndex()), image.hardState());
    }
  }

  /** The disk as one process sees it: the production log store, whose worker is the event queue. */
  public final class Session implements LogStore {
    private final SimMover mover = new SimMover(this::moveLater);
    private final SimBackend backend;
    private final TreeMap<Long, LogImage> issued = new TreeMap<>();
    private final TreeMap<Long, VerifiedLog> logs = new TreeMap<>();
    private final Deque<Runnable> callbacks = new ArrayDeque<>();
    private final TreeMap<Long, ExpectedLog> acknowledgedLogs = new TreeMap<>();
    private final GroupCommitLog log;
    private int outstanding;
    private boolean durabilityPromised;
    private boolean busy;
    private boolean closed;

    private Session() {
      backend =
          new SimBackend(
              medium.open(CrashingTable::new, mover),
              medium.durable(),
              SimDisk.this::onBatchDurable);
      log =
          new GroupCommitLog(
              backend,
              "of node " + node,
              !medium.created(),
              maxBatchBytes,
              tailCacheBytes,
              this::wake);
      medium.markCreated();
      mover.opened();
    }

    private void moveLater(Runnable task) {
      world.after(random.exponential(10.0 * syncNanos), node, EventKind.DISK_WRITE, task);
    }

    @Override
    public GroupLog open(long group) {
      GroupLog opened = log.open(group);
      LogImage stored = media(group);
      boolean same =
          opened.lastIndex() == stored.lastIndex()
              && opened.firstIndex() == stored.startIndex() + 1
              && opened.hardState().equals(stored.hardState())
              && opened.term(stored.startIndex()) == stored.termAt(stored.startIndex())
              && opened.term(stored.lastIndex()) == stored.lastTerm();
      if (!same) {
        observer.wronglyStored(
            node,
            "the log "
                + (stored.startIndex() + 1)
                + " to "
                + stored.lastIndex()
                + " with "
                + stored.hardState()
                + ", which is on the disk",
            "opened "
                + opened.firstIndex()
                + " to "
                + opened.lastIndex()
                + " with "
                + opened.hardState());
      }
      VerifiedLog verified =
          new VerifiedLog(
              opened, stored, (expected, actual) -> observer.wronglyStored(node, expected, actual));
      logs.put(group, verified);
      return verified;
    }

    /** Returns a group's log as the process sees it, including all issued writes. */
    public LogImage issued(long group) {
      return issued.computeIfAbsent(group, key -> new LogImage(media(key)));
    }

    @Override
    public void write(List<LogWrite> writes, Completion done) {
      if (closed) {
        return;
      }
      TreeMap<Long, ExpectedLog> expectedLogs = new TreeMap<>();
      boolean sync = false;
      for (LogWrite write : writes) {
        LogImage image = issued(write.group());
        boolean overwritten =
            image.write(write, index -> observer.committedHash(write.group(), index));
        observer.issued(node, write.group(), write, image, overwritten);
        expectedLogs.put(write.group(), ExpectedLog.of(image));
        sync |= write.sync();
      }
      observer.outstanding(node, ++outstanding);
      log.write(writes, new PendingCallback(done, expectedLogs, sync));
    }

    @Override
    public void compact(long group, long index) {
      if (closed) {
        return;
      }
      observer.compacted(node, group, index);
      issued(group).compact(index);
      log.compact(group, index);
      VerifiedLog read = logs.get(group);
      if (read != null) {
        read.compacted(index);
      }
    }

    /** Whether an operation failed, so that nothing more can be written. */
    public boolean broken() {
      return medium.failed();
    }

    private void wake() {
      if (!busy && !closed) {
        busy = true;
        world.after(
            random.exponential((double) writeNanos), node, EventKind.DISK_WRITE, this::written);
      }
    }

    private void written() {
      if (closed) {
        return;
      }
      operations++;
      if (crashesAt(DiskPoint.BEFORE_WRITE)) {
        return;
      }
      boolean appendedAny = log.appendWaiting();
      if (closed || appendedAny && crashesAt(DiskPoint.AFTER_WRITE)) {
        return;
      }
      if (appendedAny && log.syncIsDue() && !broken()) {
        long nanos = syncNanos / 2 + random.exponential(syncNanos / 2.0) + slowSyncNanos;
        long stallNanos = Math.max(0, stalledUntilNanos - world.nowNanos());
        world.after(stallNanos + nanos, node, EventKind.DISK_SYNC, this::synced);
      } else {
        completeWrites();
      }
    }

    private void synced() {
      if (closed) {
        return;
      }
      operations++;
      completeWrites();
    }

    /** Syncs if necessary, and schedules the completion callbacks. */
    private void completeWrites() {
      boolean synced = log.syncIsDue() && !broken();
      acknowledgedLogs.clear();
      durabilityPromised = false;
      log.syncAndAnswer();
      if (durabilityPromised) {
        acknowledgedLogs.forEach(this::compare);
      }
      if (synced && crashesAt(DiskPoint.AFTER_SYNC)) {
        return;
      }
      world.after(
          synced ? random.exponential(5_000) : 0,
          node,
          EventKind.DISK_DONE,
          this::deliverCallbacks);
    }

    private void compare(long group, ExpectedLog expected) {
      ExpectedLog actual = ExpectedLog.of(media(group));
      if (!actual.equals(expected)) {
        observer.wronglyStored(
            node,
            "the disk to hold the acknowledged writes of group " + group + ": " + expected,
            "" + actual);
      }
    }

    private void deliverCallbacks() {
      if (closed) {
        return;
      }
      List<Runnable> dueCallbacks = new ArrayList<>(callbacks);
      callbacks.clear();
      busy = false;
      if (log.hasWaiting()) {
        wake();
      } else {
        notifyBackendIdle();
      }
      dueCallbacks.forEach(Runnable::run);
    }

    private void notifyBackendIdle() {
      try {
        backend.rest();
      } catch (StorageException e) {
        log.fail(e);
      }
    }

    /**
     * Stands in for RocksDB, and may crash the process between any two steps of moving entries into
     * it.
     */
    private final class CrashingTable extends ForwardingTable {
      CrashingTable(Table next) {
        super(next);
      }

      @Override
      public void append(RawBatch batch) {
        super.append(batch);
        crashIfDue(DiskPoint.AFTER_WRITE);
      }

      @Override
      public void sync() {
        super.sync();
        crashIfDue(DiskPoint.AFTER_SYNC);
      }

      private void crashIfDue(DiskPoint point) {
        if (!closed && session == Session.this && mover.isMoving() && crashesAt(point)) {
          throw new StorageException(StorageException.Kind.CLOSED, "the process has died");
        }
      }
    }

    /** Buffers a write's completion until it is delivered to the process. */
    private final class PendingCallback implements Completion {
      private final Completion done;
      private final Map<Long, ExpectedLog> expectedLogs;
      private final boolean sync;

      PendingCallback(Completion done, Map<Long, ExpectedLog> expectedLogs, boolean sync) {
        this.done = done;
        this.expectedLogs = expectedLogs;
        this.sync = sync;
      }

      @Override
      public void written() {
        outstanding--;
        acknowledgedLogs.putAll(expectedLogs);
        durabilityPromised |= sync;
        callbacks.add(done::written);
      }

      @Override
      public void failed(Throwable cause) {
        outstanding--;
        if (busy) {
          callbacks.add(() -> done.failed(cause));
        } else {
          world.after(
              0,
              node,
              EventKind.DISK_DONE,
              () -> {
                if (!closed) {
                  done.failed(cause);
                }
              });
        }
      }
    }
  }
}
