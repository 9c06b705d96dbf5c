package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.AnnotatedClasses;
import io.raftoral.workflow.internal.spi.Current;
import io.raftoral.workflow.internal.spi.Providers;
import java.io.Serializable;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Provides the operations of {@link WorkflowContext} as static methods, for
 * {@code @DistributedWorkflow} classes and the code they call.
 *
 * <p>All methods except {@link #isRunning} and {@link #isEffect} throw {@link
 * IllegalStateException} on a thread that is not executing a workflow.
 */
public final class Workflow {
  private Workflow() {}

  /** Returns the context of the workflow that is executing on the current thread. */
  public static WorkflowContext context() {
    if (!isRunning()) {
      throw new IllegalStateException(
          "no workflow runs on thread "
              + Thread.currentThread().getName()
              + "; the methods of Workflow work in workflow code only, on its own thread");
    }
    return Current.workflow();
  }

  /** Returns whether the current thread is executing a workflow. */
  public static boolean isRunning() {
    return Current.isWorkflow();
  }

  /**
   * Returns whether the current thread is executing a side effect. Calls made inside a side effect
   * are not workflow code and are not recorded separately.
   */
  public static boolean isEffect() {
    return Current.isEffect();
  }

  /** Returns the workflow ID with which the run was started. */
  public static String id() {
    return context().workflowId();
  }

  /**
   * Returns the run's headers. Available in workflow code, side effects and queries; see {@link
   * WorkflowContext#headers}.
   */
  public static Map<String, String> headers() {
    return context().headers();
  }

  /**
   * Returns the scheduled time of this run, or empty if it was not started by a schedule. Use it,
   * for example, to determine which day a report covers. See {@link WorkflowContext#dueTime}.
   */
  public static Optional<Instant> dueTime() {
    return context().dueTime();
  }

  /** Sleeps on a durable timer; see {@link WorkflowContext#sleep}. */
  public static void sleep(Duration duration) {
    context().sleep(duration);
  }

  /**
   * Sleeps on a durable timer until {@code time}, or returns immediately if that time has passed.
   * See {@link WorkflowContext#sleepUntil}.
   */
  public static void sleepUntil(Instant time) {
    context().sleepUntil(time);
  }

  /**
   * Returns the current time, recorded so that every replica sees the same value; see {@link
   * WorkflowContext#now}.
   */
  public static Instant now() {
    return context().now();
  }

  /** Defines a side effect whose body runs on a worker; see {@link WorkflowContext#task}. */
  public static <I extends @Nullable Object, O extends @Nullable Object> Effect<O> task(
      TaskType<I, O> type, I input) {
    return context().task(type, input);
  }

  /** Returns a random UUID that is the same on every replica. */
  public static UUID randomUuid() {
    return context().randomUuid();
  }

  /**
   * Computes a nondeterministic value once and records it for replay; see {@link
   * WorkflowContext#compute}.
   */
  public static <T extends @Nullable Object> T compute(
      String name, Class<? super T> type, Supplier<T> computation) {
    return context().compute(name, type, computation);
  }

  /**
   * Waits for the next signal with the given name and returns its value; see {@link
   * WorkflowContext#receive(String, Class)}. Prefer a {@code @Signal} method with {@link #await}.
   */
  public static <T extends @Nullable Object> T receive(String signal, Class<? super T> type) {
    return context().receive(signal, type);
  }

  /**
   * Waits up to {@code timeout} for the next signal with the given name. Returns its value, or
   * empty on timeout. Prefer a {@code @Signal} method with {@link #await}.
   */
  public static <T> Optional<T> receive(String signal, Class<T> type, Duration timeout) {
    return context().receive(signal, type, timeout);
  }

  /**
   * Receives the next pending signal with the given name, if any, without waiting; see {@link
   * WorkflowContext#poll}. Prefer a {@code @Signal} method with {@link #await}.
   */
  public static <T> Optional<T> poll(String signal, Class<T> type) {
    return context().poll(signal, type);
  }

  /**
   * Creates a completion for an external system to respond to; see {@link
   * WorkflowContext#completion(String, Class)}.
   */
  public static <T> Completion<T> completion(String name, Class<T> type) {
    return context().completion(name, type);
  }

  /** Waits until a condition is true; see {@link WorkflowContext#await(BooleanSupplier)}. */
  public static void await(BooleanSupplier condition) {
    context().await(condition);
  }

  /** Waits up to {@code timeout} for a condition to become true, and returns whether it did. */
  public static boolean await(BooleanSupplier condition, Duration timeout) {
    return context().await(condition, timeout);
  }

