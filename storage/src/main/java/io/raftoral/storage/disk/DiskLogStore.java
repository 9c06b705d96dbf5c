package io.raftoral.storage.disk;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.driver.DriverThread.LentThread;
import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.GroupCommitLog;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.LogStats;
import io.raftoral.storage.rocksdb.LogBackends;
import io.raftoral.storage.rocksdb.LogStoreOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.LongConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The on-disk logs of all of a node's groups, in either {@link LogLayout}.
 *
 * <p>One platform thread, {@code raftoral-log}, writes and syncs; RocksDB calls would pin a virtual
 * thread's carrier. Any sync can hang, so no other thread writes. {@link #open(long)}, {@link
 * #write}, {@link #compact} and the logs themselves are confined to the Raft loop's thread. The
 * other methods are thread-safe.
 */
public final class DiskLogStore implements LogStore, AutoCloseable {

  private static final Logger LOG = QueuedLog.of(DiskLogStore.class);

  private static final long IDLE_WORK_INTERVAL_NANOS = 250_000_000;

  private final Path directory;
  private final LogBackend backend;
  private final GroupCommitLog log;
  private final Thread worker;

  private volatile boolean stopping;
  private volatile boolean abandoned;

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
   * Opens or creates the store in {@code directory}. A log in the other layout is migrated first,
   * which may take seconds if it is long.
   *
   * @param type null to keep the layout of an existing log, and to use RocksDB for a new one
   * @throws io.raftoral.storage.StorageException if it is in use, damaged, of a newer format, or
   *     the disk fails
   */
  public static DiskLogStore open(Path directory, @Nullable LogLayout type) {
    return open(directory, type, LogStoreOptions.DEFAULTS);
  }

  /**
   * Like {@link #open(Path, LogLayout)}, but never syncs. <b>Only for measuring the cost of
   * syncs</b>: a power loss discards acknowledged writes, including votes.
   */
  public static DiskLogStore openWithoutSync(Path directory, @Nullable LogLayout type) {
    return open(directory, type, LogStoreOptions.DEFAULTS, UnaryOperator.identity(), false);
  }

  /** Opens the store with custom limits, so that tests can reach them. */
  public static DiskLogStore open(
      Path directory, @Nullable LogLayout type, LogStoreOptions options) {
    return open(directory, type, options, UnaryOperator.identity(), true);
  }

  /**
   * Opens the store for tests.
   *
   * @param disk wraps the backend to inject faults
   */
  public static DiskLogStore open(
      Path directory,
      @Nullable LogLayout type,
      LogStoreOptions options,
      UnaryOperator<LogBackend> disk) {
    return open(directory, type, options, disk, true);
  }

  private static DiskLogStore open(
      Path directory,
      @Nullable LogLayout type,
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

  /** Returns why the store has stopped writing, or null. Allocates nothing. */
  public @Nullable Throwable failure() {
    return log.failure();
  }

  /** Returns the statistics since the store was opened. */
  public LogStats stats() {
    return log.stats();
  }

  /** Returns the log's approximate size on disk. */
  public long sizeBytes() {
    return backend.sizeBytes();
  }

  /** Rejects new writes, completes the queued ones, then closes. */
  @Override
  public void close() {
    log.refuse();
    stop();
  }

  /**
   * Simulates a process kill: discards queued writes, and acknowledges nothing after returning.
   * Later reads throw {@code StorageException.Kind.CLOSED}. The directory can be reopened
   * immediately.
   */
  public void abandon() {
    abandoned = true;
    log.silence();
    stop();
  }

  private void stop() {
    stopping = true;
    LockSupport.unpark(worker);
    // Joining from a completion callback would deadlock. The worker closes the database when it
    // exits.
    if (Thread.currentThread() != worker) {
      joinUninterruptibly(worker);
    }
  }

  /** Called when the queue becomes non-empty. */
  private void wake() {
    LockSupport.unpark(worker);
  }

  private void work() {
    try {
      while (true) {
        // Read the flag before polling, so that work queued before the stop is not missed.
        boolean stopRequested = stopping;
        if (!writeWaiting()) {
          if (stopRequested) {
            prepareClose();
            return;
          }
          if (!stopping) {
            // The flag is rechecked just before parking, because waiting for a lock may have
            // consumed the unpark permit from stop().
            LockSupport.parkNanos(this, IDLE_WORK_INTERVAL_NANOS);
          }
        }
      }
    } catch (RuntimeException | Error e) {
      log.fail(e);
    } finally {
      backend.close();
    }
  }

  private void prepareClose() {
    try {
      if (!abandoned && log.failure() == null) {
        backend.prepareClose();
      }
    } catch (StorageException e) {
      LOG.warn("The log will be recovered as after a crash: {}", e.getMessage());
    }
  }

  /**
   * Writes, syncs and completes the queued calls; returns false if there were none. If the queue is
   * then empty, this thread also runs the work that the completions triggered.
   */
  private boolean writeWaiting() {
    LentThread lent = LentThread.current();

    try {
      if (!log.appendWaiting()) {
        runIdleWork();
        return false;
      }

      log.sync();

      if (!log.hasWaiting()) {
        lent.lend();
      }
      log.answer();
    } finally {

      lent.giveBack();
    }
    return true;
  }

  /**
   * Runs the backend's idle work. No caller waits for it, so a failure must fail the next write.
   */
  private void runIdleWork() {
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
