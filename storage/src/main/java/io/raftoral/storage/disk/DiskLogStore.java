package io.raftoral.storage.disk;

import io.raftoral.raft.driver.DriverThread.LentThread;
import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.log.GroupCommitLog;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.LogStats;
import io.raftoral.storage.rocksdb.LogBackends;
import io.raftoral.storage.rocksdb.LogStoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;

/**
 * The logs of all groups of a node, in segments or in a RocksDB alone.
 *
 * <p>One platform thread, named {@code raftoral-log}, writes and syncs; calls into RocksDB would
 * hold the carrier of a virtual one. A lone small write may be done by the thread that brings it,
 * if that can wait ({@link LentThread#takes}). {@link #open(long)}, {@link #write} and {@link
 * #compact} and the logs themselves belong to the loop's thread; the rest may be called from any.
 */
public final class DiskLogStore implements LogStore, AutoCloseable {
  /** Larger writes are the worker's: whoever brings them has more to do meanwhile. */
  private static final int MAX_LONE_BYTES = 16 << 10;

  /**
   * After a write that took longer than this, the worker alone writes, for so many times as long.
   */
  private static final long SLOW_NANOS = TimeUnit.MILLISECONDS.toNanos(100);

  private static final int WARY_TIMES = 20;

  private final Path directory;
  private final LogBackend backend;
  private final GroupCommitLog log;
  private final Thread worker;
  private final Runnable writeHere = this::writeHere;

  /** Held by the thread that writes. */
  private final ReentrantLock writing = new ReentrantLock();

  /** Until when the worker alone writes. */
  private volatile long waryUntilNanos = System.nanoTime();

  private volatile boolean stopping;

  private DiskLogStore(
      LogBackend backend,
      UnaryOperator<LogBackend> disk,
      Path directory,
      boolean fresh,
      LogStoreOptions options) {
    this.backend = backend;
    this.directory = directory;
    this.worker = Thread.ofPlatform().name("raftoral-log").daemon().unstarted(this::work);
    this.log =
        new GroupCommitLog(
            disk.apply(backend),
            directory.toString(),
            fresh,
            options.maxBatchBytes(),
            options.tailCacheBytes(),
            this::wake);
  }

  /**
   * Opens the store in {@code directory}, created if it was never there. What a store of the other
   * type left there is taken over first, which may take seconds if the log is long.
   *
   * @throws io.raftoral.storage.StorageException if it is in use, damaged, of a newer format, or
   *     the disk fails
   */
  public static DiskLogStore open(Path directory, LogLayout type) {
    return open(directory, type, LogStoreOptions.DEFAULTS);
  }

  /**
   * Like {@link #open(Path, LogLayout)}, but never waits for the disk. <b>For measuring what syncs
   * cost, and for nothing else</b>: what this store acknowledges is gone after a power cut, votes
   * included.
   */
  public static DiskLogStore openWithoutSync(Path directory, LogLayout type) {
    return open(directory, type, LogStoreOptions.DEFAULTS, UnaryOperator.identity(), false);
  }

  /** For tests, with bounds so small, perhaps, that they matter. */
  public static DiskLogStore open(Path directory, LogLayout type, LogStoreOptions options) {
    return open(directory, type, options, UnaryOperator.identity(), true);
  }

  /**
   * For tests.
   *
   * @param disk may put something that fails between the store and its files
   */
  public static DiskLogStore open(
      Path directory, LogLayout type, LogStoreOptions options, UnaryOperator<LogBackend> disk) {
    return open(directory, type, options, disk, true);
  }

  private static DiskLogStore open(
      Path directory,
      LogLayout type,
      LogStoreOptions options,
      UnaryOperator<LogBackend> disk,
      boolean syncing) {
    LogBackends files = LogBackends.in(directory, options, syncing);
    LogBackend backend = files.open(type);
    try {
      DiskLogStore store = new DiskLogStore(backend, disk, directory, !files.created(), options);
      files.markCreated();
      store.worker.start();
      return store;
    } catch (Throwable e) {
      backend.close();
      throw e;
    }
  }

