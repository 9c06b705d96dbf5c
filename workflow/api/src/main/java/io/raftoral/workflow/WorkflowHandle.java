package io.raftoral.workflow;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client-side handle to a workflow run, which this or any other client may have started. Handles
 * are thread-safe.
 *
 * <p>Prefer the type-safe handles that {@code client.start(Checkout::run, …)} and {@link
 * RunClient#find} return.
 */
public interface WorkflowHandle<O extends @Nullable Object> extends Watchable {
  /** Returns the workflow ID. */
  String id();

  /**
   * Returns the {@linkplain RunSummary#run number} of the run that the start returned; 0 if this
   * handle did not come from a start.
   */
  long startedRun();

  /**
   * Waits for the run to end, up to the client's default timeout, and returns its result. A start's
   * handle follows continuations and restarts, but not the reuse of its ID.
   *
   * @throws WorkflowFailedException if the run failed
   * @throws StillRunningException if the run did not end in time; it keeps running
   * @throws RequestOutcomeUnknownException if no node could be reached
   */
  O result();

  /** Waits up to {@code timeout} for the run to end and returns its result. */
  O result(Duration timeout);

  /**
   * Waits without a time limit for the run to end and returns its result.
   *
   * @throws WorkflowFailedException if the run failed
   * @throws StillRunningException if the run is blocked on every node; the exception gives the
   *     reason
   * @throws RequestOutcomeUnknownException if no node responded for five minutes, or the thread was
   *     interrupted
   */
  default O awaitResult() {
    return LongWaits.untilEnd(this::result);
  }

  /**
   * Sends a signal to the run; see {@link RunClient#signal}. The signal is delivered once, even if
   * the client retries internally. If your code may repeat the call, use the overload with a
   * request ID.
   *
   * @param value the signal's value, sent as JSON, or null for none
   */
  default void signal(String signal, @Nullable Object value) {
    signal(signal, UUID.randomUUID().toString(), value);
  }

  /**
   * Sends a signal to the run idempotently: calls with the same request ID deliver it only once.
   */
  void signal(String signal, String requestId, @Nullable Object value);

  /** Sends an update to the run and returns the handler's result; see {@link RunClient#update}. */
  default <R extends @Nullable Object> R update(
      String update, Class<R> resultClass, @Nullable Object value) {
    return update(update, UUID.randomUUID().toString(), resultClass, value);
  }

  /**
   * Sends an update to the run idempotently and returns the handler's result. Calls with the same
   * request ID return the same result.
   */
  default <R extends @Nullable Object> R update(
      String update, String requestId, Class<R> resultClass, @Nullable Object value) {
    return update(update, requestId, TypeRef.<R>of(resultClass), value);
  }

  /**
   * Returns the result of a query, or the value of the replicated variable with that name; see
   * {@link RunClient#query}.
   */
  default <R extends @Nullable Object> R query(String query, Class<R> resultClass) {
    return query(query, resultClass, null);
  }

  /** Returns the result of a query that takes an argument; see {@link RunClient#query}. */
  default <R extends @Nullable Object> R query(
      String query, Class<R> resultClass, @Nullable Object argument) {
    return query(query, TypeRef.<R>of(resultClass), argument);
  }

  /** Sends an update with a generic result type; see {@link #update(String, Class, Object)}. */
  default <R extends @Nullable Object> R update(
      String update, TypeRef<R> result, @Nullable Object value) {
    return update(update, UUID.randomUUID().toString(), result, value);
  }

  /**
   * Sends an idempotent update with a generic result type; see {@link #update(String, String,
   * Class, Object)}.
   */
  <R extends @Nullable Object> R update(
      String update, String requestId, TypeRef<R> result, @Nullable Object value);

  /**
   * Returns the result of a query with a generic result type; see {@link #query(String, Class,
   * Object)}.
   */
  <R extends @Nullable Object> R query(String query, TypeRef<R> result, @Nullable Object argument);

  /**
   * Requests cancellation of the run. The workflow code receives a {@link
   * WorkflowCancelledException} where it is waiting, and can compensate.
   */
  default void cancel(String reason) {
    cancel(reason, UUID.randomUUID().toString());
  }

  /** Terminates the run immediately, without executing any more workflow code. */
  default void terminate(String reason) {
    terminate(reason, UUID.randomUUID().toString());
  }

  /**
   * Requests cancellation of the run idempotently. Repeating the call with the same request ID does
   * not cancel a later run with the same workflow ID.
   *
   * @param requestId the deduplication ID, 1 to 256 bytes
   */
  void cancel(String reason, String requestId);

  /**
   * Terminates the run immediately, deduplicating by request ID in the same way as {@link
   * #cancel(String, String)}.
   */
  void terminate(String reason, String requestId);

  /** Returns the run's current status and details. */
  RunDescription describe();

  /**
   * Returns a future of {@link #result(Duration)}. The timeout may exceed the client's. {@link
   * RunClient} describes how asynchronous calls behave.
   */
  CompletableFuture<O> resultAsync(Duration timeout);

  /**
   * Sends a signal asynchronously; see {@link #signal(String, String, Object)}. The future
   * completes when the signal is committed.
   */
  CompletableFuture<@Nullable Void> signalAsync(
      String signal, String requestId, @Nullable Object value);

  /** Sends an update asynchronously; see {@link #update(String, String, Class, Object)}. */
  <R extends @Nullable Object> CompletableFuture<R> updateAsync(
      String update, String requestId, Class<R> resultClass, @Nullable Object value);

  /**
   * Queries the run asynchronously; see {@link #query(String, Class, Object)}.
   *
   * @param argument the query's argument, or null for none
   */
  <R extends @Nullable Object> CompletableFuture<R> queryAsync(
      String query, Class<R> resultClass, @Nullable Object argument);
}
