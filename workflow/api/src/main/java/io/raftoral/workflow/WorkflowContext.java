package io.raftoral.workflow;

import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Provides the durable operations available to a running workflow. Each operation occupies the next
 * position in the run's journal. The run's owner (the node that executes it) performs the operation
 * once and records the outcome. Other replicas and later replays read the outcome from the journal.
 *
 * <p>Use the context only on the workflow's own thread, and only until the run ends. If the thread
 * is no longer allowed to execute the run, operations throw an {@link Error}, which workflow code
 * must not catch.
 *
 * <p>Prefer an annotated class, which calls the static methods of {@link Workflow}.
 */
public interface WorkflowContext {
  /** Returns the workflow ID with which the run was started. */
  String workflowId();

  /** Returns the name of the run's workflow type. */
  String workflowType();

  /** Returns the version of the workflow type with which this run was started. */
  int workflowVersion();

  /**
   * Returns the run's headers, sorted by name. They are set at the start, or inherited from the
   * parent or the run that this one continues. See {@link StartOptions#withHeader}.
   */
  Map<String, String> headers();

  /**
   * Returns the scheduled time of this run, or empty if it was not started by a schedule. This is
   * the due time, however late the run actually started, or the time at which {@link
   * Schedules#trigger} was called. It is preserved by continue-as-new.
   */
  Optional<Instant> dueTime();

  /**
   * Declares a replicated variable, whose every assignment is recorded as a checkpoint.
   *
   * @param name the variable name in the journal and in {@code describe}
   * @param initial the value before the first assignment; it is not checkpointed
   */
  <T extends @Nullable Object> ReplicatedVar<T> replicated(
      String name, Class<? super T> type, T initial);

  /** Declares a replicated variable of a generic type, such as {@code List<Item>}. */
  <T extends @Nullable Object> ReplicatedVar<T> replicated(String name, TypeRef<T> type, T initial);

  /**
   * Defines a side effect, a call to an external system, which {@link Effect#call()} then executes.
   *
   * @param name the name of the side effect, as seen in the journal and by external systems
   * @param type the result type, or {@code Void.class} if there is no result
   * @param body the code to execute; it runs only on the run's owner
   */
  <T extends @Nullable Object> Effect<T> sideEffect(
      String name, Class<? super T> type, EffectBody<T> body);

  /** Defines a side effect with a generic result type, such as {@code List<Item>}. */
  <T extends @Nullable Object> Effect<T> sideEffect(
      String name, TypeRef<T> type, EffectBody<T> body);

  /**
   * Defines a task: a side effect whose body runs on a {@link Worker}. {@link Effect#call()} then
   * executes it. While no worker is available, the call waits. This wait does not count as an
   * attempt or against an attempt's timeouts.
   *
   * <p>A task has the defaults of any side effect, and needs a time limit on its type or its call.
   */
  <I extends @Nullable Object, O extends @Nullable Object> Effect<O> task(
      TaskType<I, O> type, I input);

  /** Sleeps on a durable timer, which survives restarts and leader changes. Never wakes early. */
  void sleep(Duration duration);

  /**
   * Sleeps on a durable timer until {@code time} in cluster time, or returns immediately if that
   * time has passed.
   */
  default void sleepUntil(Instant time) {
    sleep(Duration.between(now(), time));
  }

  /**
   * Waits until {@code condition} is true. The condition is re-evaluated whenever a handler or
   * another branch has run, so it should depend on state that they modify. It must not modify
   * anything itself.
   *
   * @throws WorkflowCancelledException if the run is cancelled
   */
  void await(BooleanSupplier condition);

  /**
   * Waits up to {@code timeout} for {@code condition} to become true, and returns whether it did.
   */
  boolean await(BooleanSupplier condition, Duration timeout);

  /**
   * Waits until {@code condition} is true or {@code deadline} passes, and returns whether the
   * condition is true.
   */
  default boolean await(BooleanSupplier condition, Instant deadline) {
    return condition.getAsBoolean() || await(condition, Duration.between(now(), deadline));
  }

  /**
   * Returns the value of the next signal with the given name, waiting for one if necessary. Signals
   * are buffered in arrival order. A value that cannot be deserialized as {@code type} is skipped
   * and a warning is logged.
   *
   * @param type the type of the signal's value, or {@code Void.class} if it has none
   * @throws WorkflowCancelledException if the run is cancelled
   */
  <T extends @Nullable Object> T receive(String signal, Class<? super T> type);