  /** Returns half of the free space, which leaves the rest for the state and its snapshots. */
  @Override
  public long maxHeldBytes() {
    try {
      return Files.getFileStore(directory).getUsableSpace() / 2;
    } catch (IOException unknown) {
      return LogStore.super.maxHeldBytes();
    }
  }

  @Override
  public GroupLog open(long group) {
    return log.open(group);
  }

  @Override
  public void write(List<LogWrite> writes, Completion done) {
    log.write(writes, done);
  }

  @Override
  public void compact(long group, long index) {
    log.compact(group, index);
  }

  /** See {@link GroupCommitLog#onSync}. */
  public void onSync(LongConsumer told) {
    log.onSync(told);
  }

  /** What was counted since the store was opened. */
  public LogStats stats() {
    return log.stats();
  }

  /** What the log takes on disk, about, in bytes. */
  public long sizeBytes() {
    return backend.sizeBytes();
  }

  /** Refuses new writes, completes those that wait, then closes. */
  @Override
  public void close() {
    log.refuse();
    stop();
  }

  /**
   * As if the process had been killed: what waits is forgotten, and once this returns nothing more
   * is acknowledged. Logs that are still read throw {@code StorageException.Kind.CLOSED}. The
   * directory may be opened again at once.
   */
  public void abandon() {
    log.silence();
    stop();
  }

  private void stop() {
    stopping = true;
    LockSupport.unpark(worker);
    // Called from an answer, this would wait for itself; the worker closes the database when it is
    // done.
    if (Thread.currentThread() != worker && !writing.isHeldByCurrentThread()) {
      joinUninterruptibly(worker);
    }
  }

  /** There is work, and there was none before. */
  private void wake() {
    if (System.nanoTime() - waryUntilNanos < 0 || !LentThread.takes(writeHere)) {
      LockSupport.unpark(worker);
    }
  }

  private void work() {
    try {
      while (true) {
        // Read before looking for work: what was queued before stopping is then seen.
        boolean last = stopping;
        writing.lock();
        if (!writeAndUnlock()) {
          if (last) {
            return;
          }
          if (!stopping) {
            // Looked at again, right before: the permit of the unpark that follows stopping may
            // have been used up in
            // between, by waiting for a lock.
            LockSupport.park(this);
          }
        }
      }
    } finally {
      writing.lock();
      try {
        backend.close();
      } finally {
        writing.unlock();
      }
    }
  }

  /**
   * Writes what waits, on a thread that is not the worker's, if it is quickly done; else wakes the
   * worker.
   */
  private void writeHere() {
    // A file is closed if the thread that writes it is interrupted.
    Thread.interrupted();
    long begin = System.nanoTime();
    // Where the worker is at it, it looks again when it is woken.
    boolean written = writing.tryLock() && writeLone();
    if (!written || log.hasWaiting() || stopping) {
      LockSupport.unpark(worker);
    }
    long end = System.nanoTime();
    if (end - begin > SLOW_NANOS) {
      waryUntilNanos = end + WARY_TIMES * (end - begin);
    }
  }

  /** With the lock, which is given back. */
  private boolean writeLone() {
    if (log.waitingBytes() <= MAX_LONE_BYTES && backend.isReadyFor(MAX_LONE_BYTES)) {
      return writeAndUnlock();
    }
    writing.unlock();
    return false;
  }

  /**
   * Writes what waits, syncs and answers; false if there is nothing. Where nothing more waits, this
   * thread also does what follows from the answers. With the lock, which is given back before that.
   */
  private boolean writeAndUnlock() {
    LentThread lent = LentThread.current();
    try {
      if (!log.appendWaiting()) {
        rest();
        return false;
      }
      log.sync();
      if (!log.hasWaiting()) {
        lent.lend();
      }
      log.answer();
    } finally {
      writing.unlock();
      lent.giveBack();
    }
    return true;
  }

  /** The next write has to fail if this does: nothing waits for this work itself. */
  private void rest() {
    try {
      backend.rest();
    } catch (RuntimeException | Error e) {
      log.fail(e);
    }
  }

  private static void joinUninterruptibly(Thread thread) {
    boolean interrupted = false;
    while (thread.isAlive()) {
      try {
        thread.join();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
