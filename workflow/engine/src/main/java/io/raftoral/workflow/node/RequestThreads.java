package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.log.Workers;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.client.Deadline;
import io.raftoral.workflow.wire.Answer;
import io.raftoral.workflow.wire.Answer.Refusal;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The threads on which requests are served: one that keeps time, and a few that may block on the disk. Platform
 * threads, because RocksDB holds its thread, and so that no workflow that hogs the carriers of virtual threads stops the
 * serving.
 */
final class RequestThreads implements AutoCloseable {
  private static final Logger log = QueuedLog.of(RequestThreads.class);

  /** Threads that may block on the disk. */
  private static final int WORKERS = 2;

  /** Nothing was done. */
  static final Answer.Refused OVERLOADED =
      new Answer.Refused(Refusal.OVERLOADED, "too many requests wait on this node: try again a little later");

  private final ScheduledThreadPoolExecutor timer;
  private final Workers workers;
  private final StuckWorkers stuckWorkers;
  private final QueryExecutor queries;

  /** Takes the timer's lock in the place of virtual threads. Bounded as requests are: each has a few timers at a time. */
  private final Workers setter;

  /**
   * Threads of a node.
   *
   * @param name of the node
   * @param maxWaiting requests that wait for a thread
   */
  RequestThreads(String name, int maxWaiting) {
    timer = new ScheduledThreadPoolExecutor(1, Thread.ofPlatform().daemon().name(name + "-request-timer").factory());
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    workers = new Workers(WORKERS, maxWaiting, Thread.ofPlatform().daemon().name(name + "-requests-", 1).factory());
    setter = Workers.occasional(Integer.MAX_VALUE, Thread.ofPlatform().daemon().name(name + "-request-timer-setter").factory());
    stuckWorkers = new StuckWorkers(workers);
    queries = new QueryExecutor(name, this);
    var _ = timer.scheduleWithFixedDelay(stuckWorkers::check, StuckWorkers.CHECK_MS, StuckWorkers.CHECK_MS, TimeUnit.MILLISECONDS);
  }

  /** For what may block on the disk. Rejects more than the bound. */
  Executor workers() {
    return task -> workers.execute(() -> stuckWorkers.run(null, task));
  }

  /** Runs the code of queries. */
  QueryExecutor queries() {
    return queries;
  }

  /** Knows which request threads are stuck in application code. */
  StuckWorkers stuckWorkers() {
    return stuckWorkers;
  }

  /** Runs {@code task} on a thread that may block; what it returns is the answer, unless that is null. */
  void work(CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    if (!tryWork(answer, task)) {
      answer.complete(OVERLOADED);
    }
  }

  /** Runs {@code task} in the same way; false, and nothing was done, if too many requests wait for a thread. */
  boolean tryWork(CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    return tryWork(null, answer, task);
  }

  /** The same, with a key for {@link StuckWorkers#location}. */
  boolean tryWork(@Nullable Object key, CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    try {
      workers.execute(() -> stuckWorkers.run(key, () -> complete(answer, task)));
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  private static void complete(CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    try {
      Answer result = answer.isDone() ? null : task.get();
      if (result != null) {
        answer.complete(result);
      }
    } catch (RuntimeException | Error e) {
      // Errors too: the code of a user's input class may throw them, and the caller should not wait in vain.
      answer.complete(refusal(e));
    }
  }

  /** Runs a short task that does not block, later; not at all if the node stops before. */
  void later(long delayMs, Runnable task) {
    later(delayMs, new CompletableFuture<>(), task);
  }

  /** The same, unless {@code answer} is complete by then. */
  void later(long delayMs, CompletableFuture<?> answer, Runnable task) {
    // A node that stops has answered everything that was pending.
    set(delayMs, answer, task, () -> {});
  }

  /** Completes {@code answer} with what {@code fallback} returns, if it has not been completed by then. */
  void atDeadline(Deadline deadline, CompletableFuture<Answer> answer, Supplier<Answer> fallback) {
    set(
        deadline.leftMs(),
        answer,
        () -> answer.complete(fallback.get()),
        () -> answer.complete(new Answer.Refused(Refusal.UNAVAILABLE, "the node is being stopped")));
  }

  private void set(long delayMs, CompletableFuture<?> answer, Runnable task, Runnable stopped) {
    onPlatformThread(
        () -> {
          try {
            Future<?> waiting = timer.schedule(task, delayMs, TimeUnit.MILLISECONDS);
            Futures.whenEnded(answer, () -> onPlatformThread(() -> waiting.cancel(false)));
          } catch (RejectedExecutionException e) {
            stopped.run();
          }
        });
  }

  /** The apply thread and the network's take the timer's lock. They must not stand behind a thread that waits for a carrier. */
  private void onPlatformThread(Runnable action) {
    try {
      if (Thread.currentThread().isVirtual()) {
        setter.execute(action);
        return;
      }
    } catch (RejectedExecutionException e) {
      log.debug("A timer is set or called off while the node stops");
    }
    action.run();
  }

  /** What a client is told of {@code failure}. */
  static Answer refusal(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (cause instanceof RaftoralException known) {
      return Answer.Refused.of(known);
    }
    if (cause instanceof CancellationException) {
      return new Answer.Refused(Refusal.UNAVAILABLE, "the request was called off");
    }
    if (cause instanceof RejectedExecutionException) {
      // Futures that go on upon the workers fail so: nothing was done.
      return OVERLOADED;
    }
    // A defect of ours. It is unknown how far the request came, and the client cannot do anything about it.
    log.error("A request failed in an unexpected way", cause);
    return new Answer.Refused(Refusal.OUTCOME_UNKNOWN, "the node failed unexpectedly, see its log: " + cause);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    workers.shutdown();
    queries.close();
    setter.shutdown();
  }
}