  /**
   * Waits until a condition is true or {@code deadline} passes, and returns whether the condition
   * is true.
   */
  public static boolean await(BooleanSupplier condition, Instant deadline) {
    return context().await(condition, deadline);
  }

  /**
   * Runs tasks in parallel branches and returns their results in order; see {@link
   * WorkflowContext#all}.
   */
  public static <T extends @Nullable Object> List<T> all(
      List<? extends Callable<? extends T>> tasks) {
    return context().all(tasks);
  }

  /**
   * Runs a task once per input, in parallel branches, and returns the results in input order.
   * Example: {@code Workflow.all(regions, this::ask)}.
   */
  public static <A extends @Nullable Object, T extends @Nullable Object> List<T> all(
      Collection<? extends A> inputs, BranchTask<A, T> task) {
    return context().all(inputs, task);
  }

  /**
   * Runs tasks in parallel branches, at most {@code atOnce} concurrently; see {@link
   * WorkflowContext#all(List, int)}.
   */
  public static <T extends @Nullable Object> List<T> all(
      List<? extends Callable<? extends T>> tasks, int atOnce) {
    return context().all(tasks, atOnce);
  }

  /**
   * Runs a task once per input, in at most {@code atOnce} concurrent branches. Example: {@code
   * Workflow.all(parts, 20, this::convert)}. See {@link WorkflowContext#all(List, int)}.
   */
  public static <A extends @Nullable Object, T extends @Nullable Object> List<T> all(
      Collection<? extends A> inputs, int atOnce, BranchTask<A, T> task) {
    return context().all(inputs, atOnce, task);
  }

  /**
   * How the task for one input of {@link #allSettled} has ended.
   *
   * @param <A> the type of the input
   * @param <T> the type of the result
   * @param result null if the task has failed
   * @param failure null if the task has succeeded
   */
  public record Settled<A extends @Nullable Object, T extends @Nullable Object>(
      A input, @Nullable T result, @Nullable Exception failure) {
    /** Whether the task has thrown an exception. */
    public boolean failed() {
      return failure != null;
    }
  }

  /**
   * Runs a task once per input, in parallel branches that do not cancel each other; see {@link
   * WorkflowContext#allSettled(Collection, BranchTask)}.
   */
  public static <A extends @Nullable Object, T extends @Nullable Object>
      List<Settled<A, T>> allSettled(Collection<? extends A> inputs, BranchTask<A, T> task) {
    return context().allSettled(inputs, task);
  }

  /** Like {@link #allSettled(Collection, BranchTask)}, in at most {@code atOnce} branches. */
  public static <A extends @Nullable Object, T extends @Nullable Object>
      List<Settled<A, T>> allSettled(
          Collection<? extends A> inputs, int atOnce, BranchTask<A, T> task) {
    return context().allSettled(inputs, atOnce, task);
  }

  /**
   * Runs tasks in parallel and returns the first successful result; see {@link
   * WorkflowContext#any}.
   */
  public static <T extends @Nullable Object> T any(List<? extends Callable<? extends T>> tasks) {
    return context().any(tasks);
  }

  /**
   * Runs tasks in parallel and returns the result, or throws the exception, of the first to finish;
   * see {@link WorkflowContext#race}.
   */
  public static <T extends @Nullable Object> T race(List<? extends Callable<? extends T>> tasks) {
    return context().race(tasks);
  }

  /**
   * Starts a child workflow without waiting for it to finish; see {@link
   * WorkflowContext#startChild}. Prefer a method reference, as in {@link #startChild(Entry.One,
   * String, Object)}.
   */
  public static <I, O extends @Nullable Object> ChildWorkflow<O> startChild(
      WorkflowType<I, O> type, String id, I input) {
    return context().startChild(type, id, input);
  }