  /**
   * Waits up to {@code timeout} for the next signal with the given name. Returns its value, or
   * empty on timeout.
   */
  <T> Optional<T> receive(String signal, Class<T> type, Duration timeout);

  /**
   * Receives the next pending signal with the given name without waiting. Returns its value, or
   * empty if none is pending. Directly after a sleep or a child's result, a signal that has arrived
   * after that event was due is not pending yet.
   */
  <T> Optional<T> poll(String signal, Class<T> type);

  /** Waits for a signal whose value has a generic type; see {@link #receive(String, Class)}. */
  <T extends @Nullable Object> T receive(String signal, TypeRef<T> type);

  /**
   * Waits up to {@code timeout} for a signal whose value has a generic type; see {@link
   * #receive(String, Class, Duration)}.
   */
  <T> Optional<T> receive(String signal, TypeRef<T> type, Duration timeout);

  /**
   * Receives a pending signal whose value has a generic type, without waiting; see {@link
   * #poll(String, Class)}.
   */
  <T> Optional<T> poll(String signal, TypeRef<T> type);

  /**
   * Registers a handler for signals with the given name, including those already pending. Handlers
   * start in arrival order, whenever this branch is waiting for a timer, a condition, a signal, a
   * child, other branches or a side effect. A handler may assign variables, call side effects and
   * wait. No other code of the run executes during its side effects. Prefer a {@code @Signal}
   * method.
   */
  <T extends @Nullable Object> void onSignal(
      String signal, Class<? super T> type, Consumer<T> handler);

  /**
   * Registers a handler for signals whose value has a generic type; see {@link #onSignal(String,
   * Class, Consumer)}.
   */
  <T extends @Nullable Object> void onSignal(String signal, TypeRef<T> type, Consumer<T> handler);

  /**
   * Registers a handler for updates with the given name. Its return value or exception is sent to
   * the client. The threading rules of {@link #onSignal(String, Class, Consumer)} apply. Prefer an
   * {@code @Update} method.
   *
   * @param validator rejects an update by throwing before any state changes; the client receives
   *     the exception
   */
  <A extends @Nullable Object, R extends @Nullable Object> void onUpdate(
      String update,
      Class<? super A> argument,
      Class<? super R> result,
      Consumer<A> validator,
      Function<A, R> handler);

  /** Registers a handler for updates with the given name, without a validator. */
  default <A extends @Nullable Object, R extends @Nullable Object> void onUpdate(
      String update, Class<? super A> argument, Class<? super R> result, Function<A, R> handler) {
    onUpdate(update, argument, result, any -> {}, handler);
  }

  /**
   * Registers a handler for updates with a generic argument or result type; see {@link
   * #onUpdate(String, Class, Class, Consumer, Function)}.
   */
  <A extends @Nullable Object, R extends @Nullable Object> void onUpdate(
      String update,
      TypeRef<A> argument,
      TypeRef<R> result,
      Consumer<A> validator,
      Function<A, R> handler);

  /**
   * Creates a completion, whose token lets an external system deliver one result to this run. Every
   * call creates a new token.
   *
   * @param name 1 to 64 letters, digits, dots, underscores or dashes; use one result type per name
   * @param type the result type, which must not be {@code Void}
   */
  default <T> Completion<T> completion(String name, Class<T> type) {
    return completion(name, TypeRef.<T>of(type));
  }

  /** Creates a completion with a generic result type; see {@link #completion(String, Class)}. */
  <T> Completion<T> completion(String name, TypeRef<T> type);

  /**
   * Runs tasks in parallel branches, each on its own thread, and returns their results in order. If
   * a task fails, the others are cancelled and its exception is thrown. A checked exception is
   * wrapped in a {@link BranchFailedException}.
   *
   * <p>Tasks use this context and should pass results back as return values. Branches take turns
   * and share variables. At most 10,000 tasks run at once.
   */
  <T extends @Nullable Object> List<T> all(List<? extends Callable<? extends T>> tasks);

