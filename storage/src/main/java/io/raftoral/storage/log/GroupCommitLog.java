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
 * A log store with group commit and no thread of its own. Calls are queued. The worker (the thread
 * of {@code DiskLogStore} in production, an event in the simulator) appends all queued calls as one
 * batch, syncs once and completes them in order. One sync thus covers all groups and all calls that
 * arrived during the previous sync, so syncs per write fall as load rises.
 *
 * <p>The worker calls {@link #appendWaiting()}, {@link #sync()} and {@link #answer()} in a cycle,
 * from one thread at a time.
 *
 * <p><strong>Nothing is acknowledged after a failure.</strong> A failed sync may have dropped the
 * dirty pages, so a successful retry proves nothing about them (PostgreSQL's "fsyncgate", 2018).
 * The first failure therefore fails the current batch and all later writes.
 */
public final class GroupCommitLog implements LogStore {
  private static final Logger LOGGER = QueuedLog.of(GroupCommitLog.class);

  /**
   * The queue limit. The driver keeps far fewer writes in flight, so exceeding it is a driver bug.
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

  /** The first failure, after which the store is unusable. */
  private @Nullable Throwable failure;

  /** Why new calls are rejected. Set on failure and on close. */
  private @Nullable Throwable refusal;

  private boolean silenced;

  // Confined to the worker.
  private final RawBatch batch = new RawBatch();
  private final List<Call> appended = new ArrayList<>();
  private int entriesInBatch;
  private boolean syncDue;

  /** An item in the worker's queue. */
  sealed interface Work permits Call, QueuedCompaction {
    /** The approximate number of bytes that this item adds to a batch. */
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
   * Wraps an open backend and checks its format version.
   *
   * @param where the store's name in messages
   * @param fresh whether the store may be new, in which case its format version is written
   * @param maxBatchBytes the batch size limit; a single call's writes are never split
   * @param tailCacheBytes the size of each group's entry cache
   * @param wake called, with no lock held, when the queue becomes non-empty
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
   * {@inheritDoc} Called on the loop's thread. The Raft core stops seeing the entries at once, and
   * they are deleted from the disk later.
   */
  @Override
  public void compact(long group, long index) {
    QueuedCompaction compaction = group(group).queueCompaction(index);
    if (compaction != null) {
      // The result can be ignored: every write reports the failure too, which stops the node.
      enqueue(compaction);
    }
  }

  /**
   * Appends the queued work, up to the batch size limit.
   *
   * @return whether there was any; if so, call {@link #syncAndAnswer()} next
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

  /** Whether the last batch must be synced before its calls complete. */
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

  /** Completes the calls of the last synced batch. */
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

  /** Discards the queue and suppresses further completions. One callback may still be running. */
  public synchronized void silence() {
    silenced = true;
    waiting.clear();
  }

  /** Rejects new calls. Queued calls are still processed. */
  public synchronized void refuse() {
    if (refusal == null) {
      refusal =
          new StorageException(StorageException.Kind.CLOSED, "log store " + where + " is closed");
    }
  }

  /** Marks the store as failed, so that it acknowledges no further writes. */
  public synchronized void fail(Throwable cause) {
    if (failure == null) {
      failure = cause;
      refusal = cause;
    }
  }

  /**
   * Sets a listener for each sync's duration in nanoseconds. It runs on the worker's thread, so it
   * must be fast and must not throw.
   */
  public void onSync(LongConsumer told) {
    onSync = told;
  }

  /** Returns the current statistics. Thread-safe. */
  public synchronized LogStats stats() {
    return counters.read(waiting.size());
  }

  /** Whether there is work for {@link #appendWaiting()}. */
  public synchronized boolean hasWaiting() {
    return !waiting.isEmpty();
  }

  private StoredGroupLog group(long group) {
    StoredGroupLog log = groups.get(group);
    if (log == null) {
      throw new IllegalStateException("group " + group + " was not opened");
    }
    return log;
  }

  /** Returns why the work was rejected, or null. */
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

  /** Dequeues up to {@code maxBytes} of work. The first item is taken regardless of its size. */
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
    // Several groups share their files, which therefore never become obsolete as a whole.
    if (groups.size() > 1 || !backend.reclaimPrefix(compaction.group(), compaction.start())) {
      LogRecords.cut(batch, compaction.group(), compaction.from(), compaction.start() + 1);
    }
  }

  /** Returns the first failure, or null. */
  public synchronized @Nullable Throwable failure() {
    return failure;
  }

  private synchronized boolean isSilenced() {
    return silenced;
  }
}
