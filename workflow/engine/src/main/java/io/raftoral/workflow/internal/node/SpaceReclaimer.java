package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.rocksdb.RocksStateStore;
import java.io.IOException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Compacts the state while disk space is low. RocksDB frees the space of deleted runs only after
 * many more writes, which a node that rejects starts never makes. Called by one thread.
 */
final class SpaceReclaimer {
  private static final Logger log = QueuedLog.of(SpaceReclaimer.class);

  private static final long MIN_PAUSE_NANOS = TimeUnit.SECONDS.toNanos(2);

  /** The pause after a compaction, as a multiple of its duration. */
  private static final int PAUSE_FACTOR = 10;

  private final String node;
  private final RocksStateStore state;
  private final NodeEnvironment.DiskSpace space;
  private volatile long dueNanos = System.nanoTime();
  private @Nullable Thread thread;
  private long lastIndex;
  private long lastFreeBytes;

  SpaceReclaimer(String node, RocksStateStore state, NodeEnvironment.DiskSpace space) {
    this.node = node;
    this.state = state;
    this.space = space;
  }

  /** Starts a compaction if it may achieve more than the last one. Closing the store ends it. */
  void startIfDue(long appliedIndex, long freeBytes) {
    if ((thread == null || !thread.isAlive())
        && System.nanoTime() - dueNanos >= 0
        && (appliedIndex != lastIndex || freeBytes > lastFreeBytes)) {
      thread = Thread.ofPlatform().daemon().name(node + "-reclaim").start(this::reclaim);
      lastIndex = appliedIndex;
      lastFreeBytes = freeBytes;
    }
  }

  private void reclaim() {
    long startNanos = System.nanoTime();
    try {
      state.reclaimSpace(this::freeBytes);
    } catch (StorageException e) {
      if (e.kind() != StorageException.Kind.CLOSED) {
        log.warn("Node {} cannot free the disk space of deleted runs: {}", node, e.getMessage());
      }
    }
    long nowNanos = System.nanoTime();
    dueNanos = nowNanos + Math.max(MIN_PAUSE_NANOS, PAUSE_FACTOR * (nowNanos - startNanos));
  }

  private long freeBytes() {
    try {
      return space.usage().freeBytes();
    } catch (IOException unknown) {
      return 0;
    }
  }
}
