package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.LibraryCode;
import io.raftoral.workflow.internal.base.LibraryStep;
import io.raftoral.workflow.internal.spi.Names;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.NonNull;
import org.jspecify.annotations.Nullable;

/**
 * Defines a task: a side effect whose body runs on a {@link Worker} instead of a node. Workflows
 * call it with {@link WorkflowContext#task}, and workers implement it with {@link
 * Worker.Builder#handle}. Both sides match it by name, and exchange its input and result as JSON.
 * Instances are immutable.
 *
 * @param <I> the input type
 * @param <O> the result type, or {@code Void} if there is no result
 */
public final class TaskType<I extends @Nullable Object, O extends @Nullable Object> {
  private final String name;
  private final Type inputType;
  private final Type resultType;
  private final @Nullable RetryPolicy retry;
  private final @Nullable Duration timeout;
  private final boolean adoptable;

  private TaskType(
      String name,
      Type inputType,
      Type resultType,
      @Nullable RetryPolicy retry,
      @Nullable Duration timeout,
      boolean adoptable) {
    this.name = Names.check("task", name);
    this.inputType = inputType;
    this.resultType = resultType;
    this.retry = retry;
    this.timeout = timeout;
    this.adoptable = adoptable;
  }

  /**
   * Defines a task.
   *
   * @param name 1 to 128 ASCII letters, digits, dots, underscores and dashes
   * @throws ConfigurationException if the name is invalid
   */
  public static <I extends @Nullable Object, O extends @Nullable Object> TaskType<I, O> of(
      String name, Class<I> input, Class<O> result) {
    return new TaskType<>(name, input, result, null, null, true);
  }

  /** Defines a task with generic types, such as {@code List<Item>}. */
  public static <I extends @Nullable Object, O extends @Nullable Object> TaskType<I, O> of(
      String name, TypeRef<I> input, TypeRef<O> result) {
    return new TaskType<>(name, input.type(), result.type(), null, null, true);
  }

  /**
   * Returns a copy with a time limit for each attempt. A job needs one, and so does every call that
   * states no {@linkplain Effect#withTimeout limit of its own}.
   *
   * @throws ConfigurationException if the limit is not positive
   */
  public TaskType<I, O> withTimeout(Duration limit) {
    if (!limit.isPositive()) {
      throw new ConfigurationException(
          "the timeout of task " + name + " must be positive, but is " + limit);
    }
    return new TaskType<>(name, inputType, resultType, retry, limit, adoptable);
  }

  /**
   * Returns a copy whose calls have this policy, unless they {@link Effect#withRetry state one}.
   */
  public TaskType<I, O> withRetry(RetryPolicy policy) {
    return new TaskType<>(name, inputType, resultType, policy, timeout, adoptable);
  }

  /**
   * Returns a copy whose running attempts are ended when their workflow moves to another node. By
   * default the new owner adopts such an attempt: it keeps running on its worker, with its old
   * {@linkplain EffectContext#fencingToken fencing token}. Use this if a service would reject that
   * token once another branch has used a newer one.
   */
  public TaskType<I, O> withoutAdoption() {
    return new TaskType<>(name, inputType, resultType, retry, timeout, false);
  }

  /** Returns false if this type was created by {@link #withoutAdoption}. */
  public boolean isAdoptable() {
    return adoptable;
  }

  /**
   * Returns a workflow type with this name that executes {@code body} on a node, as its only side
   * effect. Register it like any other type, and start it with {@link RaftoralClient#startJob}.
   *
   * @throws ConfigurationException if this type has no {@linkplain #withTimeout timeout}
   */
  public WorkflowType<@NonNull I, O> asJob(TaskBody<I, O> body) {
    Duration limit = requireJobTimeout();
    TypeRef<O> result = TypeRef.of(resultType);
    return jobType(
        new JobCode<>(
            body.getClass(),
            (context, input) -> {
              Effect<O> step =
                  context
                      .sideEffect(
                          name,
                          result,
                          (EffectBody<O> & LibraryStep.Job) effect -> body.run(input, effect))
                      .withTimeout(limit);
              return (retry == null ? step : step.withRetry(retry)).call();
            }));
  }

  /**
   * Like {@link #asJob(TaskBody)}, but a {@link Worker} that handles this task executes the job.
   */
  public WorkflowType<@NonNull I, O> asJob() {
    var _ = requireJobTimeout();
    Class<?> caller =
        StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE).getCallerClass();
    return jobType(new JobCode<>(caller, (context, input) -> context.task(this, input).call()));
  }

  WorkflowType<@NonNull I, O> jobType(WorkflowCode<@NonNull I, O> code) {
    return WorkflowType.of(
        name, 1, TypeRef.<@NonNull I>of(inputType), TypeRef.<O>of(resultType), code);
  }

  private record JobCode<I, O extends @Nullable Object>(Class<?> definedBy, WorkflowCode<I, O> code)
      implements WorkflowCode<I, O>, LibraryCode {
    @Override
    public O run(WorkflowContext context, I input) throws Exception {
      return code.run(context, input);
    }
  }

  private Duration requireJobTimeout() {
    if (timeout == null) {
      throw new ConfigurationException(
          "job "
              + name
              + " has no time limit: call withTimeout on its TaskType, with the longest time that one attempt may take");
    }
    return timeout;
  }

  /** Returns the task's name, which is also the name of the side effect in the journal. */
  public String name() {
    return name;
  }

  /** Returns the input type, including type arguments. */
  public Type inputType() {
    return inputType;
  }

  /** Returns the result type, including type arguments. */
  public Type resultType() {
    return resultType;
  }

  /** Returns the default retry policy, if one is set. */
  public Optional<RetryPolicy> retry() {
    return Optional.ofNullable(retry);
  }

  /** Returns the default time limit of an attempt, if one is set. */
  public Optional<Duration> timeout() {
    return Optional.ofNullable(timeout);
  }

  @Override
  public String toString() {
    return "task " + name;
  }
}
