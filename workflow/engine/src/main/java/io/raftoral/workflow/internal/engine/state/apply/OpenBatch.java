package io.raftoral.workflow.internal.engine.state.apply;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.internal.engine.runtime.ShortLock;
import io.raftoral.workflow.internal.engine.state.model.Applied;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Defers the applier's writes across many entries, until the batch is large or another thread needs
 * the store. This is possible because workflow threads learn of most changes through {@link
 * Applied} events, and a follower's store may not be read for seconds. A record that changes with
 * every entry is therefore written once, a short-lived record is never written, and no step waits
 * for the store.
 *
 * <p>The delay is invisible to readers: a thread that reads, views or flushes {@linkplain #store()
 * the store} first writes the batch itself. A crash loses the batch like any other unflushed data,
 * and the entries are applied again from the log. While there are readers, each batch is written
 * immediately, so that they do not wait for the applier.
 */
public final class OpenBatch {
  /**
   * The total size of commands at which the batch is written, which takes 1 to 2 ms. One log entry
   * is never split.
   */
  static final long MAX_BYTES = 384 << 10;

  /** The number of batches that are written immediately after a read. */
  static final int EAGER_BATCHES_AFTER_READ = 4;

  /**
   * Bound during a scan of the store. A read nested in a scan need not be newer than the scan, and
   * must not wait for the lock. That could deadlock: the lock holder may be waiting for a thread
   * that closes the store, which in turn waits for the scan.
   */
  private static final ScopedValue<OpenBatch> IN_SCAN = ScopedValue.newInstance();

  private final Applier applier;
  private final StateStore store;
  private final Consumer<StorageException> onWriteFailure;
  private final AtomicBoolean writeFailureReported = new AtomicBoolean();

  /**
   * A {@link ShortLock}, although it is held for longer than most: a virtual thread that queued for
   * it and then waited for a carrier would stall the apply thread.
   */
  private final ShortLock lock = ShortLock.outer();

  /** Whether the store lacks applied changes that other threads may already know about. */
  private volatile boolean isDirty;

  private volatile boolean wasRead;

  // Guarded by the lock.

  /** Whether an entry is partially applied. The batch must never be written in that state. */
  private boolean isPartiallyApplied;

  private long pendingBytes;
  private int eagerBatches;

  /**
   * Creates the batch for an applier that writes to {@code store}.
   *
   * @param onWriteFailure called once if a reader fails to write the batch; the node must then
   *     stop, even if no further entry arrives
   */
  public OpenBatch(Applier applier, StateStore store, Consumer<StorageException> onWriteFailure) {
    this.applier = applier;
    this.store = store;
    this.onWriteFailure = onWriteFailure;
  }

  // The following methods run on the apply thread.

  /**
   * {@linkplain Applier#applyToBatch Applies} entries, but possibly only the first ones.
   *
   * @param sizeBytes the total size of their commands
   * @param forceWrite whether to force a write before returning
   */
  public List<Applied> apply(List<Committed> entries, long sizeBytes, boolean forceWrite) {
    try (ShortLock _ = lock.hold()) {
      isPartiallyApplied = true;
      List<Applied> events = applier.applyToBatch(entries);
      isPartiallyApplied = false;
      isDirty = true;
      pendingBytes += sizeBytes;
      if (wasRead) {
        wasRead = false;
        eagerBatches = EAGER_BATCHES_AFTER_READ;
      }
      if (forceWrite || eagerBatches > 0) {
        eagerBatches = Math.max(0, eagerBatches - 1);
        write();
      }
      return events;
    }
  }

  /**
   * Writes the batch if it is large. Call this after notifying the threads that wait for the last
   * entries.
   */
  public void writeIfLarge() {
    try (ShortLock _ = lock.hold()) {
      if (pendingBytes >= MAX_BYTES || applier.isBatchLarge()) {
        write();
      }
    }
  }

  // The following methods may be called from any thread.

  /**
   * Writes the batch, so that the store contains everything that has been applied.
   *
   * @throws StorageException if the write fails, or the applier has failed
   */
  public void write() {
    if (!isDirty) {
      return;
    }
    try (ShortLock _ = lock.hold()) {
      if (isDirty && isPartiallyApplied) {
        throw new StorageException(
            StorageException.Kind.CLOSED,
            "the state is closed, since an entry of the log could not be applied");
      }
      if (isDirty) {
        applier.write();
        pendingBytes = 0;
        isDirty = false;
      }
    }
  }

  /** Whether the calling thread is currently applying entries or writing the batch. */
  public boolean isHeldByCurrentThread() {
    return lock.isHeldByCurrentThread();
  }

  /**
   * Returns a view of the store that writes the pending batch before each read. The applier must
   * not use it.
   */
  public StateStore store() {
    return store(_ -> {});
  }

  /**
   * Like {@link #store()}, but first passes a failed read's exception to {@code failed}, which runs
   * on the reading thread and may throw a different one.
   */
  public StateStore store(Consumer<StorageException> failed) {
    return new UpToDateStore(failed);
  }

  private final class UpToDateStore implements StateStore {
    private final Consumer<StorageException> onReadFailure;

    UpToDateStore(Consumer<StorageException> failed) {
      this.onReadFailure = failed;
    }

    private void writePending() {
      if (!wasRead) {
        wasRead = true;
      }
      if (!isDirty || IN_SCAN.isBound()) {
        return;
      }
      try {
        OpenBatch.this.write();
      } catch (StorageException e) {
        // A closed store needs no report: it was closed on purpose or after a known failure.
        if (e.kind() != StorageException.Kind.CLOSED && !writeFailureReported.getAndSet(true)) {
          onWriteFailure.accept(e);
        }
        throw e;
      }
    }

    private void runScan(Runnable scan) {
      try {
        writePending();
        ScopedValue.where(IN_SCAN, OpenBatch.this).run(scan);
      } catch (StorageException e) {
        onReadFailure.accept(e);
        throw e;
      }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      try {
        writePending();
        return store.get(key);
      } catch (StorageException e) {
        onReadFailure.accept(e);
        throw e;
      }
    }

    @Override
    public void scan(byte[] from, byte[] to, Visitor visitor) {
      runScan(() -> store.scan(from, to, visitor));
    }

    @Override
    public void scanBackwards(byte[] from, byte[] to, Visitor visitor) {
      runScan(() -> store.scanBackwards(from, to, visitor));
    }

    @Override
    public void skipScan(byte[] from, byte[] to, SeekingVisitor visitor) {
      runScan(() -> store.skipScan(from, to, visitor));
    }

    @Override
    public byte[] skipGap(byte[] from) {
      try {
        writePending();
        return store.skipGap(from);
      } catch (StorageException e) {
        onReadFailure.accept(e);
        throw e;
      }
    }

    @Override
    public View view() {
      writePending();
      return store.view();
    }

    @Override
    public void flush() {
      writePending();
      store.flush();
    }

    @Override
    public Replacement replace(byte[] from, byte[] to) {
      return store.replace(from, to);
    }

    @Override
    public Batch newBatch() {
      throw new UnsupportedOperationException("only the applier writes");
    }

    @Override
    public void write(Batch batch) {
      throw new UnsupportedOperationException("only the applier writes");
    }

    @Override
    public void close() {
      throw new UnsupportedOperationException(
          "this view cannot be closed; close the underlying store");
    }
  }
}
