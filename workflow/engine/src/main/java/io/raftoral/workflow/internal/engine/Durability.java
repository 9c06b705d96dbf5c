package io.raftoral.workflow.internal.engine;

import io.raftoral.storage.StateStore;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import org.jspecify.annotations.Nullable;

/**
 * Tracks the highest applied index that would survive a power failure, and flushes the state store
 * to advance it. The log is never compacted past that index, so nothing is lost. Flushing bounds
 * how much of the log is reapplied after a restart.
 */
final class Durability {
  private final StateStore store;
  private final EngineRuntime runtime;
  private final long flushBytes;

  private volatile long durableIndex;
  private volatile long writtenIndex;
  private volatile boolean flushing;
  private volatile @Nullable RuntimeException failure;

  /** Bytes applied since the last flush started. Confined to the apply thread. */
  private long unflushedBytes;

  Durability(StateStore store, EngineRuntime runtime, long flushBytes, long durableIndex) {
    this.store = store;
    this.runtime = runtime;
    this.flushBytes = flushBytes;
    this.durableIndex = durableIndex;
    writtenIndex = durableIndex;
  }

  /** Throws if a background flush has failed. The node must then stop. */
  void throwIfFailed() {
    RuntimeException failed = failure;
    if (failed != null) {
      throw new IllegalStateException(
          "the state could not be made durable: " + failed.getMessage(), failed);
    }
  }

  /**
   * Records that the state is applied up to {@code index}. Starts a background flush once enough
   * bytes have accumulated.
   */
  void recordWritten(long index, long moreBytes) {
    writtenIndex = index;
    unflushedBytes += moreBytes;
    if (unflushedBytes >= flushBytes && !flushing) {
      unflushedBytes = 0;
      flushing = true;
      runtime.runInBackground(this::flushInBackground);
    }
  }

  private void flushInBackground() {
    try {
      flush();
    } catch (RuntimeException failed) {
      failure = failed;
    } finally {
      flushing = false;
    }
  }

  /** Flushes synchronously. */
  void flushNow() {
    throwIfFailed();
    flush();
  }

  private void flush() {
    long upTo = writtenIndex;
    store.flush();
    markDurable(upTo);
  }

  /** Records that the state is durable up to {@code index}. */
  synchronized void markDurable(long index) {
    durableIndex = Math.max(durableIndex, index);
    writtenIndex = Math.max(writtenIndex, index);
  }

  long durableIndex() {
    return durableIndex;
  }
}
