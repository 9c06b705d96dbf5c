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
  volatile @Nullable CountDownLatch hang;
  final CountDownLatch hanging = new CountDownLatch(1);
  private final LogBackend below;

  FaultyBackend(LogBackend below) {
    this.below = below;
  }

  @Override
  public void append(RawBatch batch) {
    fail(failingAppends, "append");
    below.append(batch);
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
    below.sync();
  }

  private static void fail(AtomicInteger times, String what) {
    if (times.getAndUpdate(n -> Math.max(0, n - 1)) > 0) {
      throw new StorageException(
          StorageException.Kind.IO, "injected: " + what + ": Input/output error");
    }
  }

  @Override
  public StoredLogs stored() {
    return below.stored();
  }

  @Override
  public void rest() {
    below.rest();
  }

  @Override
  public long sizeBytes() {
    return below.sizeBytes();
  }

  @Override
  public void close() {
    below.close();
  }
}
