package io.raftoral.simulation.disk;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.AbstractExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/**
 * Simulates the thread that moves entries out of the write-ahead log. A task runs in a later event,
 * or synchronously if the log needs another segment before then.
 */
final class SimMover extends AbstractExecutorService {
  private final Consumer<Runnable> later;
  private final Deque<Runnable> waiting = new ArrayDeque<>();
  private boolean opened;
  private boolean moving;
  private boolean dead;

  /** Creates an executor that schedules its tasks with {@code later}. */
  SimMover(Consumer<Runnable> later) {
    this.later = later;
  }

  /** Marks the store as open. Later tasks run asynchronously. */
  void opened() {
    opened = true;
  }

  /** Whether a task is running. */
  boolean isMoving() {
    return moving;
  }

  @Override
  public void execute(Runnable task) {
    boolean urgent = !opened || !waiting.isEmpty();
    waiting.add(task);
    if (urgent) {
      run();
    } else {
      later.accept(this::run);
    }
  }

  private void run() {
    while (!dead && !waiting.isEmpty()) {
      moving = true;
      try {
        waiting.remove().run();
      } finally {
        moving = false;
      }
    }
  }

  @Override
  public void shutdown() {
    dead = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    dead = true;
    return List.copyOf(waiting);
  }

  @Override
  public boolean isShutdown() {
    return dead;
  }

  @Override
  public boolean isTerminated() {
    return dead;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return dead;
  }
}
