package io.raftoral.workflow.internal.engine.replica;

import io.raftoral.workflow.internal.engine.runtime.ShortLock;

/** A run's lock, for classes that need nothing else of its {@link RunHost}. */
@FunctionalInterface
interface RunLock {
  /** Acquires the lock. Closing the result releases it. */
  ShortLock hold();
}