  /**
   * Starts a child workflow from a reference to its entry method, such as {@code Part::run}. The
   * compiler checks the input and result types. See {@link WorkflowContext#startChild}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object, R extends @Nullable Object>
      ChildWorkflow<R> startChild(Entry.One<W, A, R> entry, String id, A input) {
    return startDefaultChild(entry, id, input);
  }

  /** Starts a child workflow from a void entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object> ChildWorkflow<@Nullable Void> startChild(
      Entry.OneVoid<W, A> entry, String id, A input) {
    return startDefaultChild(entry, id, input);
  }

  /** Starts a child workflow from an entry method with no parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, R extends @Nullable Object> ChildWorkflow<R> startChild(
      Entry.None<W, R> entry, String id) {
    return startDefaultChild(entry, id);
  }

  /** Starts a child workflow from an entry method with two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      ChildWorkflow<R> startChild(Entry.Two<W, A, B, R> entry, String id, A first, B second) {
    return startDefaultChild(entry, id, first, second);
  }

  /** Starts a child workflow from an entry method with three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      ChildWorkflow<R> startChild(
          Entry.Three<W, A, B, C, R> entry, String id, A first, B second, C third) {
    return startDefaultChild(entry, id, first, second, third);
  }

  /** Starts a child workflow from a void entry method with no parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W> ChildWorkflow<@Nullable Void> startChild(Entry.NoneVoid<W> entry, String id) {
    return startDefaultChild(entry, id);
  }

  /** Starts a child workflow from a void entry method with two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object, B extends @Nullable Object>
      ChildWorkflow<@Nullable Void> startChild(
          Entry.TwoVoid<W, A, B> entry, String id, A first, B second) {
    return startDefaultChild(entry, id, first, second);
  }

  /** Starts a child workflow from a void entry method with three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      ChildWorkflow<@Nullable Void> startChild(
          Entry.ThreeVoid<W, A, B, C> entry, String id, A first, B second, C third) {
    return startDefaultChild(entry, id, first, second, third);
  }

  /**
   * Starts a child workflow with a {@link ParentClosePolicy}, which determines what happens to the
   * child if this run ends first. The entry method has no parameters.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, R extends @Nullable Object> ChildWorkflow<R> startChild(
      Entry.None<W, R> entry, String id, ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id);
  }

  /**
   * Starts a child workflow with a parent close policy, from an entry method with one parameter.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object, R extends @Nullable Object>
      ChildWorkflow<R> startChild(
          Entry.One<W, A, R> entry, String id, A input, ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id, input);
  }

  /**
   * Starts a child workflow with a parent close policy, from an entry method with two parameters.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      ChildWorkflow<R> startChild(
          Entry.Two<W, A, B, R> entry, String id, A first, B second, ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id, first, second);
  }

  /**
   * Starts a child workflow with a parent close policy, from an entry method with three parameters.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      ChildWorkflow<R> startChild(
          Entry.Three<W, A, B, C, R> entry,
          String id,
          A first,
          B second,
          C third,
          ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id, first, second, third);
  }

  /**
   * Starts a child workflow with a parent close policy, from a void entry method with no
   * parameters.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W> ChildWorkflow<@Nullable Void> startChild(
      Entry.NoneVoid<W> entry, String id, ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id);
  }

  /**
   * Starts a child workflow with a parent close policy, from a void entry method with one
   * parameter.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object> ChildWorkflow<@Nullable Void> startChild(
      Entry.OneVoid<W, A> entry, String id, A input, ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id, input);
  }

  /**
   * Starts a child workflow with a parent close policy, from a void entry method with two
   * parameters.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object, B extends @Nullable Object>
      ChildWorkflow<@Nullable Void> startChild(
          Entry.TwoVoid<W, A, B> entry, String id, A first, B second, ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id, first, second);
  }

  /**
   * Starts a child workflow with a parent close policy, from a void entry method with three
   * parameters.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      ChildWorkflow<@Nullable Void> startChild(
          Entry.ThreeVoid<W, A, B, C> entry,
          String id,
          A first,
          B second,
          C third,
          ParentClosePolicy onClose) {
    return startChildOf(onClose, entry, id, first, second, third);
  }

  /**
   * Starts a child workflow that waits in a queue for a permit. The entry method has no parameters.
   * See {@link WorkflowContext#startChild(WorkflowType, String, Object, ParentClosePolicy,
   * QueueEntry)}.
   */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, R extends @Nullable Object> ChildWorkflow<R> startChild(
      Entry.None<W, R> entry, String id, QueueEntry queue) {
    return startChildOf(queue, entry, id);
  }

