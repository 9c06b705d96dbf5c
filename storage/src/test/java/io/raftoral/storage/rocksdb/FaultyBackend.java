package io.raftoral.storage.rocksdb;

import io.raftoral.storage.StorageException;
import io.raftoral.storage.log.LogBackend;
import io.raftoral.storage.log.StoredLogs;
import io.raftoral.storage.table.RawBatch;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/** A delegating log backend with injectable failures and hangs. */
final class FaultyBackend implements LogBackend {
  final AtomicInteger failingAppends = new AtomicInteger();
  final AtomicInteger failingSyncs = new AtomicInteger();

  /** If set, syncs block until this latch is released. */
  volatile @Nullable CountDownLatch hang;

  /** Released when a sync starts to wait for {@link #hang}. */
  final CountDownLatch hanging = new CountDownLatch(1);

  private final LogBackend delegate;

  FaultyBackend(LogBackend delegate) {
    this.delegate = delegate;
  }

  @Override
  public void append(RawBatch batch) {
    fail(failingAppends, "append");
    delegate.append(batch);
  }

  @Override
  public void sync() {
    CountDownLatch latch = hang;
    if (latch != null) {
      hanging.countDown();
      try {
        latch.await();
      } catch (InterruptedException e) {
        throw new AssertionError(e);
      }
    }
    fail(failingSyncs, "sync");
    delegate.sync();
  }

  private static void fail(AtomicInteger times, String what) {
    if (times.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
      throw new StorageException(
          StorageException.Kind.IO, "injected: " + what + ": Input/output error");
    }
  }

  @Override
  public StoredLogs stored() {
    return delegate.stored();
  }

  @Override
  public void rest() {
    delegate.rest();
  }

  @Override
  public long sizeBytes() {
    return delegate.sizeBytes();
  }

  @Override
  public void close() {
    delegate.close();
  }
}
