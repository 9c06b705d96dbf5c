package io.raftoral.node;

/** A monotonic clock and a timer. The simulator substitutes virtual time. */
@FunctionalInterface
public interface NodeTimer {
  /** Runs a short, non-blocking task after a delay, unless the node stops first. */
  void schedule(long delayMs, Runnable task);

  /** Returns the monotonic time, like {@link System#nanoTime()}. */
  default long nanoTime() {
    return System.nanoTime();
  }
}
