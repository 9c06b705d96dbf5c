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
  private final Consumer<Runnable> scheduler;
  private final Deque<Runnable> pendingTasks = new ArrayDeque<>();
  private boolean opened;
  private boolean moving;
  private boolean shutDown;

  /** Creates an executor that schedules its tasks with {@code scheduler}. */
  SimMover(Consumer<Runnable> scheduler) {
    this.scheduler = scheduler;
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
    boolean urgent = !opened || !pendingTasks.isEmpty();
    pendingTasks.add(task);
    if (urgent) {
      run();
    } else {
      scheduler.accept(this::run);
    }
  }

  private void run() {
    while (!shutDown && !pendingTasks.isEmpty()) {
      moving = true;
      try {
        pendingTasks.remove().run();
      } finally {
        moving = false;
      }
    }
  }

  @Override
  public void shutdown() {
    shutDown = true;
  }

  @Override
  public List<Runnable> shutdownNow() {
    shutDown = true;
    return List.copyOf(pendingTasks);
  }

  @Override
  public boolean isShutdown() {
    return shutDown;
  }

  @Override
  public boolean isTerminated() {
    return shutDown;
  }

  @Override
  public boolean awaitTermination(long timeout, TimeUnit unit) {
    return shutDown;
  }
}
