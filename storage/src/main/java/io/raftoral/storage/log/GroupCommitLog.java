package io.raftoral.storage.log;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.message.Entry;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.StoredGroupLog.QueuedCompaction;
import io.raftoral.storage.log.StoredGroupLog.QueuedWrite;
import io.raftoral.storage.table.RawBatch;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The log store proper, without a thread: calls are queued, and the writer (in production the
 * thread of {@code DiskLogStore}, whatever the log is kept in; an event in the simulation) takes
 * everything that waits, appends it as one batch, syncs once and answers in order. So one sync
 * serves all groups and all calls that came while the one before was under way; the busier the
 * node, the fewer syncs a write costs.
 *
 * <p>The worker alternates {@link #appendWaiting()}, {@link #sync()} and {@link #answer()}, from
 * one thread at a time.
 *
 * <p><strong>After a failure nothing is ever acknowledged.</strong> A failed sync may have dropped
 * the very pages it was to write, and a second one that succeeds says nothing about them (the
 * "fsyncgate" of PostgreSQL, 2018). So the first failure is final, for what was in the batch and
 * for all that comes after.
 */
public final class GroupCommitLog implements LogStore {
  private static final Logger LOGGER = QueuedLog.of(GroupCommitLog.class);

  /**
   * Calls that may wait. The driver has far fewer writes outstanding; more than this is a bug in
   * it.
   */
  public static final int MAX_WAITING_CALLS = 1 << 16;

  private final LogBackend backend;
  private final String where;
  private final int maxBatchBytes;
  private final long tailCacheBytes;
  private final Runnable wake;
  private final Map<Long, StoredGroupLog> groups = new ConcurrentHashMap<>();
  private final LogStats.Counters counters = new LogStats.Counters();
  private volatile LongConsumer onSync = nanos -> {};

  // Guarded by this.
  private final Deque<Work> waiting = new ArrayDeque<>();

  /** Why nothing can be relied upon any more. */
  private @Nullable Throwable failure;

  /** Why new calls are turned away. Set together with a failure, or alone while closing. */
  private @Nullable Throwable refusal;

  private boolean silenced;

  // The worker's own.
  private final RawBatch batch = new RawBatch();
  private final List<Call> appended = new ArrayList<>();
  private int entriesInBatch;
  private boolean syncDue;

  /** What waits for the worker. */
  sealed interface Work permits Call, QueuedCompaction {
    /** What it adds to a batch, about. */
    default long sizeBytes() {
      return 0;
    }
  }

  private record Call(List<QueuedWrite> writes, Completion done) implements Work {
    @Override
    public long sizeBytes() {
      long bytes = 0;
      for (QueuedWrite queued : writes) {
        for (Entry entry : queued.write().entries()) {
          bytes += entry.sizeBytes();
        }
      }
      return bytes;
    }
  }

  /**
   * Over an open backend. Checks its format version.
   *
   * @param where names the store in messages
   * @param fresh whether the store may be one that was never used; it is then stamped with the
   *     format version
   * @param maxBatchBytes bound of a batch; a single call's writes are never split
   * @param tailCacheBytes entries kept in memory for each group
   * @param wake told when there is work and there was none before; called with no lock held
   */
  public GroupCommitLog(
      LogBackend backend,
      String where,
      boolean fresh,
      int maxBatchBytes,
      long tailCacheBytes,
      Runnable wake) {
    this.backend = backend;
    this.where = where;
    this.maxBatchBytes = maxBatchBytes;
    this.tailCacheBytes = tailCacheBytes;
    this.wake = wake;
    LogFormat.check(backend.stored(), where, fresh);
    if (LogFormat.version(backend.stored(), where) == 0) {
      LogFormat.stamp(backend, LogFormat.SEGMENTS);
    }
  }

  @Override
  public GroupLog open(long group) {
    if (group <= 0) {
      throw new IllegalArgumentException("group must be positive, not " + group);
    }
    StoredGroupLog log =
        new StoredGroupLog(backend.stored(), where, group, tailCacheBytes, (value, index) -> {});
    if (groups.putIfAbsent(group, log) != null) {
      throw new IllegalStateException("group " + group + " is already open");
    }
    return log;
  }

  /** {@inheritDoc} Called on the loop's thread. */
  @Override
  public void write(List<LogWrite> writes, Completion done) {
    List<QueuedWrite> queued = new ArrayList<>(writes.size());
    for (LogWrite write : writes) {
      queued.add(group(write.group()).queue(write));
    }
    Throwable refused = enqueue(new Call(queued, done));
    if (refused != null) {
      done.failed(refused);
    }
  }

  /**
   * {@inheritDoc} Called on the loop's thread. The core stops seeing the entries at once; the disk
   * follows.
   */
  @Override
  public void compact(long group, long index) {
    QueuedCompaction compaction = group(group).queueCompaction(index);
    if (compaction != null) {
      // A failure is not lost here: it was or will be told to every write, and the node stops.
      enqueue(compaction);
    }
  }

  /**
   * Appends everything that waits, up to the bound of a batch.
   *
   * @return whether there was anything; if so, {@link #syncAndAnswer()} comes next
   */
  public boolean appendWaiting() {
    List<Work> taken = take(maxBatchBytes);
    if (taken.isEmpty()) {
      return false;
    }
    for (Work work : taken) {
      if (work instanceof Call call) {
        appended.add(call);
      }
    }
    try {
      batch.clear();
      entriesInBatch = 0;
      for (Work work : taken) {
        switch (work) {
          case Call call -> call.writes().forEach(this::encode);
          case QueuedCompaction compaction -> encode(compaction);
        }
      }
      backend.append(batch);
      counters.appended(appended.size(), entriesInBatch, batch.sizeBytes());
    } catch (RuntimeException | Error e) {
      fail(e);
    }
    return true;
  }

  /** Whether the batch appended last has to be synced before it is answered. */
  public boolean syncIsDue() {
    return syncDue;
  }

  /** {@link #sync()}, then {@link #answer()}. */
  public void syncAndAnswer() {
    sync();
    answer();
  }

  /** Makes the batch appended last durable, if that was asked for. */
  public void sync() {
    if (syncDue && failure() == null) {
      try {
        long begin = System.nanoTime();
        backend.sync();
        long nanos = System.nanoTime() - begin;
        counters.synced(nanos);
        onSync.accept(nanos);
      } catch (RuntimeException | Error e) {
        fail(e);
      }
    }
    syncDue = false;
  }

  /** Answers the calls of the batch that was synced last. */
  public void answer() {
    for (Call call : appended) {
      answer(call);
    }
    appended.clear();
    if (failure() != null) {
      for (Work work : take(Long.MAX_VALUE)) {
        if (work instanceof Call call) {
          answer(call);
        }
      }
    }
  }

  private void answer(Call call) {
    if (isSilenced()) {
      return;
    }
    Throwable cause = failure();
    counters.answered();
    try {
      if (cause == null) {
        call.done().written();
      } else {
        call.done().failed(cause);
      }
    } catch (RuntimeException | Error e) {
      // The caller's listener threw an exception: its view of the log and ours may differ from here
      // on.
      LOGGER.error(
          "log store {}: a completion callback failed; no further writes will be acknowledged",
          where,
          e);
      fail(e);
    }
  }

  /**
   * From now on nothing is taken from the queue and nothing is answered; one answer may be under
   * way.
   */
  public synchronized void silence() {
    silenced = true;
    waiting.clear();
  }

  /** From now on calls are turned away; what waits is still done. */
  public synchronized void refuse() {
    if (refusal == null) {
      refusal =
          new StorageException(StorageException.Kind.CLOSED, "log store " + where + " is closed");
    }
  }

  /** Nothing is ever acknowledged after this. */
  public synchronized void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
      refusal = cause;
    }
  }

  /**
   * From now on {@code told} is told how many nanoseconds each sync has taken. On the worker's
   * thread: it is quick and throws nothing.
   */
  public void onSync(LongConsumer told) {
    onSync = told;
  }

  /** What was counted so far. Any thread. */
  public synchronized LogStats stats() {
    return counters.read(waiting.size());
  }

  /** Whether there is work for {@link #appendWaiting()}. */
  public synchronized boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  /**
   * What the batch adds that {@link #appendWaiting()} would write, about, in bytes; 0 if nothing
   * waits.
   */
  public synchronized long waitingBytes() {
    long bytes = 0;
    for (Work work : waiting) {
      bytes += work.sizeBytes();
    }
    return bytes;
  }

  private StoredGroupLog group(long group) {
    StoredGroupLog log = groups.get(group);
    if (log == null) {
      throw new IllegalStateException("group " + group + " was not opened");
    }
    return log;
  }

  /** Returns why the work was turned away, or null. */
  private @Nullable Throwable enqueue(Work work) {
    boolean wasEmpty;
    synchronized (this) {
      if (silenced) {
        return null;
      }
      if (refusal != null) {
        return refusal;
      }
      if (waiting.size() >= MAX_WAITING_CALLS) {
        throw new IllegalStateException(
            "more than "
                + MAX_WAITING_CALLS
                + " writes wait for log store "
                + where
                + "; the driver must bound them");
      }
      wasEmpty = waiting.isEmpty();
      waiting.add(work);
    }
    if (wasEmpty) {
      wake.run();
    }
    return null;
  }

  /** Takes as much as fits into so many bytes, and the first in any case. */
  private synchronized List<Work> take(long maxBytes) {
    List<Work> taken = new ArrayList<>();
    long bytes = 0;
    while (!waiting.isEmpty()) {
      bytes += waiting.getFirst().sizeBytes();
      if (bytes > maxBytes && !taken.isEmpty()) {
        break;
      }
      taken.add(waiting.removeFirst());
    }
    return taken;
  }

  private void encode(QueuedWrite queued) {
    LogWrite write = queued.write();
    long group = write.group();
    LogRecords.cut(batch, group, queued.voidFrom(), queued.voidTo());
    if (write.snapshot() != null) {
      LogRecords.putStart(batch, group, write.snapshot().index(), write.snapshot().term());
      LogRecords.putSnapshot(batch, group, write.snapshot());
    }
    for (Entry entry : write.entries()) {
      LogRecords.putEntry(batch, group, entry);
    }
    if (write.hardState() != null) {
      LogRecords.putHardState(batch, group, write.hardState());
      if (queued.newFounding()) {
        LogRecords.putFounding(batch, group, write.hardState().founding());
      }
    }
    entriesInBatch += write.entries().size();
    syncDue |= write.sync();
  }

  private void encode(QueuedCompaction compaction) {
    // One batch moves the start and drops the entries. It need not be synced: if it is lost, the
    // log is only longer.
    LogRecords.putStart(batch, compaction.group(), compaction.start(), compaction.startTerm());
    LogRecords.cut(batch, compaction.group(), compaction.from(), compaction.start() + 1);
  }

  private synchronized @Nullable Throwable failure() {
    return failure;
  }

  private synchronized boolean isSilenced() {
    return silenced;
  }
}
