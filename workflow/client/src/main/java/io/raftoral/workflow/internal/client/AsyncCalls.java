package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.ClientCall;
import io.raftoral.workflow.ClientInterceptor;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes and limits the asynchronous calls of one client.
 *
 * <p>The caller's thread serializes the arguments and enters the interceptors, so both see its
 * state. The request then takes the code path of a blocking call, on a virtual thread of its own.
 * Retries, timeouts, encryption, closing and exceptions therefore cannot differ between the two
 * kinds of call, and no I/O or engine thread ever completes a future that the application holds.
 */
final class AsyncCalls {
  /**
   * The limit on waits for results, and separately on other calls, so that waits leave capacity for
   * the signals that end them. One node accepts that many waits by default.
   */
  static final int MAX_PENDING = 125_000;

  /** Leaves some of the 1,024 requests that a connection carries to waits and blocking calls. */
  static final int MAX_IN_FLIGHT = 512;

  /**
   * An update spends most of its time waiting, possibly for a signal, so updates queue separately.
   */
  private static final int MAX_UPDATES_IN_FLIGHT = 1_000;

  /** Half of the memory that a node has for the requests of all its clients. */
  static final int MAX_PENDING_BYTES = 32 << 20;

  private final List<ClientInterceptor> interceptors;
  private final BooleanSupplier onCallerThread;
  private final int maxPending;
  private final CallQueue calls;
  private final CallQueue updates;
  private final Semaphore callPermits;
  private final Semaphore resultPermits;
  private final Semaphore bytePermits = new Semaphore(MAX_PENDING_BYTES);

  /**
   * Creates the executor of a client.
   *
   * @param onCallerThread see {@link Requester#needsCallerThread}
   * @param maxPending {@link #MAX_PENDING}, except in tests
   */
  AsyncCalls(
      List<ClientInterceptor> interceptors,
      BooleanSupplier onCallerThread,
      Duration timeout,
      int maxPending) {
    this.maxPending = maxPending;
    callPermits = new Semaphore(maxPending);
    resultPermits = new Semaphore(maxPending);
    calls = new CallQueue(MAX_IN_FLIGHT, timeout);
    updates = new CallQueue(MAX_UPDATES_IN_FLIGHT, timeout);
    this.interceptors = List.copyOf(interceptors);
    this.onCallerThread = onCallerThread;
  }

  /**
   * Starts a call. Cancelling or completing the returned future stops it.
   *
   * @param request builds the request, after the interceptors have added their headers
   * @param exchange sends the request and blocks until the result is known
   */
  <R extends Request, T extends @Nullable Object> CompletableFuture<T> submit(
      ClientCall call, Supplier<R> request, Function<R, T> exchange) {
    if (Workflow.isRunning() && !Workflow.isEffect()) {
      throw new IllegalStateException(
          "cannot call a client from workflow code ("
              + call
              + "), because every node and every replay would repeat the call; call the client in a side effect");
    }
    CompletableFuture<T> result = new CompletableFuture<>();
    Supplier<CompletableFuture<T>> next =
        () -> {
          R built = request.get();
          RequestNullCheck.check(built);
          CompletableFuture<T> attempt = execute(call, built, () -> exchange.apply(built));
          // An interceptor may return a dependent future, which would not pass a cancellation on.
          Futures.whenEnded(result, () -> attempt.cancel(false));
          return attempt;
        };
    try {
      Futures.whenDone(intercepted(0, call, next), result::complete, result::completeExceptionally);
    } catch (RuntimeException thrownByInterceptor) {
      result.cancel(false);
      throw thrownByInterceptor;
    }
    return result;
  }

  private <T extends @Nullable Object> CompletableFuture<T> intercepted(
      int index, ClientCall call, Supplier<CompletableFuture<T>> next) {
    return index == interceptors.size()
        ? next.get()
        : interceptors.get(index).interceptAsync(call, () -> intercepted(index + 1, call, next));
  }