  /** Starts a queued child workflow from an entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object, R extends @Nullable Object>
      ChildWorkflow<R> startChild(Entry.One<W, A, R> entry, String id, A input, QueueEntry queue) {
    return startChildOf(queue, entry, id, input);
  }

  /** Starts a queued child workflow from an entry method with two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W, A extends @Nullable Object, B extends @Nullable Object, R extends @Nullable Object>
      ChildWorkflow<R> startChild(
          Entry.Two<W, A, B, R> entry, String id, A first, B second, QueueEntry queue) {
    return startChildOf(queue, entry, id, first, second);
  }

  /** Starts a queued child workflow from an entry method with three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W,
          A extends @Nullable Object,
          B extends @Nullable Object,
          C extends @Nullable Object,
          R extends @Nullable Object>
      ChildWorkflow<R> startChild(
          Entry.Three<W, A, B, C, R> entry,
          String id,
          A first,
          B second,
          C third,
          QueueEntry queue) {
    return startChildOf(queue, entry, id, first, second, third);
  }

  /** Starts a queued child workflow from a void entry method with no parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W> ChildWorkflow<@Nullable Void> startChild(
      Entry.NoneVoid<W> entry, String id, QueueEntry queue) {
    return startChildOf(queue, entry, id);
  }

  /** Starts a queued child workflow from a void entry method with one parameter. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object> ChildWorkflow<@Nullable Void> startChild(
      Entry.OneVoid<W, A> entry, String id, A input, QueueEntry queue) {
    return startChildOf(queue, entry, id, input);
  }

  /** Starts a queued child workflow from a void entry method with two parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <W, A extends @Nullable Object, B extends @Nullable Object>
      ChildWorkflow<@Nullable Void> startChild(
          Entry.TwoVoid<W, A, B> entry, String id, A first, B second, QueueEntry queue) {
    return startChildOf(queue, entry, id, first, second);
  }

  /** Starts a queued child workflow from a void entry method with three parameters. */
  @SuppressWarnings("overloads") // a method reference says which one is meant
  public static <
          W, A extends @Nullable Object, B extends @Nullable Object, C extends @Nullable Object>
      ChildWorkflow<@Nullable Void> startChild(
          Entry.ThreeVoid<W, A, B, C> entry,
          String id,
          A first,
          B second,
          C third,
          QueueEntry queue) {
    return startChildOf(queue, entry, id, first, second, third);
  }

  @SuppressWarnings("unchecked") // the reference's type says what the entry method returns
  private static <R extends @Nullable Object> ChildWorkflow<R> startChildOf(
      ParentClosePolicy onClose, Serializable entry, String id, @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = Providers.annotated().plain(entry, input);
    return (ChildWorkflow<R>) context().startChild(start.type(), id, start.input(), onClose);
  }

  @SuppressWarnings("unchecked") // as above
  private static <R extends @Nullable Object> ChildWorkflow<R> startChildOf(
      QueueEntry queue, Serializable entry, String id, @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = Providers.annotated().plain(entry, input);
    return (ChildWorkflow<R>) context().startChild(start.type(), id, start.input(), queue);
  }

  @SuppressWarnings("unchecked") // as above
  private static <R extends @Nullable Object> ChildWorkflow<R> startDefaultChild(
      Serializable entry, String id, @Nullable Object... input) {
    AnnotatedClasses.PlainStart start = Providers.annotated().plain(entry, input);
    return (ChildWorkflow<R>) context().startChild(start.type(), id, start.input());
  }

  /**
   * Returns a handle with which workflow code signals or cancels a run of a workflow class, such as
   * a child. Does not check that the run exists.
   */
  public static <W> ExternalWorkflow<W> find(Class<W> workflow, String id) {
    return new ExternalWorkflow<>(context(), id);
  }

  /**
   * Returns a handle to a child workflow of this run or of the run it continues; see {@link
   * WorkflowContext#child(String, Class)}.
   */
  public static <R extends @Nullable Object> ChildWorkflow<R> child(
      String id, Class<R> resultType) {
    return context().child(id, resultType);
  }

  /**
   * Returns a handle to an existing child workflow with a generic result type; see {@link
   * #child(String, Class)}.
   */
  public static <R extends @Nullable Object> ChildWorkflow<R> child(
      String id, TypeRef<R> resultType) {
    return context().child(id, resultType);
  }

  /**
   * Runs a saga: a sequence of steps that are compensated if it fails. See {@link
   * WorkflowContext#saga}.
   */
  public static <T extends @Nullable Object, E extends Exception> T saga(Saga.Steps<T, E> steps)
      throws E {
    return context().saga(steps);
  }

  /**
   * Runs cleanup that cancellation does not interrupt; see {@link
   * WorkflowContext#shielded(Shielded.Call)}.
   */
  public static <T extends @Nullable Object, E extends Exception> T shielded(
      Shielded.Call<T, E> code) throws E {
    return context().shielded(code);
  }

  /** Runs cleanup without a result; see {@link WorkflowContext#shielded(Shielded.Call)}. */
  public static <E extends Exception> void shielded(Shielded.Block<E> code) throws E {
    context().shielded(code);
  }

