package io.raftoral.workflow.internal.node;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.log.Workers;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.client.Deadline;
import io.raftoral.workflow.internal.engine.runtime.TimerThread;
import io.raftoral.workflow.internal.payload.TransferScope;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Answer.Refusal;
import java.time.Duration;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The threads that serve requests: one timer thread and a few workers that may block on the disk.
 * They are platform threads because a RocksDB call pins its thread, and so that requests are served
 * even if workflows occupy all carrier threads.
 *
 * <p>Request handlers also get their deadlines and backoffs here, so that they are deterministic in
 * the simulator.
 */
final class RequestThreads implements AutoCloseable {
  private static final Logger log = QueuedLog.of(RequestThreads.class);

  /** Threads that may block on the disk. */
  private static final int WORKERS = 2;

  private static final int MAX_WAITING_TRANSFERS = 64;

  /**
   * Aborts a task that is about to use the payload store, so that it can be rerun on {@link
   * #transferWorkers}. The task has had no effect at that point.
   */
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

  static final String INTERNAL_ERROR = "the node failed unexpectedly, see its log: ";

  private final RequestClock clock;
  private final Executor workers;

  /** Serves the requests that need the payload store, so that a slow store delays only these. */
  private final Executor transferWorkers;

  private final StuckWorkers stuckWorkers;
  private final QueryExecutor queries;
  private final StartWindow startWindow = new StartWindow();
  private final Runnable stopThreads;
  private final Supplier<@Nullable Throwable> timerFailure;
  private volatile boolean closed;

  /**
   * Creates the threads.
   *
   * @param name the node's name
   * @param maxWaiting the limit on requests that wait for a worker
   */
  RequestThreads(String name, int maxWaiting) {
    TimerThread timer = new TimerThread(name + "-request-timer");
    Workers pool =
        new Workers(
            WORKERS,
            maxWaiting,
            Thread.ofPlatform().daemon().name(name + "-requests-", 1).factory());
    Workers transferPool =
        new Workers(
            WORKERS,
            MAX_WAITING_TRANSFERS,
            Thread.ofPlatform().daemon().name(name + "-payloads-", 1).factory());
    ExecutorService queryPool =
        Executors.newCachedThreadPool(
            Thread.ofPlatform().daemon().name(name + "-queries-", 1).factory());
    clock = timer::schedule;
    timerFailure = timer::failure;
    workers = pool;
    transferWorkers = transferPool;
    stopThreads =
        () -> {
          timer.close();
          pool.shutdown();
          transferPool.shutdown();
          queryPool.shutdownNow();
        };
    stuckWorkers = new StuckWorkers(pool);
    queries = new QueryExecutor(name, this, queryPool);
    clock.schedule(StuckWorkers.CHECK_MS, this::checkWorkers);
  }

  /** Starts no threads, and runs all tasks on {@code executor}, which must not nest them. */
  RequestThreads(String name, RequestClock clock, Executor executor) {
    this.clock = clock;
    timerFailure = () -> null;
    workers = executor;
    transferWorkers = executor;
    stopThreads = () -> {};
    stuckWorkers = new StuckWorkers(null);
    queries = new QueryExecutor(name, this, executor);
  }

  /** See {@link TimerThread#failure}. */
  @Nullable Throwable failure() {
    return timerFailure.get();
  }

  long nanoTime() {
    return clock.nanoTime();
  }

  Deadline deadlineAfter(long timeoutMs) {
    return Deadline.after(Duration.ofMillis(timeoutMs), clock::nanoTime);
  }

  /** Returns the delay before a retry, given the number of earlier retries. */
  long backoffMs(int retries) {
    return Deadline.pauseMs(retries, clock.jitter());
  }

  private void checkWorkers() {
    stuckWorkers.check();
    clock.schedule(StuckWorkers.CHECK_MS, this::checkWorkers);
  }

  /**
   * Returns an executor for tasks that may block on the disk. It rejects tasks when its queue is
   * full.
   */
  Executor workers() {
    return task -> workers.execute(() -> stuckWorkers.run(null, task));
  }

  StartWindow startWindow() {
    return startWindow;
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
        TransferScope.open(_ -> {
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

  /**
   * Runs a task on the calling thread, unless the request has ended, and responds with its outcome.
   */
  static void complete(CompletableFuture<Answer> answer, Supplier<@Nullable Answer> task) {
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
    clock.schedule(delayMs, task);
  }

  /** Schedules a short, non-blocking task that is cancelled when {@code answer} completes. */
  void schedule(long delayMs, CompletableFuture<?> answer, Runnable task) {
    Futures.whenEnded(answer, clock.schedule(delayMs, task)::cancel);
  }

  /**
   * Completes {@code answer} with the result of {@code fallback} if it is still pending at the
   * deadline.
   */
  void completeAtDeadline(
      Deadline deadline, CompletableFuture<Answer> answer, Supplier<Answer> fallback) {
    schedule(deadline.leftMs(), answer, () -> answer.complete(fallback.get()));
    if (closed) {
      answer.complete(new Answer.Refused(Refusal.UNAVAILABLE, "the node is being stopped"));
    }
  }

  /** Converts {@code failure} into a response for the client. */
  static Answer refusal(Throwable failure) {
    Throwable cause = Futures.unwrap(failure);
    if (cause instanceof RaftoralException expectedFailure) {
      return Answer.Refused.of(expectedFailure);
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
    return new Answer.Refused(Refusal.OUTCOME_UNKNOWN, INTERNAL_ERROR + cause);
  }

  @Override
  public void close() {
    closed = true;
    queries.close();
    stopThreads.run();
  }
}