  private <T extends @Nullable Object> CompletableFuture<T> execute(
      ClientCall call, Request request, Supplier<T> exchange) {
    try {
      if (onCallerThread.getAsBoolean()) {
        return CompletableFuture.completedFuture(exchange.get());
      }
      Attempt<T> attempt = new Attempt<>(call, request, exchange);
      admit(attempt);
      attempt.start();
      return attempt.future;
    } catch (RuntimeException failure) {
      return CompletableFuture.failedFuture(failure);
    }
  }

  private void admit(Attempt<?> attempt) {
    if (!attempt.permits().tryAcquire()) {
      throw overloaded(
          attempt.call,
          maxPending
              + (attempt.queue == null
                  ? " asynchronous waits for results"
                  : " pending asynchronous calls"));
    }
    if (!bytePermits.tryAcquire(attempt.bytes)) {
      attempt.permits().release();
      throw overloaded(
          attempt.call, (MAX_PENDING_BYTES >> 20) + " MiB in pending asynchronous calls");
    }
  }

  private void release(Attempt<?> attempt) {
    attempt.permits().release();
    bytePermits.release(attempt.bytes);
  }

  private static RefusedException overloaded(ClientCall call, String limit) {
    return new RefusedException(
        RefusedException.Code.OVERLOADED,
        call
            + " was not sent: this client has reached its limit of "
            + limit
            + "; retry when some have completed");
  }

  /** Returns the size of the values in a request. */
  private static long bytesOf(Request request) {
    return switch (request) {
      case Request.Start start -> start.inputJson().length + bytesOf(start.headers());
      case Request.StartAgain again -> bytesOf(again.start()) + again.signalJson().length;
      case Request.Signal signal -> signal.json().length;
      case Request.Query query -> query.argumentJson().length;
      default -> 0;
    };
  }

  private static long bytesOf(Map<String, String> headers) {
    return headers.entrySet().stream()
        .mapToLong(header -> (long) header.getKey().length() + header.getValue().length())
        .sum();
  }

  /** One blocking exchange, including its retries, and the future of its result. */
  private final class Attempt<T extends @Nullable Object> {
    private final CompletableFuture<T> future = new CompletableFuture<>();
    private final ClientCall call;
    private final int bytes;

    /** Null if this attempt waits for a run's result. */
    private final @Nullable CallQueue queue;

    private final Supplier<T> exchange;

    /**
     * Set before this attempt's thread completes the future. From then on the thread may be running
     * the application's callbacks, and must not be interrupted.
     */
    private volatile boolean finished;

    Attempt(ClientCall call, Request request, Supplier<T> exchange) {
      this.call = call;
      this.exchange = exchange;
      queue =
          switch (request) {
            case Request.AwaitEnd ignored -> null;
            case Request.Signal signal when signal.update() -> updates;
            default -> calls;
          };
      // An idle client admits an oversized request, which then fails as too large.
      bytes = (int) Math.min(bytesOf(request), MAX_PENDING_BYTES);
    }

    Semaphore permits() {
      return queue == null ? resultPermits : callPermits;
    }

    void start() {
      Thread thread = Thread.ofVirtual().name("raftoral-client-call").start(this::run);
      Futures.whenEnded(
          future,
          () -> {
            if (!finished) {
              thread.interrupt();
            }
          });
    }

    private void run() {
      Runnable completion = () -> {};
      try {
        if (!future.isDone()) {
          T value = queue == null ? exchange.get() : queue.run(call, exchange);
          completion = () -> future.complete(value);
        }
      } catch (Throwable failure) {
        completion = () -> future.completeExceptionally(failure);
      }
      finished = true;
      // Released first, so that a callback can start the next call of a client at its limit.
      release(this);
      // A redundant completion could still run callbacks, with this thread's interrupt pending.
      if (!future.isDone()) {
        completion.run();
      }
    }
  }
}
