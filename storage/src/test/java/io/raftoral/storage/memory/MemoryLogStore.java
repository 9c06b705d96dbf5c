package io.raftoral.storage.memory;

import io.raftoral.raft.driver.LogStore;
import io.raftoral.raft.driver.LogStore.GroupLog;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.storage.log.GroupCommitLog;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.TableBackend;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/**
 * The production log store on a {@link MemoryDisk}. Instead of using a thread, it submits each step
 * to an executor.
 *
 * <p>The first task appends all queued writes as one batch, which a crash may then keep or lose. If
 * any call requested a sync, a second task syncs and completes the batch's calls.
 *
 * <p>At most one task is outstanding, and each submits the next. Delaying tasks simulates a slow
 * disk, and dropping one simulates a hung disk. {@link MemoryDisk#crash} between two tasks crashes
 * at that step; {@link MemoryDisk#failWrites} and {@link MemoryDisk#failSyncs} fail the next task.
 * With {@code Runnable::run}, calls complete before {@code write} returns. The behavior is
 * deterministic.
 */
final class MemoryLogStore implements LogStore, AutoCloseable {
  /** The production default. */
  private static final int MAX_BATCH_BYTES = 8 << 20;

  private static final long TAIL_CACHE_BYTES = 1 << 20;

  private final LogBackend backend;
  private final Executor worker;
  private final GroupCommitLog log;
  private final AtomicBoolean busy = new AtomicBoolean();

  /** Opens a store on {@code disk} with the default limits. */
  public MemoryLogStore(MemoryDisk disk, Executor worker) {
    this(disk, worker, MAX_BATCH_BYTES, TAIL_CACHE_BYTES);
  }

  /**
   * Creates a store with custom limits.
   *
   * @param worker runs the disk's tasks in submission order
   * @param maxBatchBytes the batch size limit
   * @param tailCacheBytes the size of each group's entry cache; other entries are read
   *     synchronously from the disk
   */
  public MemoryLogStore(MemoryDisk disk, Executor worker, int maxBatchBytes, long tailCacheBytes) {
    this.backend = new TableBackend(disk.attach());
    this.worker = worker;
    this.log =
        new GroupCommitLog(backend, "in memory", true, maxBatchBytes, tailCacheBytes, this::wake);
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

  /**
   * Rejects new writes, completes the queued ones inline, then closes. Must not be called while a
   * task runs.
   */
  @Override
  public void close() {
    log.refuse();
    if (busy.get()) {
      log.syncAndAnswer();
    }
    while (log.appendWaiting()) {
      log.syncAndAnswer();
    }
    backend.close();
  }

  /** Simulates a process kill: no further write completes, and the disk keeps what was written. */
  public void abandon() {
    log.silence();
    backend.close();
  }

  private void wake() {
    if (busy.compareAndSet(false, true)) {
      worker.execute(this::append);
    }
  }

  private void append() {
    if (!log.appendWaiting()) {
      idle();
    } else if (log.syncIsDue()) {
      worker.execute(this::finish);
    } else {
      finish();
    }
  }

  private void finish() {
    log.syncAndAnswer();
    idle();
  }

  private void idle() {
    busy.set(false);
    if (log.hasWaiting()) {
      wake();
    }
  }
}
