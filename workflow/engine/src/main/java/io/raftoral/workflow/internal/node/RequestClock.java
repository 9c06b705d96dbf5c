package io.raftoral.workflow.internal.node;

import io.raftoral.workflow.internal.engine.runtime.EngineRuntime.Cancellable;
import java.util.concurrent.ThreadLocalRandom;
import java.util.random.RandomGenerator;

/** The time source of request handling, which the simulator replaces. */
public interface RequestClock {
  /** Schedules a short, non-blocking task. It does not run if the node stops first. */
  Cancellable schedule(long delayMs, Runnable task);

  /** Returns the monotonic time. */
  default long nanoTime() {
    return System.nanoTime();
  }

  /** Returns the source of retry jitter for the calling thread. */
  default RandomGenerator jitter() {
    return ThreadLocalRandom.current();
  }
}
