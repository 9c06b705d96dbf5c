package io.raftoral.workflow.engine.state;

import io.raftoral.raft.driver.StateMachine.Committed;
import io.raftoral.storage.StateStore;
import io.raftoral.storage.StorageException;
import io.raftoral.workflow.engine.runtime.ShortLock;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the applier's batch open over many entries, until it is large or somebody wants something of the store. Most that a step needs is
 * told to its run as an event, and a follower's store is not read for seconds. What changes with every entry is then written once, what
 * comes and goes meanwhile is never written, and no step waits for the store.
 *
 * <p>Nobody can tell: whoever reads, views or flushes {@linkplain #store() the store} first writes the batch, on its own thread. A process
 * that dies loses the batch as it loses all that was not flushed, and applies it again from the log. While there are readers, each batch
 * is written at once, so that they do not wait for the applier.
 */
public final class OpenBatch {
  /** So many bytes of commands are written together at most, or one batch of the log. That takes a millisecond or two. */
  static final long MAX_BYTES = 384 << 10;

  /** So many batches after a read are written at once. */
  static final int AFTER_A_READ = 4;

  /**
   * Bound during a walk over the store. What is read within one need not be newer than the walk, and must not wait for the lock: whoever
   * has that may wait behind somebody who closes the store, which waits for the walk.
   */
  private static final ScopedValue<OpenBatch> WALKS = ScopedValue.newInstance();

  private final Applier applier;
  private final StateStore store;
  private final Consumer<StorageException> unwritable;
  private final AtomicBoolean wasUnwritable = new AtomicBoolean();

  /** Held for longer than most. A virtual thread that stood in line for it, and then for a carrier, would hold up the apply thread. */
  private final ShortLock lock = ShortLock.first();

  /** Whether the store lacks something of which others may have heard. */
  private volatile boolean isAhead;

  private volatile boolean wasRead;

  // Guarded by the lock.

  /** Whether an entry is applied in part. That must never be written. */
  private boolean isTorn;

  private long bytes;
  private int eagerBatches;

  /**
   * The batch of an applier that writes to {@code store}.
   *
   * @param unwritable told once if a reader cannot write it: the node has to stop, though no further entry may ever come
   */
  public OpenBatch(Applier applier, StateStore store, Consumer<StorageException> unwritable) {
    this.applier = applier;
    this.store = store;
    this.unwritable = unwritable;
  }

  // ------------------------------------------------------------------------------------- the apply thread

  /**
   * {@linkplain Applier#apply Applies} entries.
   *
   * @param sizeBytes of their commands
   * @param atOnce whether they are to be written before this returns in any case
   */
  public List<Applied> apply(List<Committed> entries, long sizeBytes, boolean atOnce) {
    try (ShortLock _ = lock.hold()) {
      isTorn = true;
      List<Applied> events = applier.gather(entries);
      isTorn = false;
      isAhead = true;
      bytes += sizeBytes;
      if (wasRead) {
        wasRead = false;
        eagerBatches = AFTER_A_READ;
      }
      if (atOnce || eagerBatches > 0) {
        eagerBatches = Math.max(0, eagerBatches - 1);
        write();
      }
      return events;
    }
  }

  /** Writes the batch if it is large. For when those who wait for the last entries have been told. */
  public void writeIfLarge() {
    try (ShortLock _ = lock.hold()) {
      if (bytes >= MAX_BYTES || applier.hasGatheredMuch()) {
        write();
      }
    }
  }

  // ------------------------------------------------------------------------------------------- any thread

  /**
   * The store has all that was applied when this returns.
   *
   * @throws StorageException if it cannot be written, or the applier has failed
   */
  public void write() {
    if (!isAhead) {
      return;
    }
    try (ShortLock _ = lock.hold()) {
      if (isAhead && isTorn) {
        throw new StorageException(StorageException.Kind.CLOSED, "the state is closed, since an entry of the log could not be applied");
      }
      if (isAhead) {
        applier.write();
        bytes = 0;
        isAhead = false;
      }
    }
  }

  /** Whether the calling thread applies or writes just now. */
  public boolean isInUseHere() {
    return lock.isHeldByCurrentThread();
  }

  /** The store for all but the applier. */
  public StateStore store() {
    return store(_ -> {});
  }

  /** The same; {@code failed} hears first of a read that fails, on its thread, and may throw something else. */
  public StateStore store(Consumer<StorageException> failed) {
    return new Current(failed);
  }

  private final class Current implements StateStore {
    private final Consumer<StorageException> failed;

    Current(Consumer<StorageException> failed) {
      this.failed = failed;
    }

    private void catchUp() {
      if (!wasRead) {
        wasRead = true;
      }
      if (!isAhead || WALKS.isBound()) {
        return;
      }
      try {
        OpenBatch.this.write();
      } catch (StorageException e) {
        // Whoever has closed it knows.
        if (e.kind() != StorageException.Kind.CLOSED && !wasUnwritable.getAndSet(true)) {
          unwritable.accept(e);
        }
        throw e;
      }
    }

    private void walk(Runnable walk) {
      try {
        catchUp();
        ScopedValue.where(WALKS, OpenBatch.this).run(walk);
      } catch (StorageException e) {
        failed.accept(e);
        throw e;
      }
    }

    @Override
    public byte @Nullable [] get(byte[] key) {
      try {
        catchUp();
        return store.get(key);
      } catch (StorageException e) {
        failed.accept(e);
        throw e;
      }
    }

    @Override
    public void scan(byte[] from, byte[] to, Visitor visitor) {
      walk(() -> store.scan(from, to, visitor));
    }

    @Override
    public void scanBackwards(byte[] from, byte[] to, Visitor visitor) {
      walk(() -> store.scanBackwards(from, to, visitor));
    }

    @Override
    public void leap(byte[] from, byte[] to, Leaper visitor) {
      walk(() -> store.leap(from, to, visitor));
    }

    @Override
    public View view() {
      catchUp();
      return store.view();
    }

    @Override
    public void flush() {
      catchUp();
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
      throw new UnsupportedOperationException("the store is closed by whoever has opened it");
    }
  }
}