  /**
   * Runs tasks in parallel branches with limited concurrency, starting the next task when one
   * finishes. Use this to avoid overloading an external service. In other respects it behaves like
   * {@link #all(List)}.
   *
   * <p>The limit holds across a failover, and no task starts after a failure or a lost race. The
   * tasks' steps have a separate budget per run, of 20 times the journal limit. Unless ten
   * positions per task are left, the call throws {@link LimitExceededException} before it starts
   * the first.
   *
   * @param atOnce the maximum number of concurrent tasks, at least 1; a new deployment may change
   *     it for open runs
   */
  <T extends @Nullable Object> List<T> all(List<? extends Callable<? extends T>> tasks, int atOnce);

  /**
   * Runs a task once per input, in at most {@code atOnce} concurrent branches; see {@link
   * #all(List, int)}.
   */
  default <A extends @Nullable Object, T extends @Nullable Object> List<T> all(
      Collection<? extends A> inputs, int atOnce, BranchTask<A, T> task) {
    return all(inputs.stream().<Callable<T>>map(input -> () -> task.run(input)).toList(), atOnce);
  }

  /** Runs a task once per input, in parallel branches, and returns the results in input order. */
  default <A extends @Nullable Object, T extends @Nullable Object> List<T> all(
      Collection<? extends A> inputs, BranchTask<A, T> task) {
    return all(inputs.stream().<Callable<T>>map(input -> () -> task.run(input)).toList());
  }

  /**
   * Runs a task once per input, in parallel branches, and returns how each has ended, in input
   * order. A task's failure does not cancel the others. A cancellation or a bug has the same effect
   * as in {@link #all(List)}, but a bug that an operator lets through fails only its task.
   */
  <A extends @Nullable Object, T extends @Nullable Object> List<Workflow.Settled<A, T>> allSettled(
      Collection<? extends A> inputs, BranchTask<A, T> task);

  /** Like {@link #allSettled(Collection, BranchTask)}, in at most {@code atOnce} branches. */
  <A extends @Nullable Object, T extends @Nullable Object> List<Workflow.Settled<A, T>> allSettled(
      Collection<? extends A> inputs, int atOnce, BranchTask<A, T> task);

  /**
   * Runs tasks in parallel, returns the first successful result and cancels the other tasks. If all
   * tasks fail, throws the exception of the first one.
   */
  <T extends @Nullable Object> T any(List<? extends Callable<? extends T>> tasks);

  /**
   * Runs tasks in parallel and returns the result, or throws the exception, of the first to finish.
   * The other tasks are cancelled.
   *
   * <p>A loser ends as cancelled even if it catches the cancellation, and its assignments remain. A
   * saga in it that has already ended keeps its steps, with a warning only if the branch returns. A
   * saga that is in its last step, or in shielded code at its end, compensates. If the winner is a
   * timer, that happens only if the last step has a compensation; otherwise the saga succeeds.
   */
  <T extends @Nullable Object> T race(List<? extends Callable<? extends T>> tasks);

