package io.raftoral.workflow;

import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Sends signals, queries and updates to a run through method references, so that the compiler
 * checks argument and result types. Handlers with more than three parameters must be called by name
 * with a JSON array, through {@link RunClient#signal}, {@link RunClient#query} or {@link
 * RunClient#update}.
 *
 * <p>The {@code Async} methods cover the most common handler signatures. Call other handlers by
 * name, through a {@link WorkflowHandle}. {@link RunClient} describes how asynchronous calls
 * behave.
 *
 * @param <W> the workflow class
 */
public interface WorkflowCalls<W> {
  /**
   * Sends a signal to a {@link io.raftoral.workflow.annotation.Signal} method. When this method
   * returns, the signal is committed to the run's inbox and survives the failure of any minority of
   * nodes.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} or {@code RUN_ENDED}
   * @throws ConfigurationException if the method is not a signal handler
   */
  default void signal(Entry.NoneVoid<W> signal) {
    signal(signal, requestId());
  }

  /** Sends a signal with one argument; see {@link #signal(Entry.NoneVoid)}. */
  default <A extends @Nullable Object> void signal(Entry.OneVoid<W, A> signal, A argument) {
    signal(signal, requestId(), argument);
  }

  /**
   * Sends a signal idempotently: calls with the same request ID deliver it only once.
   *
   * @param requestId the deduplication ID, 1 to 256 bytes, such as the ID of the event being
   *     forwarded
   */
  void signal(Entry.NoneVoid<W> signal, String requestId);

  /**
   * Sends a signal with one argument idempotently: calls with the same request ID deliver it only
   * once.
   *
   * @param requestId the deduplication ID, 1 to 256 bytes, such as the ID of the event being
   *     forwarded
   */
  <A extends @Nullable Object> void signal(
      Entry.OneVoid<W, A> signal, String requestId, A argument);

  /**
   * Calls a {@link io.raftoral.workflow.annotation.Query} method and returns its result, which
   * reflects everything acknowledged before the call.
   */
  <R extends @Nullable Object> R query(Entry.None<W, R> query);

  /** Calls a query that takes one argument; see {@link #query(Entry.None)}. */
  <A extends @Nullable Object, R extends @Nullable Object> R query(
      Entry.One<W, A, R> query, A argument);

  /**
   * Calls an {@link io.raftoral.workflow.annotation.Update} method and waits for its result.
   *
   * @throws UpdateFailedException if the workflow rejected the update or the handler threw an
   *     exception
   * @throws RequestOutcomeUnknownException if no response arrived in time
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <R extends @Nullable Object> R update(Entry.None<W, R> update) {
    return update(update, requestId());
  }

  /**
   * Calls an update that takes one argument and waits for its result; see {@link
   * #update(Entry.None)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <A extends @Nullable Object, R extends @Nullable Object> R update(
      Entry.One<W, A, R> update, A argument) {
    return update(update, requestId(), argument);
  }

  /** Calls a void update and waits for it to complete; see {@link #update(Entry.None)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default void update(Entry.NoneVoid<W> update) {
    update(update, requestId());
  }

  /**
   * Calls a void update that takes one argument and waits for it to complete; see {@link
   * #update(Entry.None)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <A extends @Nullable Object> void update(Entry.OneVoid<W, A> update, A argument) {
    update(update, requestId(), argument);
  }

  /**
   * Calls an {@link io.raftoral.workflow.annotation.Update} method idempotently and waits for its
   * result. Repeating the call with the same request ID returns the same result and changes
   * nothing.
   *
   * @param requestId the deduplication ID, 1 to 256 bytes
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <R extends @Nullable Object> R update(Entry.None<W, R> update, String requestId);

  /**
   * Calls an update that takes an argument, with a request id; see {@link #update(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object, R extends @Nullable Object> R update(
      Entry.One<W, A, R> update, String requestId, A argument);

  /**
   * Calls an update that returns nothing, with a request id; see {@link #update(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  void update(Entry.NoneVoid<W> update, String requestId);

  /**
   * Calls an update that takes an argument and returns nothing, with a request id; see {@link
   * #update(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object> void update(
      Entry.OneVoid<W, A> update, String requestId, A argument);

  // Methods with several parameters. Their values travel as a JSON array.

  /** Calls a signal that takes two arguments; see {@link #signal(Entry.NoneVoid)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <A extends @Nullable Object, B extends @Nullable Object> void signal(
      Entry.TwoVoid<W, A, B> signal, A first, B second) {
    signal(signal, requestId(), first, second);
  }

  /**
   * Calls a signal that takes two arguments, with a request id; see {@link #signal(Entry.NoneVoid,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object, B extends @Nullable Object> void signal(
      Entry.TwoVoid<W, A, B> signal, String requestId, A first, B second);

  /** Calls a query that takes two arguments; see {@link #query(Entry.None)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object> R query(
      Entry.Two<W, A, B, R> query, A first, B second);

  /** Calls an update that takes two arguments; see {@link #update(Entry.None)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      R update(Entry.Two<W, A, B, R> update, A first, B second) {
    return update(update, requestId(), first, second);
  }

  /**
   * Calls an update that takes two arguments, with a request id; see {@link #update(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object> R update(
      Entry.Two<W, A, B, R> update, String requestId, A first, B second);

  /**
   * Calls an update that takes two arguments and returns nothing; see {@link #update(Entry.None)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <A extends @Nullable Object, B extends @Nullable Object> void update(
      Entry.TwoVoid<W, A, B> update, A first, B second) {
    update(update, requestId(), first, second);
  }

  /** Calls an update that takes two arguments and returns nothing, with a request id. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object, B extends @Nullable Object> void update(
      Entry.TwoVoid<W, A, B> update, String requestId, A first, B second);

  /** Calls a signal that takes three arguments; see {@link #signal(Entry.NoneVoid)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void signal(Entry.ThreeVoid<W, A, B, C> signal, A first, B second, C third) {
    signal(signal, requestId(), first, second, third);
  }

  /**
   * Calls a signal that takes three arguments, with a request id; see {@link
   * #signal(Entry.NoneVoid, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object> void signal(
      Entry.ThreeVoid<W, A, B, C> signal, String requestId, A first, B second, C third);

  /** Calls a query that takes three arguments; see {@link #query(Entry.None)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      R query(Entry.Three<W, A, B, C, R> query, A first, B second, C third);

  /** Calls an update that takes three arguments; see {@link #update(Entry.None)}. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      R update(Entry.Three<W, A, B, C, R> update, A first, B second, C third) {
    return update(update, requestId(), first, second, third);
  }

  /**
   * Calls an update that takes three arguments, with a request id; see {@link #update(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      R update(Entry.Three<W, A, B, C, R> update, String requestId, A first, B second, C third);

  /**
   * Calls an update that takes three arguments and returns nothing; see {@link
   * #update(Entry.None)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      void update(Entry.ThreeVoid<W, A, B, C> update, A first, B second, C third) {
    update(update, requestId(), first, second, third);
  }

  /** Calls an update that takes three arguments and returns nothing, with a request id. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  <A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object> void update(
      Entry.ThreeVoid<W, A, B, C> update, String requestId, A first, B second, C third);

  /** Sends a signal asynchronously; see {@link #signal(Entry.OneVoid, String, Object)}. */
  <A extends @Nullable Object> CompletableFuture<@Nullable Void> signalAsync(
      Entry.OneVoid<W, A> signal, String requestId, A argument);

  /** Calls an update asynchronously; see {@link #update(Entry.One, String, Object)}. */
  <A extends @Nullable Object, R extends @Nullable Object> CompletableFuture<R> updateAsync(
      Entry.One<W, A, R> update, String requestId, A argument);

  /** Calls a query asynchronously; see {@link #query(Entry.None)}. */
  <R extends @Nullable Object> CompletableFuture<R> queryAsync(Entry.None<W, R> query);

  private static String requestId() {
    return UUID.randomUUID().toString();
  }
}
