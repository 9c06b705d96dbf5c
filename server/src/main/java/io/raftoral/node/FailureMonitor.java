package io.raftoral.node;

import io.raftoral.raft.driver.DriverException;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Fails a node when one of its essential threads has died. A thread that dies because the heap is
 * full can do no more than store its error in a field, so this monitor polls those fields, and
 * repeats its report until there is memory for it.
 */
public final class FailureMonitor implements AutoCloseable {
  private static final long POLL_INTERVAL_NANOS = 200_000_000;

  private record Source(String what, Supplier<@Nullable Throwable> failure) {}

  private final List<Source> sources = new CopyOnWriteArrayList<>();
  private final Consumer<Throwable> onFailure;
  private final Thread thread;
  private volatile boolean closed;

  FailureMonitor(String node, Consumer<Throwable> onFailure) {
    this.onFailure = onFailure;
    thread = Thread.ofPlatform().daemon().name("raftoral-" + node + "-failures").start(this::run);
  }

  /**
   * Adds a component.
   *
   * @param what begins the error message
   * @param failure returns null while the component works; must not block
   */
  public void watch(String what, Supplier<@Nullable Throwable> failure) {
    sources.add(new Source(what, failure));
  }

  private void run() {
    while (!closed) {
      try {
        LockSupport.parkNanos(this, POLL_INTERVAL_NANOS);
        for (Source source : sources) {
          Throwable cause = source.failure().get();
          if (cause != null && !closed) {
            // The + operator links a call site, which can fail permanently without memory.
            onFailure.accept(
                new DriverException(String.join(": ", source.what(), cause.toString()), cause));
            return;
          }
        }
      } catch (OutOfMemoryError e) {
        // The next poll tries again.
      }
    }
  }

  @Override
  public void close() {
    closed = true;
    LockSupport.unpark(thread);
  }
}
