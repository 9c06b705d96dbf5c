package io.raftoral.transport.testing;

/**
 * Imitates a process at its thread limit, for the threads that one class starts. It applies to the
 * creating thread and to those that descend from it.
 */
public final class ThreadLimit implements AutoCloseable {
  private volatile String starter = "";

  @SuppressWarnings("ThreadLocalUsage") // Each test has its own limit.
  private final InheritableThreadLocal<Boolean> hook =
      new InheritableThreadLocal<>() {
        @Override
        protected Boolean childValue(Boolean parent) {
          if (StackWalker.getInstance()
              .walk(frames -> frames.anyMatch(frame -> frame.getClassName().equals(starter)))) {
            throw new OutOfMemoryError("unable to create native thread");
          }
          return parent;
        }
      };

  /** Creates a limit that has not been reached. */
  public ThreadLimit() {
    hook.set(true);
  }

  /** Makes the creation of a thread fail while {@code type} is on the stack. */
  public void reachIn(Class<?> type) {
    starter = type.getName();
  }

  @Override
  public void close() {
    starter = "";
    hook.remove();
  }
}
