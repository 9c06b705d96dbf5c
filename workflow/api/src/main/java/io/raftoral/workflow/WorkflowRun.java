package io.raftoral.workflow;

import java.time.Duration;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A client-side handle to a run of a workflow class. Handles are thread-safe.
 *
 * @param <W> the workflow class
 */
public interface WorkflowRun<W> extends WorkflowCalls<W>, Watchable {
  /** Returns the workflow ID. */
  String id();

  /**
   * Waits for the run to end, up to the client's default timeout, and returns the entry method's
   * result. The result type cannot be inferred from the class, so it is checked at runtime on
   * assignment. Use {@code start(Checkout::run, …)} for a compile-time check.
   *
   * @throws WorkflowFailedException if the run failed
   * @throws StillRunningException if the run did not end in time; it keeps running
   * @throws RequestOutcomeUnknownException if no node could be reached
   */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // Java cannot name the result's type by the class
  <R extends @Nullable Object> R result();

  /** Waits up to {@code timeout} for the run to end and returns its result. */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // Java cannot name the result's type by the class
  <R extends @Nullable Object> R result(Duration timeout);

  /**
   * Waits without a time limit for the run to end and returns its result; see {@link
   * WorkflowHandle#awaitResult()}.
   */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // Java cannot name the result's type by the class
  default <R extends @Nullable Object> R awaitResult() {
    return LongWaits.<R>untilEnd(this::result);
  }

  /**
   * Requests cancellation of the run. The workflow code receives a {@link
   * WorkflowCancelledException} where it is waiting, and can compensate.
   */
  default void cancel(String reason) {
    cancel(reason, UUID.randomUUID().toString());
  }

  /**
   * Requests cancellation of the run idempotently. Repeating the call with the same request ID does
   * not cancel a later run with the same workflow ID.
   *
   * @param requestId the deduplication ID, 1 to 256 bytes
   */
  void cancel(String reason, String requestId);

  /** Returns the run's current status and details. */
  RunDescription describe();

  /** Returns a future of {@link #result(Duration)}; see {@link WorkflowHandle#resultAsync}. */
  <R extends @Nullable Object> CompletableFuture<R> resultAsync(Duration timeout);
}
