package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.spi.ClientProvider;
import io.raftoral.workflow.internal.spi.Providers;
import java.io.Serializable;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Starts workflows, sends them messages and reads their results. This is the part of {@link
 * RaftoralClient} that application code usually needs.
 *
 * <h2 id="async">Asynchronous calls</h2>
 *
 * <p>Methods block unless their name ends in {@code Async}. Such a method, here or on a handle,
 * serializes its arguments and returns a future of what the blocking method would return or throw.
 * It throws immediately only if an argument is invalid, an interceptor throws, or the caller is
 * workflow code.
 *
 * <ul>
 *   <li>Concurrent calls are unordered, even if one thread makes them.
 *   <li>Each future completes on its own virtual thread, so callbacks may block.
 *   <li>Pending calls are limited in number and size. Beyond a limit, the future fails immediately
 *       with {@link RefusedException.Code#OVERLOADED}.
 *   <li>Cancelling a future stops waiting and retrying. The request may still take effect, and the
 *       run is not cancelled.
 *   <li>Closing a remote client, or the node of an embedded client, fails the pending futures.
 * </ul>
 *
 * <p>These limits apply to asynchronous calls:
 *
 * <ul>
 *   <li>A client has at most 125,000 waits for results, and 125,000 other pending calls with 32 MiB
 *       of arguments. Further calls fail with {@code OVERLOADED}. 100,000 waits use about 700 MiB
 *       of heap, in the client and one node together.
 *   <li>At most 1,000 updates and 512 other calls are in flight at once. Further calls are queued,
 *       and their timeout starts when they are sent.
 * </ul>
 *
 * <h2>Repeated request IDs</h2>
 *
 * <p>After seven days, a request ID is still known while its run is retained, if that is the latest
 * run, the one before it, or one of the last 32 that were restarted or replaced. After an ID reuse,
 * however, a different message may take such an ID, and a redelivery of the earlier one is then
 * refused with {@code ID_IN_USE}. An update that is repeated after its run was deleted is not
 * applied again, and throws {@code RUN_ENDED}.
 *
 * <p>Two values with one request ID are the same request if they differ only in the order of
 * properties or array elements, have the same size in the payload store, or are encrypted with
 * different keys or by a codec without {@code digest}. After an ID reuse, a reordered array is
 * refused, as are different unencrypted bytes in the payload store.
 */
public interface RunClient {

  /**
   * Starts a run, or returns the existing run with this workflow ID. When this method returns, the
   * start is committed and survives the failure of any minority of nodes. Prefer a method
   * reference, as in {@link #start(Entry.One, String, Object)}.
   *
   * @param id the workflow ID: any characters, at most 256 bytes of UTF-8
   * @throws RefusedException with code {@code ID_IN_USE} if a run with this ID has a different type
   *     or input
   */
  default <I, O extends @Nullable Object> WorkflowHandle<O> start(
      WorkflowType<I, O> type, String id, I input) {
    return start(type, id, input, StartOptions.DEFAULT);
  }

  /**
   * Starts a run with the given options. An existing run with this ID keeps its original options.
   */
  <I, O extends @Nullable Object> WorkflowHandle<O> start(
      WorkflowType<I, O> type, String id, I input, StartOptions options);

  /**
   * Starts a run of the newest version of the named workflow type. The input and result are JSON.
   */
  default WorkflowHandle<String> start(String type, String id, String inputJson) {
    return start(type, id, inputJson, StartOptions.DEFAULT);
  }

  /**
   * Starts a run of the newest version of the named workflow type, with the given options. The
   * input and result are JSON.
   */
  WorkflowHandle<String> start(String type, String id, String inputJson, StartOptions options);

  /**
   * Starts a run of a workflow class. The arguments are checked against the entry method before the
   * request is sent. Prefer a method reference, as in {@link #start(Entry.One, String, Object)}.
   *
   * @param workflow a class annotated with {@link
   *     io.raftoral.workflow.annotation.DistributedWorkflow}
   * @param input the arguments of its entry method
   * @throws ConfigurationException if the arguments do not match, or the class is not a workflow
   */
  default <W> WorkflowRun<W> start(Class<W> workflow, String id, @Nullable Object... input) {
    return Providers.annotated().start(this, workflow, id, input);
  }

  /**
   * Starts a run from a reference to a workflow's entry method, such as {@code Checkout::run}. The
   * compiler checks the input and result types.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, R extends @Nullable Object> TypedRun<W, R> start(Entry.None<W, R> entry, String id) {
    return Providers.annotated().start(this, entry, id);
  }

  /**
   * Starts a run from an entry method with one parameter; see {@link #start(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, R extends @Nullable Object> TypedRun<W, R> start(
      Entry.One<W, A, R> entry, String id, A input) {
    return Providers.annotated().start(this, entry, id, input);
  }

  /**
   * Starts a run from an entry method with two parameters; see {@link #start(Entry.None, String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      TypedRun<W, R> start(Entry.Two<W, A, B, R> entry, String id, A first, B second) {
    return Providers.annotated().start(this, entry, id, first, second);
  }

  /**
   * Starts a run from an entry method with three parameters; see {@link #start(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      TypedRun<W, R> start(
          Entry.Three<W, A, B, C, R> entry, String id, A first, B second, C third) {
    return Providers.annotated().start(this, entry, id, first, second, third);
  }

  /**
   * Starts a run from a void entry method with no parameters; see {@link #start(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W> TypedRun<W, @Nullable Void> start(Entry.NoneVoid<W> entry, String id) {
    return Providers.annotated().start(this, entry, id);
  }

  /**
   * Starts a run from a void entry method with one parameter; see {@link #start(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object> TypedRun<W, @Nullable Void> start(
      Entry.OneVoid<W, A> entry, String id, A input) {
    return Providers.annotated().start(this, entry, id, input);
  }

  /**
   * Starts a run from a void entry method with two parameters; see {@link #start(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object>
      TypedRun<W, @Nullable Void> start(
          Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    return Providers.annotated().start(this, entry, id, first, second);
  }

  /**
   * Starts a run from a void entry method with three parameters; see {@link #start(Entry.None,
   * String)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  default <W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      TypedRun<W, @Nullable Void> start(
          Entry.ThreeVoid<W, A, B, C> entry, String id, A first, B second, C third) {
    return Providers.annotated().start(this, entry, id, first, second, third);
  }

  /**
   * Starts a run <a href="#async">asynchronously</a>; see {@link #start(WorkflowType, String,
   * Object)}. Use {@link #with} for start options.
   */
  <I, O extends @Nullable Object> CompletableFuture<WorkflowHandle<O>> startAsync(
      WorkflowType<I, O> type, String id, I input);

  /**
   * Starts a run <a href="#async">asynchronously</a> from an entry method with one parameter and a
   * result. For other entry methods, use {@link #startAsync(Class, String, Object...)}.
   */
  default <W, A extends @Nullable Object, R extends @Nullable Object>
      CompletableFuture<TypedRun<W, R>> startAsync(Entry.One<W, A, R> entry, String id, A input) {
    return Providers.annotated().startAsync(this, entry, id, input);
  }

  /**
   * Starts a run of a workflow class <a href="#async">asynchronously</a>; see {@link #start(Class,
   * String, Object...)}.
   */
  default <W> CompletableFuture<WorkflowRun<W>> startAsync(
      Class<W> workflow, String id, @Nullable Object... input) {
    return Providers.annotated().startAsync(this, workflow, id, input);
  }

  /**
   * Update-with-start: atomically starts a run, unless it exists, and sends it an update. Returns
   * the handler's result. Use {@link #with} for start options; their request ID also deduplicates
   * the update. The run stays started if the update fails.
   *
   * @throws RefusedException as {@link #start(WorkflowType, String, Object)} and {@link #update} do
   * @throws UpdateFailedException if the workflow rejected the update or its handler failed
   */
  <I, R extends @Nullable Object> R startAndUpdate(
      WorkflowType<I, ?> type,
      String id,
      I input,
      String update,
      Class<R> resultClass,
      @Nullable Object value);

  /**
   * Update-with-start for the newest version of the named type, with values as JSON. Methods with
   * several parameters take a JSON array.
   */
  String startAndUpdate(String type, String id, String inputJson, String update, String json);

  /**
   * Update-with-start from method references: {@code startAndUpdate(Cart::run, id, customer,
   * Cart::add, item)}. The entry method may have any result type. See {@link
   * #startAndUpdate(WorkflowType, String, Object, String, Class, Object)}.
   */
  default <W, I extends @Nullable Object, A extends @Nullable Object, R extends @Nullable Object>
      R startAndUpdate(
          Entry.OneVoid<W, I> entry, String id, I input, Entry.One<W, A, R> update, A argument) {
    return this.<R>startAndCall(Providers.annotated().plain(entry, input), id, update, argument);
  }

  /** Update-with-start for an entry method without parameters. */
  default <W, A extends @Nullable Object, R extends @Nullable Object> R startAndUpdate(
      Entry.NoneVoid<W> entry, String id, Entry.One<W, A, R> update, A argument) {
    return this.<R>startAndCall(Providers.annotated().plain(entry), id, update, argument);
  }

  /** Update-with-start for an update without parameters. */
  default <W, I extends @Nullable Object, R extends @Nullable Object> R startAndUpdate(
      Entry.OneVoid<W, I> entry, String id, I input, Entry.None<W, R> update) {
    return this.<R>startAndCall(Providers.annotated().plain(entry, input), id, update);
  }

  @SuppressWarnings("TypeParameterUnusedInFormals") // the reference's type says what it returns
  private <R extends @Nullable Object> R startAndCall(
      AnnotatedClasses.PlainStart start,
      String id,
      Serializable update,
      @Nullable Object... arguments) {
    AnnotatedClasses.PlainHandler handler = Providers.annotated().handler(update, "UPDATE");
    if (!(this instanceof ClientProvider.JsonCalls calls)) {
      throw new UnsupportedOperationException("this client does not support update-with-start");
    }
    String json = handler.encodeArguments(id, arguments);
    return handler.<R>decodeResult(
        id, calls.startAndUpdateJson(start.type(), id, start.input(), handler.name(), json));
  }

  /**
   * Starts a background job, or returns the existing one with this ID. The nodes must have
   * registered it with {@link TaskType#asJob}. A job is a run, so {@link #with} can give it a
   * delay, a queue or a timeout.
   */
  default <I, O extends @Nullable Object> WorkflowHandle<O> startJob(
      TaskType<I, O> job, String id, I input) {
    return start(
        job.jobType((context, ignored) -> {
          throw new IllegalStateException("a client does not execute jobs");
        }),
        id,
        input);
  }

  /**
   * Returns a client that applies the given options to every start that has no explicit options.
   * Example: {@code client.with(StartOptions.DEFAULT.withSignal("add", item)).start(Cart::run,
   * id)}.
   */
  RunClient with(StartOptions options);

  /**
   * Returns a handle to an existing run of a workflow class, without checking that the run exists.
   */
  default <W> WorkflowRun<W> find(Class<W> workflow, String id) {
    return Providers.annotated().find(this, workflow, id);
  }

  /**
   * Returns a handle to an existing run, without checking that the run exists. Prefer {@link #find}
   * if you have the workflow class.
   */
  <O extends @Nullable Object> WorkflowHandle<O> handle(String id, Class<O> resultClass);

  /**
   * Returns a handle to an existing run that provides the result as JSON. Does not check that the
   * run exists.
   */
  WorkflowHandle<String> handle(String id);

  /** Returns a handle to an existing run with a generic result type. */
  <O extends @Nullable Object> WorkflowHandle<O> handle(String id, TypeRef<O> result);

  /**
   * Sends a signal to a run. When this method returns, the signal is committed to the run's inbox
   * and survives the failure of any minority of nodes.
   *
   * @param requestId the deduplication ID, 1 to 256 bytes; calls with the same ID deliver the
   *     signal only once
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} or {@code RUN_ENDED}
   */
  void signal(String id, String signal, String requestId, String json);

  /**
   * Sends an update to a run and returns the handler's result as JSON.
   *
   * @throws UpdateFailedException if the workflow rejected the update or its handler failed
   * @throws RequestOutcomeUnknownException if no response arrived in time; retry with the same
   *     request ID to wait for it again
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW}, or {@code RUN_ENDED} if the run
   *     ended without responding
   */
  String update(String id, String update, String requestId, String json);

  /**
   * Queries a run, with the argument and result as JSON. The result is computed from committed
   * state that includes everything acknowledged before the call.
   *
   * @param query the name of a query handler or of a replicated variable
   */
  String query(String id, String query, String json);

  /**
   * Long-polls the assignments of a replicated variable as JSON. {@link Watchable#watch(String,
   * Class, String)} describes the cursor and the exceptions.
   *
   * @param wait how long to wait if there is no assignment after the cursor; may be zero
   */
  ChangePage changes(String id, String variable, String cursor, Duration wait);

  /**
   * Delivers the result of a {@link Completion}. When this method returns, the response is
   * committed. Repeating the same response has no effect.
   *
   * @param token the value of {@link Completion#token}
   * @param result the result, sent as JSON
   * @throws RefusedException with code {@code BAD_REQUEST} if the token or the result is malformed,
   *     {@code ID_IN_USE} if the completion already has a different response, {@code RUN_ENDED} or
   *     {@code UNKNOWN_WORKFLOW}
   */
  void complete(String token, Object result);

  /**
   * Delivers the result of a completion as JSON, which must not be {@code null}; see {@link
   * #complete}.
   */
  void completeJson(String token, String resultJson);

  /**
   * Fails a completion: {@link Completion#await} throws a {@link SideEffectFailedException} with
   * the message. See {@link #complete}.
   */
  void fail(String token, String message);

  /**
   * Requests cancellation of a run and returns once the request is committed. The workflow code
   * receives a {@link WorkflowCancelledException} where it is waiting, and can compensate.
   */
  void cancel(String id, String reason);

  /**
   * Requests cancellation of a run idempotently; see {@link #cancel(String, String)}. Repeating the
   * call with the same request ID does not cancel a later run with the same workflow ID.
   */
  void cancel(String id, String reason, String requestId);

  /** Terminates a run immediately, without executing any more workflow code. */
  void terminate(String id, String reason);

  /**
   * Terminates a run immediately, deduplicating by request ID; see {@link #terminate(String,
   * String)}.
   */
  void terminate(String id, String reason, String requestId);
}
