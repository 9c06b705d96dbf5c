package io.raftoral.workflow;

import java.io.Serializable;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A client that starts, signals, queries and inspects workflows through any node of a cluster. It
 * retries requests on other nodes when that is safe. The client is thread-safe.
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
 */
public interface RaftoralClient extends AutoCloseable {

  /**
   * Creates a remote client, for use outside the cluster.
   *
   * @param addresses the {@code host:port} addresses of nodes; one reachable node is enough
   * @param timeout the default total timeout of a request
   * @throws ConfigurationException if no address is given or an address is malformed
   */
  static RaftoralClient connect(List<String> addresses, Duration timeout) {
    return connect(ClientOptions.of(addresses).withTimeout(timeout));
  }

  /**
   * Creates a remote client with the given options. It connects on first use.
   *
   * @throws ConfigurationException if an address is malformed, or would be an unencrypted
   *     connection to another host without {@code insecure}
   */
  static RaftoralClient connect(ClientOptions options) {
    return Providers.clients().connect(options);
  }

  /**
   * Like {@link #connect(ClientOptions)}, for a client that exchanges large values through the
   * cluster's payload store, as do its workers.
   */
  static RaftoralClient connect(ClientOptions options, PayloadStore store) {
    return Providers.clients().withPayloadStore(connect(options), store);
  }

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
   * Long-polls the assignments of a replicated variable as JSON. {@link Watchable#watch(String,
   * Class, String)} describes the cursor and the exceptions.
   *
   * @param wait how long to wait if there is no assignment after the cursor; may be zero
   */
  ChangePage changes(String id, String variable, String cursor, Duration wait);

  /**
   * Starts a background job, or returns the existing one with this ID. The nodes must have
   * registered it with {@link TaskType#asJob}. A job is a run, so {@link #with} can give it a
   * delay, a queue or a timeout.
   */
  default <I, O extends @Nullable Object> WorkflowHandle<O> startJob(
      TaskType<I, O> job, String id, I input) {
    return start(
        job.jobType(
            (context, ignored) -> {
              throw new IllegalStateException("a client does not execute jobs");
            }),
        id,
        input);
  }

  /**
   * Returns a client that applies the given options to every start that has no explicit options.
   * Example: {@code client.with(StartOptions.DEFAULT.withSignal("add", item)).start(Cart::run,
   * id)}. The two clients share connections, so closing either closes both.
   */
  RaftoralClient with(StartOptions options);

  /**
   * Returns a client that refuses unknown JSON fields with {@link
   * RefusedException.Code#BAD_REQUEST} instead of ignoring them. Use it for JSON written by people
   * or other programs. The two clients share connections, so closing either closes both.
   */
  RaftoralClient strict();

  /**
   * Returns a client whose requests apply only to one specific run, such as the run that an
   * operator has just inspected. Signals, updates, cancellations, terminations and restarts are
   * refused with {@link RefusedException.Code#RUN_ENDED} if the workflow ID has since been
   * restarted or reused. A continue-as-new successor counts as the same run, except for a restart
   * from a position, because positions belong to one journal.
   *
   * <p>The two clients share connections, so closing either closes both.
   *
   * @param run the run number; see {@link RunSummary#run}
   */
  RaftoralClient forRun(long run);

  /**
   * Returns a client that attributes its operations on runs to the named user. They are recorded
   * under that name in {@link RunDescription#actions}. The cluster does not verify the name, but a
   * node with an access file prefixes it with the name in the client's certificate. The two clients
   * share connections, so closing either closes both.
   *
   * @param somebody the user's name, truncated to 200 characters
   */
  RaftoralClient actingFor(String somebody);

  /**
   * Returns a handle to an existing run of a workflow class, without checking that the run exists.
   */
  default <W> WorkflowRun<W> find(Class<W> workflow, String id) {
    return Providers.annotated().find(this, workflow, id);
  }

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
   * Requests cancellation of a run and returns once the request is committed. The workflow code
   * receives a {@link WorkflowCancelledException} where it is waiting, and can compensate.
   */
  void cancel(String id, String reason);

  /** Terminates a run immediately, without executing any more workflow code. */
  void terminate(String id, String reason);

  /**
   * Requests cancellation of a run idempotently; see {@link #cancel(String, String)}. Repeating the
   * call with the same request ID does not cancel a later run with the same workflow ID.
   */
  void cancel(String id, String reason, String requestId);

  /**
   * Terminates a run immediately, deduplicating by request ID; see {@link #terminate(String,
   * String)}.
   */
  void terminate(String id, String reason, String requestId);

  /**
   * Retries a failed side effect or task now, with the same operation key. In an open run, this
   * ends the step's backoff, or its {@linkplain Effect#thenWait wait for an operator}. A run that
   * the step has ended is restarted just before it.
   *
   * <p>For a finished run, the call is refused in the following cases, because reusing the key
   * would be unsafe. Check the history and restart the run instead.
   *
   * <ul>
   *   <li>Another step ran after the failure, such as a refund. The old key would return the old
   *       receipt without charging.
   *   <li>Every attempt failed with an exception listed in {@code notOn} or {@code notExecutedOn}.
   *       The service may have stored that rejection under the key.
   *   <li>The step is {@code AT_MOST_ONCE}.
   *   <li>The retry would repeat a successful or interrupted step of another branch.
   *   <li>An ancestor has received the failure, and is still open. The message says how to finish
   *       the work.
   *   <li>The run's parent or another ancestor has continued since it received the failure, even if
   *       it only waits or has returned. Recover that ancestor instead. As an exception, a batch
   *       with several children of this type may await the others or return; this client then logs
   *       a warning, because the step takes effect twice if the batch repeats its failed items.
   *   <li>One of the run's children has been cancelled or terminated.
   *   <li>The run was terminated or cancelled. As an exception, you can retry a cancelled run's
   *       last compensation if it failed.
   * </ul>
   *
   * @param step the name of the side effect; empty for all that wait, or have ended the run
   * @throws RefusedException with code {@code BAD_REQUEST} if there is no such step, or if a failed
   *     run cannot safely keep the key
   */
  default void retryStep(String id, String step) {
    retryStep(id, step, UUID.randomUUID().toString());
  }

  /** Retries a step, deduplicating by request ID; see {@link #retryStep(String, String)}. */
  void retryStep(String id, String step, String requestId);

  /**
   * Gives up on a side effect or task that is in a backoff or {@linkplain Effect#thenWait waits for
   * an operator}. The workflow code receives its last failure, and a saga compensates.
   *
   * @param step the name of the side effect
   * @throws RefusedException with code {@code RUN_ENDED}, or {@code BAD_REQUEST} if the step is not
   *     waiting
   */
  default void failStep(String id, String step) {
    failStep(id, step, UUID.randomUUID().toString());
  }

  /** Fails a step, deduplicating by request ID; see {@link #failStep(String, String)}. */
  void failStep(String id, String step, String requestId);

  /**
   * Gives a side effect or task its result without running it, for example because someone has done
   * its work by hand. The step must be in a backoff or {@linkplain Effect#thenWait wait for an
   * operator}. Once this method returns, the call's body never runs again, so a {@code
   * transactions.once} in it writes no rows. A saga compensates the step like any other.
   *
   * @param step the name of the side effect
   * @param result a value with all properties of the step's result type; null exactly if the step
   *     returns nothing
   * @return a warning if an earlier attempt may have taken effect too; otherwise empty
   * @throws RefusedException with code {@code RUN_ENDED}, or {@code BAD_REQUEST} if the result does
   *     not fit, an attempt is in flight, several calls of this name wait, or the run is blocked
   */
  default String completeStep(String id, String step, @Nullable Object result) {
    return completeStep(id, step, "", result, UUID.randomUUID().toString());
  }

  /**
   * Completes one call of a step, deduplicating by request ID; see {@link #completeStep(String,
   * String, Object)}.
   *
   * @param at the call's latest attempt: its {@linkplain HistoryEntry#branch branch} followed by
   *     its position, such as {@code 1.0.4}. The request is refused if another attempt has started
   *     since. Empty for the only waiting call of this name
   */
  String completeStep(String id, String step, String at, @Nullable Object result, String requestId);

  /**
   * Like {@link #completeStep(String, String, String, Object, String)}, with the result as JSON.
   */
  String completeStepJson(String id, String step, String at, String resultJson, String requestId);

  /**
   * Restarts a workflow from a journal position, as a new run with the same ID. This is an operator
   * action, which ends the old run if it is still open. Operations recorded up to the position are
   * kept and not executed again. Signals received after it are redelivered. The new run keeps the
   * original headers and queue, and gets its full timeout again.
   *
   * @param position the last position of the main branch to keep, as shown by {@link #history}; 0
   *     restarts from the beginning
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW}, or {@code BAD_REQUEST} if the
   *     position does not exist or, with {@link Scheduling#THREADS}, parallel branches are active
   *     at that position
   */
  void restart(String id, long position);

  /**
   * Restarts a workflow from a journal position, deduplicating by request ID; see {@link
   * #restart(String, long)}.
   */
  void restart(String id, long position, String requestId);

  /**
   * Restarts a workflow from a journal position, choosing whether later signals are redelivered or
   * dropped. Calls are deduplicated by request ID. See {@link #restart(String, long)}.
   */
  void restart(String id, long position, LaterSignals later, String requestId);

  /**
   * Deletes the latest run of a workflow ID with its history, so that the ID can be started again.
   * Earlier runs of the ID are kept. A client {@linkplain #forRun for one run} deletes that run.
   *
   * <p>The client's own retries never delete a second run. To repeat the call yourself while the ID
   * may be reused, use {@link #delete(String, long)}.
   *
   * @return false if the ID had no run
   * @throws RefusedException as {@link #delete(String, long)} does
   */
  boolean delete(String id);

  /**
   * Deletes one finished run with its history. Safe to repeat: run numbers are never reused. Waits
   * until every attached {@linkplain NodeBuilder#exporter exporter} has the run, and does not
   * delete their copies.
   *
   * @param run its number, {@link RunSummary#run}
   * @return false if the ID had no such run, for example because an earlier call deleted it
   * @throws RefusedException with code {@code BAD_REQUEST} if the run is open, if its parent is
   *     open, or if the latest run of the ID was restarted from it or took over its children
   */
  boolean delete(String id, long run);

  /**
   * Deletes all runs of a workflow ID, and removes their large values from the {@link PayloadStore}
   * without waiting for its backup window. This includes the values of runs that have expired.
   * Backups then lack those values. Exported copies are not deleted. Safe to repeat; do not start
   * the ID until it has returned. For objects that it cannot find after an upgrade, see {@code
   * UPGRADING.md}.
   *
   * @throws RefusedException as {@link #delete(String, long)} does, or if another workflow, such as
   *     the parent, still refers to one of the values
   */
  void erase(String id);

  /**
   * Returns the position from which to {@linkplain #restart(String, long) restart} a run in order
   * to retry its last unhandled failure. This is the position before that side effect's first
   * attempt, or before its saga if earlier steps were compensated. Without such a failure, the
   * position keeps the whole journal.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the caller has to choose a position;
   *     see {@link #restartPlan}
   */
  default long restartPoint(String id) {
    return restartPoint(id, 0);
  }

  /**
   * Returns the {@linkplain #restartPoint(String) restart point} of the run with the given workflow
   * ID and run number.
   */
  default long restartPoint(String id, long run) {
    return restartPlan(id, run).positionOrThrow();
  }

  /**
   * Returns a run's {@linkplain #restartPoint(String) restart point}, whether it is clearly safe,
   * and which steps were undone. Reads the whole journal.
   *
   * @param run the run number, or 0 for the latest run
   */
  default RestartPlan restartPlan(String id, long run) {
    return RestartPoint.plan(this, id, run);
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
   * Returns a run's status and details, reflecting everything acknowledged before the call.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this ID
   */
  RunDescription describe(String id);

  /**
   * Returns the status and details of a specific run of a workflow ID, such as one that has
   * continued as new. Use {@link RunFilter#withWorkflowId} to list the runs of an ID.
   *
   * @param run the run number; see {@link RunSummary#run}
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the run does not exist or is no
   *     longer retained
   */
  RunDescription describe(String id, long run);

  /**
   * Returns the scheduler of a run: {@link Scheduling#COOPERATIVE} or {@link Scheduling#THREADS}.
   *
   * @param run the run number; see {@link RunSummary#run}
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the run does not exist or is no
   *     longer retained
   */
  Scheduling scheduling(String id, long run);

  /**
   * Returns the edition that a run has recorded. It is 3, unless the run started before the upgrade
   * to 0.11.0 and keeps older rules.
   *
   * @param run the run number; see {@link RunSummary#run}
   */
  int edition(String id, long run);

  /**
   * Returns the problems that did not fail a run, such as unhandled messages, oldest first.
   *
   * @param run the run number; see {@link RunSummary#run}
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if the run does not exist or is no
   *     longer retained
   */
  List<RunWarning> warnings(String id, long run);

  /**
   * Returns a page of the runs that match a filter, reflecting everything acknowledged before the
   * call. Normally only the last page is partial. If few of very many runs match, the scan stops
   * after half the client's timeout and returns the matches so far; continue with {@link
   * RunPage#nextPageToken}.
   */
  RunPage list(RunFilter filter);

  /**
   * Searches the serving node's index and returns a page of runs with the total match count. The
   * index supports sorting and stays fast with millions of runs. The node builds it in the
   * background on first use, with about 80 bytes of memory per run. Conditions on variables or
   * stuck runs require a scan, which stops after one second and returns the matches so far.
   */
  RunMatches search(RunSearch search);

  /**
   * Returns the steps that are being retried or wait for an operator, grouped by workflow type,
   * step and exception class. The result has the 100 largest groups, largest first.
   *
   * @throws RefusedException until every member runs release 0.10.0 or later
   */
  List<FailingStepGroup> failingSteps();

  /** Like {@link #failingSteps()}, for the latest run of one workflow. */
  List<FailingStepGroup> failingSteps(String id);

  /**
   * Returns the workflow types registered on the serving node, sorted by name, with the messages
   * that their runs accept.
   */
  List<TypeDescription> types();

  /**
   * Returns run counts and recent activity from the serving node, using the same index as {@link
   * #search}.
   *
   * @param seconds the length of the period to report, at most {@value RunStatistics#MAX_SECONDS}
   */
  RunStatistics statistics(int seconds);

  /**
   * Streams all runs that match a filter, fetching pages lazily. A run that starts or ends during
   * iteration may be omitted.
   */
  default Stream<RunSummary> stream(RunFilter filter) {
    return Pages.contents(
        filter.pageToken(),
        token -> list(filter.withPageToken(token)),
        RunPage::runs,
        RunPage::nextPageToken);
  }

  /**
   * Returns a page of a run's journal, reflecting everything acknowledged before the call.
   *
   * @param pageToken the previous page's {@link HistoryPage#nextPageToken}, empty for the first
   *     page of the ID's current run, or a run number and a dot, such as {@code "17."}, for the
   *     first page of that run
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this ID
   */
  HistoryPage history(String id, String pageToken);

  /**
   * Returns a page of a run's journal with at most {@code limit} entries, which is cheaper for the
   * node.
   *
   * @param limit 1 to {@value HistoryPage#MAX_PAGE_SIZE}
   */
  HistoryPage history(String id, String pageToken, int limit);

  /**
   * Like {@link #history(String, String, int)}, and also returns which worker executed each task.
   */
  HistoryDetails historyDetails(String id, String pageToken, int limit);

  /**
   * Streams a run's entire journal, fetching pages lazily.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no run has this ID; thrown when
   *     the stream is consumed
   */
  default Stream<HistoryEntry> history(String id) {
    return Pages.contents(
        "", token -> history(id, token), HistoryPage::entries, HistoryPage::nextPageToken);
  }

  /**
   * Streams the entire journal of a specific run of a workflow ID, such as one that has continued
   * as new.
   */
  default Stream<HistoryEntry> history(String id, long run) {
    return Pages.contents(
        run + ".", token -> history(id, token), HistoryPage::entries, HistoryPage::nextPageToken);
  }

  /**
   * Returns the state of a run's replica on every node, including what blocks it. Unresponsive
   * nodes are marked as such.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no responding node knows the run
   */
  List<RunReplica> replicas(String id);

  /**
   * Returns the stack traces of a run's threads on its owner, for example to diagnose a hanging
   * side effect. The list is empty if the run is only waiting.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW} if no responding node knows the run
   */
  List<RunThread> threads(String id);

  /**
   * Replays a run's blocked replicas from the journal, on every node. Operators call this after
   * fixing the cause. A replica that diverges again is blocked again. This also releases a
   * quarantined run on every node that is up.
   *
   * @return the state of the replicas afterwards
   */
  List<RunReplica> retry(String id);

  /**
   * Stops executing a run's code on the nodes where it is blocked, until they become its owner.
   * This is an operator action. The nodes still store the run's journal.
   *
   * @return the state of the replicas afterwards
   */
  List<RunReplica> skip(String id);

  /** Replays a run's blocked replica on one node; see {@link #retry(String)}. */
  List<RunReplica> retry(String id, String node);

  /** Stops executing a blocked run's code on one node; see {@link #skip(String)}. */
  List<RunReplica> skip(String id, String node);

  /** Returns the API for managing schedules, which start runs on a recurring basis. */
  Schedules schedules();

  /** Returns the API for resuming workflows after a restore. */
  ClusterRecovery recovery();

  /**
   * Pauses all versions of a workflow type: none of its side effects, tasks or compensations starts
   * until it is {@linkplain #resumeType(String) resumed}. Attempts in flight finish. Starts and
   * messages are still accepted, and timers and run timeouts continue.
   *
   * <p>Returns once the pause is committed. A node that has yet to apply it can still start the
   * steps that were already due. Does nothing if the type is paused.
   *
   * @throws RefusedException with code {@code UNKNOWN_TYPE} if no node has the type
   */
  void pauseType(String type);

  /** Resumes a {@linkplain #pauseType paused} workflow type, and starts all its held steps. */
  default void resumeType(String type) {
    resumeType(type, 0, Duration.ofSeconds(1));
  }

  /**
   * Resumes a {@linkplain #pauseType paused} workflow type, and starts its held steps at a limited
   * rate, oldest first. Steps that become due later are not limited. Call it again to change the
   * rate.
   *
   * @param rate how many held steps may start per {@code period}; 0 for unlimited
   * @param period from one millisecond to one day
   */
  void resumeType(String type, int rate, Duration period);

  /** Returns the workflow types that are paused or still have held steps, ordered by name. */
  List<PausedType> pausedTypes();

  /** Returns the API for managing queues, which limit concurrency and start rates. */
  Queues queues();

  /**
   * Returns a builder for a worker that executes tasks through this client. Close the worker before
   * the client.
   */
  Worker.Builder worker();

  /** Returns the API for inspecting tasks and workers, and for leasing tasks as JSON. */
  Tasks tasks();

  /**
   * Writes an online backup of the cluster that contains everything acknowledged before the call.
   * The nodes keep running. Use {@link NodeBuilder#restore} to create a new cluster from it.
   *
   * @param file the destination, which must not exist; it appears only once the backup is complete
   *     and durable
   * @param stale whether to accept one node's possibly stale state if no majority is available
   * @throws ConfigurationException if the file cannot be written
   * @throws RefusedException if no node can provide a backup
   */
  Backup backup(Path file, boolean stale);

  /**
   * Adds a node to the cluster. Then start the node with {@link NodeBuilder#join}; it becomes a
   * voter once it has caught up. Adding an existing member again has no effect.
   *
   * @param name a name that no current member has
   * @param address the {@code host:port} at which the other nodes reach it
   * @throws RefusedException with code {@code BAD_REQUEST} if the name or address is taken
   */
  default void addNode(String name, String address) {
    addNode(name, address, true);
  }

  /**
   * Adds a node to the cluster as a voter or a learner; see {@link #addNode(String, String)}.
   *
   * @param vote false to add a learner, which replicates but does not vote until {@link
   *     #promoteNode} is called
   */
  void addNode(String name, String address, boolean vote);

  /** Promotes a learner to a voter. Waits up to the client's timeout for it to catch up. */
  void promoteNode(String name);

  /**
   * Permanently removes a node from the cluster, even if it is down. Stop the node afterwards; its
   * data directory cannot be reused, but its name can. A leader transfers leadership before
   * removing itself. Removing a node again has no effect.
   *
   * @throws RefusedException if too many of the remaining nodes are unresponsive to form a majority
   */
  void removeNode(String name);

  /**
   * Changes the address at which other nodes and clients reach a member, before or after it is
   * restarted there. The change needs a quorum; without one, use {@link NodeBuilder#addresses}.
   *
   * @throws RefusedException if the address is in use, or the other voters could not form a
   *     majority
   */
  void updateAddress(String name, String address);

  /**
   * Moves workflows and leadership away from a node until {@link #undrainNode}, also across
   * restarts. The node keeps voting and serving requests, and keeps the work that no other node can
   * take. Returns once the decision is committed; {@link NodeStatus#share()} shows the progress.
   *
   * @throws RefusedException if the node is not a member, or is the last undrained voter
   */
  void drainNode(String name);

  /** Lets a {@linkplain #drainNode drained} node take work again. */
  void undrainNode(String name);

  /**
   * Returns the members that are slow, failing or drained, as the responding node sees them. For
   * nodes that are down, see {@link #clusterStatus()}.
   */
  List<ImpairedNode> impairedNodes();

  /**
   * Lets a node take work although its {@linkplain ReplayCheck#ENFORCE replay check} has failed.
   * Runs that its build cannot replay will block. Other nodes that start with the same build are
   * accepted too, while a node that has accepted it is running.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the node is not a member
   */
  void acceptBuild(String node);

  /**
   * Stops an {@linkplain NodeBuilder#exporter exporter}, so that retention no longer waits for it.
   * Runs that are deleted while it is detached never reach its destination. It stays detached when
   * nodes restart, and is forgotten once no member is configured with it.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the cluster has no such exporter
   */
  void detachExporter(String name);

  /**
   * Resumes a detached exporter at the oldest remaining run that it has not exported.
   *
   * @throws RefusedException with code {@code BAD_REQUEST} if the cluster has no such exporter
   */
  void attachExporter(String name);

  /**
   * Lets an exporter continue without one finished run, such as a run that its destination rejects.
   * Does nothing if the run has been exported.
   *
   * @param name the exporter's name
   * @param id the workflow ID
   * @param run the run number
   * @throws RefusedException if the cluster has no such exporter or finished run
   */
  void skipExport(String name, String id, long run);

  /**
   * Returns the status that each node reports for itself. Unresponsive nodes are marked as such.
   */
  ClusterStatus clusterStatus();

  /**
   * Returns the status of every node, optionally skipping state digests so that it can be polled
   * frequently.
   *
   * @param digests whether each node reads its entire state to compute a fresh digest; if false,
   *     the last digest is reported
   */
  ClusterStatus clusterStatus(boolean digests);

  @Override
  void close();
}
