package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import io.raftoral.workflow.internal.worker.WorkerRuntime;
import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Runs a worker on platform threads, so that CPU-bound tasks delay neither heartbeats nor the
 * workflows of a node in the same process. The timer thread keeps the JVM alive.
 */
final class ThreadWorkerRuntime implements WorkerRuntime {
  private final Requester requester;
  private final ScheduledThreadPoolExecutor timer =
      new ScheduledThreadPoolExecutor(
          1,
          Thread.ofPlatform().daemon(false).name("raftoral-worker").factory(),
          new ThreadPoolExecutor.DiscardPolicy());

  /** The worker's concurrency bounds the number of threads. */
  private final ExecutorService threads =
      Executors.newCachedThreadPool(
          Thread.ofPlatform().daemon().name("raftoral-task-", 1).factory());

  ThreadWorkerRuntime(Requester requester) {
    this.requester = requester;
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
  }

  @Override
  public long nowMs() {
    return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
  }

  @Override
  public String localNode() {
    return requester.localNode();
  }

  @Override
  public long randomLong() {
    return new SecureRandom().nextLong();
  }

  @Override
  public void schedule(long delayMs, Runnable action) {
    var ignored = timer.schedule(action, delayMs, TimeUnit.MILLISECONDS);
  }

  @Override
  public Runnable spawn(Runnable task) {
    InterruptibleTask interruptible = new InterruptibleTask(task);
    threads.execute(interruptible);
    return interruptible::interrupt;
  }

  /**
   * Delivers an interrupt to its task even before that starts, and never to the thread's next task.
   */
  private static final class InterruptibleTask implements Runnable {
    private final Runnable task;
    private @Nullable Thread thread;
    private boolean interrupted;

    InterruptibleTask(Runnable task) {
      this.task = task;
    }

    @Override
    public void run() {
      attach(Thread.currentThread());
      try {
        task.run();
      } finally {
        attach(null);
      }
    }

    private synchronized void attach(@Nullable Thread current) {
      thread = current;
      if (interrupted) {
        interrupt();
      }
    }

    synchronized void interrupt() {
      interrupted = true;
      if (thread != null) {
        thread.interrupt();
      }
    }
  }

  @Override
  public void sleep(long durationMs) throws InterruptedException {
    Thread.sleep(durationMs);
  }

  @Override
  public CompletableFuture<Answer> send(String address, Request request, long timeoutMs) {
    return requester.askNode(address, request, timeoutMs);
  }

  @Override
  public boolean isDisconnected() {
    return requester.isClosed();
  }

  @Override
  public void await(CompletableFuture<?> future) {
    CountDownLatch done = new CountDownLatch(1);
    var ignored = future.whenComplete((value, failure) -> done.countDown());
    try {
      done.await();
    } catch (InterruptedException interrupted) {
      // The worker finishes its shutdown in the background.
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    timer.shutdown();
    threads.shutdown();
  }
}
