package io.raftoral.raft.driver;

/**
 * Provides a driver's threads and clocks. Production code uses {@link DriverThread}, and the
 * simulator uses an event queue.
 */
public interface DriverHost {

  /**
   * Asks the host to call {@link RaftDriver#pump()} soon, because inputs are waiting. It is called
   * on any thread, at most once between two pumps, and must not pump within the call.
   */
  void wake();

  /**
   * Asks the host to call {@link RaftDriver#pump()} within the given time, even if no input
   * arrives. It is called during a pump, and again in the next pump if still needed. If the host
   * ignores it, the pending work is delayed until the next tick.
   */
  default void wakeWithin(long nanos) {}

  /**
   * Schedules an apply task to run outside the driver loop, and never within this call. The tasks
   * of one group run sequentially in submission order, and each sees the effects of the previous
   * one. The driver has only a few tasks outstanding.
   */
  void runApply(long group, Runnable task);

  /**
   * Schedules a background task, such as reading or storing a snapshot or flushing the state. It
   * runs outside the driver loop and, if possible, concurrently with the tasks of {@link
   * #runApply}. The tasks of one group run sequentially in submission order.
   */
  default void runBackground(long group, Runnable task) {
    runApply(group, task);
  }

  /** Returns the time of a monotonic clock in nanoseconds, like {@link System#nanoTime()}. */
  long nanoTime();

  /**
   * Returns the wall-clock time in milliseconds since the Unix epoch. This clock may be wrong or be
   * adjusted at any time. Unlike most monotonic clocks, it keeps running while the machine is
   * suspended. It also tells which of two bootstraps of a group is the earlier. The default serves
   * neither purpose.
   */
  default long nowMs() {
    return nanoTime() / 1_000_000;
  }

  /**
   * Reports that the driver has stopped permanently because continuing would be unsafe. The node
   * must stop too. It is called once, on the loop thread.
   *
   * @param cause states what happened, to which group, and what to do
   */
  void failed(Throwable cause);

  /**
   * Reports a condition that needs an operator, but does not stop the driver. It must not block.
   */
  default void warn(String message) {}

  /** Returns the name by which operators know a member. */
  default String nodeName(long node) {
    return "node " + node;
  }
}