  /**
   * Returns whether an exception is the failure of a step; see {@link
   * WorkflowContext#isStepFailure}.
   */
  public static boolean isStepFailure(Throwable thrown) {
    return context().isStepFailure(thrown);
  }

  /**
   * Ends this run and starts a new one with the same ID and an empty journal; see {@link
   * WorkflowContext#continueAsNew}.
   */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // never returns; the type lets it stand in a return statement
  public static <T> T continueAsNew(@Nullable Object input) {
    return context().continueAsNew(input);
  }

  /**
   * Ends this run and continues as a new one, with options such as whether the new run inherits
   * this run's children.
   */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // never returns; the type lets it stand in a return statement
  public static <T> T continueAsNew(@Nullable Object input, ContinueOptions options) {
    return context().continueAsNew(input, options);
  }

  /**
   * Ends this run and continues as a new one, passing several arguments to the entry method; see
   * {@link WorkflowContext#continueAsNew}.
   */
  @SuppressWarnings(
      "TypeParameterUnusedInFormals") // never returns; the type lets it stand in a return statement
  public static <T> T continueAsNew(
      @Nullable Object first, @Nullable Object second, @Nullable Object... more) {
    @Nullable Object[] input = new @Nullable Object[2 + more.length];
    input[0] = first;
    input[1] = second;
    System.arraycopy(more, 0, input, 2, more.length);
    return context().continueAsNew(input);
  }

  /**
   * Returns the number of journal positions used so far; see {@link WorkflowContext#journalLength}.
   */
  public static long journalLength() {
    return context().journalLength();
  }

  /**
   * Returns whether every signal and update that has a handler has been handled, except by the
   * calling handler. Await this condition before continuing as new if handlers change the next
   * input. The answer is recorded, so removing a call needs a version marker.
   */
  public static boolean handlersFinished() {
    return context().handlersFinished();
  }

  /**
   * Returns which version of a code change this run must execute; see {@link
   * WorkflowContext#version}.
   */
  public static int version(String changeId, int newest) {
    return context().version(changeId, newest);
  }

  /**
   * Returns whether this run must execute the new code of a change that has only two versions; see
   * {@link #version}.
   */
  public static boolean changed(String changeId) {
    return context().changed(changeId);
  }

  /**
   * Returns whether the next recorded side effect has the given name; see {@link
   * WorkflowContext#nextEffectIs}.
   */
  public static boolean nextEffectIs(String name) {
    return context().nextEffectIs(name);
  }

  /**
   * Returns a random number generator that produces the same sequence on every replica; see {@link
   * WorkflowContext#random}.
   */
  public static RandomGenerator random() {
    return context().random();
  }

  /**
   * Returns a logger that writes nothing on shadows or during replay; see {@link
   * WorkflowContext#logger}.
   */
  public static Logger logger() {
    return context().logger();
  }

  /** Waits until all of this run's assignments to replicated variables so far are committed. */
  public static void commit() {
    context().commit();
  }

  /**
   * Returns the context of the side effect executing on the current thread, including its
   * idempotency keys and fencing token.
   *
   * @throws IllegalStateException if called outside a side effect
   */
  public static EffectContext effect() {
    if (!isEffect()) {
      throw new IllegalStateException(
          "no side effect runs on thread "
              + Thread.currentThread().getName()
              + "; an idempotency key belongs to a side effect: get it inside the @SideEffect method");
    }
    return Current.effect();
  }

  /**
   * Returns the key by which a service should deduplicate the current side effect. All attempts of
   * an at-least-once side effect share it; see {@link EffectContext}.
   */
  public static String idempotencyKey() {
    return effect().idempotencyKey();
  }

  /** Returns a key shared by all attempts of the current side effect, whatever its delivery is. */
  public static String operationKey() {
    return effect().operationKey();
  }

  /**
   * Returns a key that differs for each attempt of the current side effect; see {@link
   * EffectContext#attemptKey}.
   */
  public static String attemptKey() {
    return effect().attemptKey();
  }

  /**
   * Returns the object through which a long-running side effect reports progress and reads the
   * progress of earlier attempts.
   */
  public static EffectProgress progress() {
    return effect().progress();
  }

  /**
   * Returns a fencing token that increases when another node takes over the workflow. An external
   * service can use it to reject requests from a previous owner.
   */
  public static long fencingToken() {
    return effect().fencingToken();
  }

  /** Returns the attempt number of the current side effect, starting at 1. */
  public static int attempt() {
    return effect().attempt();
  }
}
