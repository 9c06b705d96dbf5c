package io.raftoral.workflow.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.log.Workers;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.client.Deadline;
import io.raftoral.workflow.payload.TransferScope;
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
 * The threads that serve requests: one timer thread and a few workers that may block on the disk.
 * They are platform threads because a RocksDB call pins its thread, and so that requests are served
 * even if workflows occupy all carrier threads.
 */
final class RequestThreads implements AutoCloseable {
  private static final Logger log = QueuedLog.of(RequestThreads.class);

  /** Threads that may block on the disk. */
  private static final int WORKERS = 2;

  private static final int MAX_WAITING_TRANSFERS = 64;

  /** Abandons a task that is about to use the payload store. It has had no effect so far. */
  private static final class NeedsTransfer extends RuntimeException {
    private static final long serialVersionUID = 1L;

    NeedsTransfer() {
      super(null, null, false, false);
    }
  }

  /** The response to a request that was not executed because the worker queue is full. */
  static final Answer.Refused OVERLOADED =
      new Answer.Refused(
          Refusal.OVERLOADED, "too many requests are queued on this node: try again later");

  private final ScheduledThreadPoolExecutor timer;
  private final Workers workers;

  /** Serves the requests that need the payload store, so that a slow store delays only these. */
  private final Workers transferWorkers;

  private final StuckWorkers stuckWorkers;
  private final QueryExecutor queries;

  /**
   * Acquires the timer's lock on behalf of virtual threads. The request limits bound its queue:
   * each request has only a few timers at once.
   */
  private final Workers timerDelegate;

  /**
   * Creates the threads.
   *
   * @param name the node's name
   * @param maxWaiting the limit on requests that wait for a worker
   */
  RequestThreads(String name, int maxWaiting) {
    timer =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name(name + "-request-timer").factory());
    timer.setRemoveOnCancelPolicy(true);
    timer.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
    workers =
        new Workers(
            WORKERS,
            maxWaiting,
            Thread.ofPlatform().daemon().name(name + "-requests-", 1).factory());
    timerDelegate =
        Workers.occasional(
            Integer.MAX_VALUE,
            Thread.ofPlatform().daemon().name(name + "-request-timer-setter").factory());
    transferWorkers =
        new Workers(
            WORKERS,
            MAX_WAITING_TRANSFERS,
            Thread.ofPlatform().daemon().name(name + "-payloads-", 1).factory());
    stuckWorkers = new StuckWorkers(workers);
    queries = new QueryExecutor(name, this);
    var _ =
        timer.scheduleWithFixedDelay(
            stuckWorkers::check,
            StuckWorkers.CHECK_MS,
            StuckWorkers.CHECK_MS,
            TimeUnit.MILLISECONDS);
  }

  /**
   * Returns an executor for tasks that may block on the disk. It rejects tasks when its queue is
   * full.
   */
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

  /**
   * Runs {@code task} on a worker and completes {@code answer} with its result, unless that is
   * null.
   */
  void submit(CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    if (!trySubmit(answer, task)) {
      answer.complete(OVERLOADED);
    }
  }

  /**
   * Runs {@code task} like {@link #submit}, but returns false without running it if the queue is
   * full.
   */
  boolean trySubmit(CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    return trySubmit(null, answer, task);
  }

  /** Tries to run {@code task} on a worker, with a key for {@link StuckWorkers#location}. */
  boolean trySubmit(
      @Nullable Object key, CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    try {
      workers.execute(
          () -> stuckWorkers.run(key, () -> complete(answer, () -> runOrHandOver(answer, task))));
      return true;
    } catch (RejectedExecutionException e) {
      return false;
    }
  }

  private @Nullable Answer runOrHandOver(
      CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    try (TransferScope _ =
        TransferScope.open(
            _ -> {
              throw new NeedsTransfer();
            })) {
      return task.get();
    } catch (NeedsTransfer _) {
      try {
        transferWorkers.execute(() -> complete(answer, task));
        return null;
      } catch (RejectedExecutionException full) {
        // The task reports the refusal, since it knows whether an earlier attempt may have
        // succeeded.
        try (TransferScope _ = TransferScope.open(RequestThreads::refuseTransfer)) {
          return task.get();
        }
      }
    }
  }

  private static void refuseTransfer(int bytes) {
    throw new RefusedException(
        RefusedException.Code.OVERLOADED,
        "too many requests wait for the payload store to transfer "
            + bytes
            + " more bytes: try again later");
  }

  private static void complete(CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
    try {
      Answer result = answer.isDone() ? null : task.get();
      if (result != null) {
        answer.complete(result);
      }
    } catch (RuntimeException | Error e) {
      // A user's input class may throw an Error, and the caller should get a response then too.
      answer.complete(refusal(e));
    }
  }

  /** Schedules a short, non-blocking task. It does not run if the node stops first. */
  void schedule(long delayMs, Runnable task) {
    schedule(delayMs, new CompletableFuture<>(), task);
  }

  /** Schedules a short, non-blocking task that is cancelled when {@code answer} completes. */
  void schedule(long delayMs, CompletableFuture<?> answer, Runnable task) {
    // A stopping node has already failed its pending requests, so a rejected task needs no
    // handling.
    scheduleTimer(delayMs, answer, task, () -> {});
  }

  /**
   * Completes {@code answer} with the result of {@code fallback} if it is still pending at the
   * deadline.
   */
  void completeAtDeadline(
      Deadline deadline, CompletableFuture<Answer> answer, Supplier<Answer> fallback) {
    scheduleTimer(
        deadline.leftMs(),
        answer,
        () -> answer.complete(fallback.get()),
        () ->
            answer.complete(new Answer.Refused(Refusal.UNAVAILABLE, "the node is being stopped")));
  }

  private void scheduleTimer(
      long delayMs, CompletableFuture<?> answer, Runnable task, Runnable stopped) {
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

  /**
   * Runs {@code action} on a platform thread. The apply and network threads also take the timer's
   * lock, and must not queue behind a virtual thread that is waiting for a carrier.
   */
  private void onPlatformThread(Runnable action) {
    try {
      if (Thread.currentThread().isVirtual()) {
        timerDelegate.execute(action);
        return;
      }
    } catch (RejectedExecutionException e) {
      log.debug("A timer was scheduled or cancelled while the node is stopping");
    }
    action.run();
  }

  /** Converts {@code failure} into a response for the client. */
  static Answer refusal(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (cause instanceof RaftoralException known) {
      return Answer.Refused.of(known);
    }
    if (cause instanceof CancellationException) {
      return new Answer.Refused(Refusal.UNAVAILABLE, "the request was cancelled");
    }
    if (cause instanceof RejectedExecutionException) {
      // A future's continuation was rejected by the workers, so nothing was executed.
      return OVERLOADED;
    }
    // A bug in Raftoral. The request may have been executed, and the client cannot fix the cause.
    log.error("A request failed in an unexpected way", cause);
    return new Answer.Refused(
        Refusal.OUTCOME_UNKNOWN, "the node failed unexpectedly, see its log: " + cause);
  }

  @Override
  public void close() {
    timer.shutdownNow();
    workers.shutdown();
    transferWorkers.shutdown();
    queries.close();
    timerDelegate.shutdown();
  }
}