  /**
   * Starts a child workflow without waiting for it to finish. Cancelling this run also cancels the
   * child, which can then compensate; see {@link ChildWorkflow#result}.
   *
   * <p>If this run ends first, the child is cancelled. So it is by a saga that compensates, and by
   * a branch that loses a race or whose sibling fails. To keep it running, start it before them,
   * inside a {@code shielded} block of the branch, or with {@code TERMINATE} or {@code ABANDON}. In
   * shielded code, {@code REQUEST_CANCEL} counts as no policy.
   *
   * <p>This run's cancellation does not reach a child that cleanup has started: a compensation,
   * shielded code, or code that has received the cancellation. Await such a child, because this
   * run's end cancels it. Any other child finishes despite a cancellation if it is started with
   * {@code TERMINATE} and awaited in shielded code.
   *
   * <p>If another run takes the ID at the same moment, this run gets a warning, and {@code
   * result()} throws. A restarted parent may use its child IDs again. It gets the earlier child if
   * that is still running, and replaces one that has finished. It first waits for one that is
   * compensating.
   *
   * @param type the child's type; if a member lacks this version, the newest version that all
   *     members have is used
   * @param id the child's workflow ID, at most 256 bytes of UTF-8; derive it from this run's ID
   * @throws RefusedException if no version is registered on every member, or if this run already
   *     started a child with this ID and a different input
   */
  <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input);

  /**
   * Starts a child workflow with a policy that determines what happens to it if this run ends
   * first; see {@link #startChild(WorkflowType, String, Object)}.
   */
  <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input, ParentClosePolicy onClose);

  /**
   * Starts a child workflow that waits in a queue for a permit. A full or draining queue still
   * accepts the child, because its parent was already accepted.
   *
   * @throws RefusedException if the queue does not exist
   */
  <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input, ParentClosePolicy onClose, QueueEntry queue);

  /**
   * Starts a child workflow that waits in a queue, and otherwise behaves as in {@link
   * #startChild(WorkflowType, String, Object)}.
   */
  <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input, QueueEntry queue);

  /**
   * Sends a signal to the current run of a workflow ID, exactly once. The signals of one branch
   * arrive in order. This does not wait for the target to handle the signal.
   *
   * @param value the signal's value, or null for none
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW}, {@code RUN_ENDED}, {@code
   *     BAD_REQUEST} if the target declares another type for the value, or {@code OVERLOADED} if
   *     its inbox stays full for a minute
   */
  void signal(String id, String signal, @Nullable Object value);

  /** Sends a signal whose value has a generic type; see {@link #signal(String, String, Object)}. */
  <T extends @Nullable Object> void signal(String id, String signal, TypeRef<T> type, T value);

  /**
   * Requests cancellation of the current run of a workflow ID, without waiting for it to end. Does
   * nothing if it has ended.
   *
   * @throws RefusedException with code {@code UNKNOWN_WORKFLOW}
   */
  void cancel(String id, String reason);

  /**
   * Returns a handle to a child workflow that this run started or inherited through
   * continue-as-new; see {@link ContinueOptions#withChildren}.
   *
   * @param resultType the child's result type
   */
  default <O extends @Nullable Object> ChildWorkflow<O> child(String id, Class<O> resultType) {
    return child(id, TypeRef.of(resultType));
  }

  /**
   * Returns a handle to an existing child workflow with a generic result type; see {@link
   * #child(String, Class)}.
   */
  <O extends @Nullable Object> ChildWorkflow<O> child(String id, TypeRef<O> resultType);

  /**
   * Runs a saga: a sequence of steps that are compensated if it fails. If the steps throw, the run
   * is cancelled or times out, or its journal is full, the registered compensations run durably in
   * reverse order and the exception is rethrown. An exception thrown by a compensation is added to
   * that exception and does not stop the remaining compensations. Cancellation does not interrupt
   * compensations.
   *
   * <p>A cancellation waits for a step that may have taken effect until that has a definite answer.
   * The saga succeeds if its steps return without receiving the cancellation, unless its branch has
   * lost a race.
   *
   * <p>If a sibling branch fails or this child is cancelled during the last step, the saga
   * compensates only if that step has a compensation. It keeps its steps if its own code continues
   * as new, and compensates if a signal handler does. Compensations may extend the journal to twice
   * its limit.
   *
   * <p>Before it compensates, a saga waits for up to 10,000 of its children, and warns of further
   * open ones. It does not cancel those that its shielded code has started, unless an inner saga
   * started them. It reports a child that has completed, but whose result it has not received.
   */
  <T extends @Nullable Object, E extends Exception> T saga(Saga.Steps<T, E> steps) throws E;

  /**
   * Runs cleanup that cancellation does not interrupt. Cancelled code can start steps and wait only
   * here and in compensations. A cancellation that arrives meanwhile is thrown by the next step or
   * wait after the block. The call takes no journal position.
   *
   * <p>If a cancelled entry method tries an unshielded step and then returns, the run ends as
   * cancelled, with a warning. The hundredth such call in a branch throws an {@code Error}, which
   * ends it.
   */
  <T extends @Nullable Object, E extends Exception> T shielded(Shielded.Call<T, E> code) throws E;

  /** Runs cleanup without a result; see {@link #shielded(Shielded.Call)}. */
  default <E extends Exception> void shielded(Shielded.Block<E> code) throws E {
    shielded(() -> {
      code.run();
      return true;
    });
  }

  /**
   * Returns whether an exception is the recorded failure of a side effect, task, computation,
   * completion or child workflow, whatever its class. It is false for a cancellation, an unknown
   * outcome, and an exception that workflow code has thrown itself.
   */
  default boolean isStepFailure(Throwable thrown) {
    Throwable cause = thrown.getCause();
    return thrown instanceof SideEffectFailedException
        || thrown instanceof WorkflowFailedException
        || thrown instanceof BranchFailedException && cause != null && isStepFailure(cause);
  }

  /**
   * Returns the number of journal positions that the run has used (with {@link Scheduling#THREADS},
   * this branch), which is the same on every replica. It omits entries that the engine exempts from
   * the journal limit, such as a handler's end. A run should {@linkplain #continueAsNew continue as
   * new} well before it reaches the journal limit.
   */
  long journalLength();

  /**
   * Ends this run and starts a new one with the same workflow ID and an empty journal. This method
   * never returns; write {@code return context.continueAsNew(…)}.
   *
   * <p>Variables are discarded and pending signals are carried over. Open children are subject to
   * their {@link ParentClosePolicy}, as at any end of a run, unless the new run inherits them
   * ({@link ContinueOptions#withChildren}). Clients waiting for the result keep waiting until the
   * last run ends. The new run uses the newest version of the type that is registered on every
   * voting member and accepts the input.
   *
   * @param input the new run's input, or null if the workflow takes none
   */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // never returns; the type lets it stand in a return statement
  <T> T continueAsNew(@Nullable Object input);

  /** Ends this run and continues as a new one with the given options. */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // never returns; the type lets it stand in a return statement
  <T> T continueAsNew(@Nullable Object input, ContinueOptions options);

  /**
   * Returns which version of a code change this run must execute, so that workflow code can change
   * while runs are open. The result is {@code newest} if the run reaches this point for the first
   * time, the recorded version on replay, and 0 if the run passed this point before the change was
   * introduced. Every call with the same change ID returns the same value.
   *
   * <p>During a rollout, the result is the newest version that all members have, or 0. A run that
   * was waiting when the last member got the marker may be past it, and so gets 0. To get the new
   * version, a run must have recorded its previous operation after that or, if it has none, have
   * started or left its queue. The items of an {@code all} with a concurrency limit each get their
   * own answer, unless the run called the marker before the fork.
   *
   * <p>A marker that the node cannot find in its bytecode takes effect at once on each node that
   * has it, even for waiting runs. That is the case if an argument is not a constant, or the call
   * is in an injected implementation of an interface, or in a package that does not share its first
   * two name segments with the workflow class.
   *
   * @param newest the newest version of this change, starting at 1
   */
  int version(String changeId, int newest);

  /**
   * Returns whether this run must execute the new code of a change that has only two versions; see
   * {@link #version}.
   */
  default boolean changed(String changeId) {
    return version(changeId, 1) > 0;
  }

  /**
   * Returns whether the next side effect in this branch's journal has the given name. It repairs a
   * step that was deployed without {@link #changed}, so that some open runs have recorded it and
   * others have not:
   *
   * <pre>{@code
   * if (!context.nextEffectIs("charge")) {
   *   screen();
   * }
   * charge();
   * }</pre>
   *
   * <p>The call records nothing. It returns false if no later side effect is recorded, so the code
   * for that case must begin with a side effect of another name. An at-most-once side effect that
   * was started at this point, and has no outcome yet, counts as the named one. An at-least-once
   * side effect that was in flight during the deployment is repeated with a new idempotency key.
   */
  boolean nextEffectIs(String name);

  /**
   * Returns the cluster time at which the run's owner reached this call. The value never decreases
   * within a run.
   */
  Instant now();

  /** Returns a random UUID that is the same on every replica. */
  UUID randomUuid();

  /**
   * Returns a random number generator whose seed is recorded, so it produces the same sequence on
   * every replica.
   */
  RandomGenerator random();

  /** Returns a logger that writes only on the run's owner and is silent during replay. */
  Logger logger();

  /**
   * Computes a nondeterministic value once and records it for replay. This is cheaper than a side
   * effect because the thread does not wait for the checkpoint to commit. {@code computation} must
   * not interact with external systems.
   */
  <T extends @Nullable Object> T compute(
      String name, Class<? super T> type, Supplier<T> computation);

  /**
   * Computes a value of a generic type once and records it for replay; see {@link #compute(String,
   * Class, Supplier)}.
   */
  <T extends @Nullable Object> T compute(String name, TypeRef<T> type, Supplier<T> computation);

  /**
   * Waits until all of this run's assignments to replicated variables so far are committed. Shadows
   * do not wait here, because they only pass assignments that are already committed.
   */
  void commit();

  /**
   * Returns whether every signal and update that has a handler has been handled, except by the
   * calling handler. Await this condition before continuing as new if handlers change the next
   * input. The answer is recorded, so removing a call needs a version marker.
   */
  boolean handlersFinished();
}
