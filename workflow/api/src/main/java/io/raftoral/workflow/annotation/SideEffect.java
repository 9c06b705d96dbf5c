package io.raftoral.workflow.annotation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.QueueEntry;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a workflow method that interacts with an external system. The run's owner executes the
 * method and records its return value or exception. Other replicas read that outcome from the
 * journal.
 *
 * <p>Every side effect needs a {@link #timeout}, {@link #totalTimeout} or {@link
 * #heartbeatTimeout}. An option is <em>unstated</em> if neither the method nor its class's {@link
 * SideEffectDefaults} sets it. The declared defaults of {@link #retry} and {@link #finishOnCancel}
 * are only placeholders: leaving them out differs from writing those values.
 *
 * <p>The method may also belong to a service that the workflow class calls. Annotate the class or
 * interface through which it is called. The method must not change the workflow's fields or its own
 * arguments, because only its outcome is recorded.
 *
 * <p>An exception thrown by the method reaches the workflow with its original type on every
 * replica. It is reconstructed from its message and fields, which must survive a JSON round trip.
 * If they do not, the exception is reconstructed without its fields, provided that it has a
 * message-only or no-argument constructor. Otherwise the workflow receives a {@link
 * io.raftoral.workflow.SideEffectFailedException}. The lint reports code that catches such an
 * exception type.
 *
 * <p>Inside the method, {@link io.raftoral.workflow.Workflow#operationKey()} and related methods
 * provide the keys to pass to the external system. Durable operations are not allowed there. A side
 * effect called from another side effect executes as part of its caller. Outside a run, for example
 * in a unit test, the method behaves as an ordinary method.
 *
 * <p>The lint rejects a side effect that changes a field or an argument. If it misses one, a
 * run-time check blocks the run. That check detects two things:
 *
 * <ul>
 *   <li>An assignment to a workflow field on the thread that executes the body.
 *   <li>A change inside an argument or one of the run's own fields. The check compares the first
 *       1,000 values of each before and after the body, looking into collections, arrays, and
 *       objects whose fields are all public or have getters. It skips the comparison if a handler
 *       or another branch ran during the body, and ignores the constructor arguments that all runs
 *       share.
 * </ul>
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface SideEffect {
  /**
   * If unstated, the step has the method's name. The name appears in the journal, and is seen by
   * external systems.
   */
  String name() default "";

  /**
   * If unstated, the step is at-least-once. The delivery guarantee determines whether the side
   * effect may be executed again after a node failure.
   */
  Delivery delivery() default Delivery.AT_LEAST_ONCE;

  /**
   * If unstated, an at-least-once step makes 30 attempts and then {@linkplain Retry#thenWait waits
   * for an operator}. The attempts are from one second up to ten minutes apart. The declared
   * default is only a placeholder: write {@code @Retry(attempts = 1)} for a single attempt.
   *
   * <p>An unstated retry policy differs in these cases:
   *
   * <ul>
   *   <li>With a {@link #totalTimeout}, the step fails instead of waiting.
   *   <li>In an update handler, it fails after three attempts if none can have taken effect, unless
   *       it is shielded or part of a compensation.
   *   <li>An at-most-once step, and a {@code @Tool} method of the workflow class, make a single
   *       attempt.
   * </ul>
   */
  Retry retry() default @Retry(attempts = 1, backoff = "0s");

  /**
   * If unstated, every exception is subject to the {@link #retry} policy. List the business
   * failures here, such as a declined card. These exceptions and their subclasses are thrown at
   * once, without a retry. They add to {@link SideEffectDefaults#notOn} and {@link Retry#notOn}.
   * Causes are ignored, but a {@code CompletionException} or {@code ExecutionException} around a
   * listed exception is removed.
   */
  Class<? extends Throwable>[] notOn() default {};

  /**
   * If unstated, the step declares no exception as proof that an attempt changed nothing. List the
   * exceptions that prove it, including their subclasses, such as the one for HTTP status 429. Such
   * an attempt leaves no doubt about its outcome, and is retried like any other. An at-most-once
   * step is retried only after one of these, and needs a {@link #retry} policy for that.
   *
   * <p>They add to {@link SideEffectDefaults#notExecutedOn} and {@link Retry#notExecutedOn}. Unlike
   * the latter, this element keeps the default retry policy. You can add it while runs are open.
   */
  Class<? extends Throwable>[] notExecutedOn() default {};

  /**
   * If unstated, the step is assumed to change something. Set this if it changes nothing, like a
   * price quote. It is then never reported as {@code outcome-unknown} and is no obstacle to a
   * restart. A cancellation interrupts it, unless {@link #finishOnCancel} is set.
   *
   * <p>It cannot be combined with {@link #verify} or {@code Transactions.once}. You can add it
   * while runs are open.
   */
  boolean readOnly() default false;

  /**
   * If unstated, a late request is assumed to take effect. Set this if the service refuses this
   * step's request if it arrives after the step's compensation, as a payment provider refuses to
   * confirm a cancelled payment. A completed compensation then also settles an attempt that got no
   * definite response, so the run gets no {@code outcome-unknown} warning for it. Declare it on the
   * step, not on its compensation.
   *
   * <p>Raftoral cannot check this claim: if it is false, a late request takes effect without a
   * warning. You can add it while runs are open.
   */
  boolean rejectsLateRequests() default false;

  /**
   * If unstated or empty, an attempt has no timeout, and the step needs a {@link #totalTimeout} or
   * {@link #heartbeatTimeout}. The value is the timeout of each attempt, such as {@code 10s},
   * {@code 500ms}, {@code 1h30m}, {@code 2w} or an ISO 8601 duration.
   */
  String timeout() default "";

  /**
   * If unstated or empty, the attempts together have no timeout. The value limits all attempts,
   * including backoff. It uses two additional journal positions, so adding it requires a new
   * workflow version.
   */
  String totalTimeout() default "";

  /**
   * If unstated or empty, an attempt need not report progress. The value is the time after which an
   * attempt that reports no {@linkplain io.raftoral.workflow.Workflow#progress() progress} is
   * interrupted.
   */
  String heartbeatTimeout() default "";

  /**
   * If unstated or empty, a cancelled workflow waits 250 ms for an interrupted method to return.
   * Setting a wait also makes a cancellation interrupt the method, unless {@link #finishOnCancel}
   * is stated as true.
   *
   * @see io.raftoral.workflow.Effect#withCancellationWait
   */
  String cancellationWait() default "";

  /**
   * If unstated, this is true for a step that has a {@link #timeout}, has no {@link
   * #cancellationWait} and is not {@link #readOnly}. It is false for other steps. The declared
   * default is only a placeholder: write {@code finishOnCancel = false} to have an attempt
   * interrupted.
   *
   * <p>If true, a cancellation lets a running attempt finish instead of interrupting it, so that a
   * compensation runs after it. That requires a {@link #timeout}.
   *
   * @see io.raftoral.workflow.Effect#withFinishOnCancel()
   */
  boolean finishOnCancel() default false;

  /**
   * If unstated, the method runs on a virtual thread. Set this to use a platform thread, for
   * CPU-bound work and blocking native calls.
   *
   * @see io.raftoral.workflow.Effect#withPlatformThread
   */
  boolean platformThread() default false;

  /**
   * If unstated or empty, no queue limits the step. The value names a queue whose cluster-wide
   * concurrency and rate limits apply to this side effect. See {@link
   * io.raftoral.workflow.Effect#withLimit(String)}.
   */
  String limit() default "";

  /**
   * If unstated or empty, the call has no concurrency key. The value names a method in the same
   * class that returns the call's key in the {@link #limit} queue. The method takes either the side
   * effect's parameters or none, and returns a {@code String} such as an account number, or an
   * empty string for no key. See {@link QueueEntry#key}.
   *
   * <p>The key method is workflow code: every replica calls it before the side effect, even if the
   * outcome is already in the journal. If it throws, the side effect is not executed and its call
   * throws the exception. A key that is null or longer than {@value QueueEntry#MAX_KEY_BYTES} bytes
   * makes the call throw a {@link io.raftoral.workflow.ConfigurationException}.
   */
  String limitKey() default "";

  /**
   * If unstated, the priority in the {@link #limit} queue is {@value QueueEntry#DEFAULT_PRIORITY}.
   * Priorities range from {@value QueueEntry#FIRST} (served first) to {@value QueueEntry#LAST}
   * (served last).
   */
  int limitPriority() default QueueEntry.DEFAULT_PRIORITY;

  /**
   * If unstated or empty, the workflow receives an {@link
   * io.raftoral.workflow.OutcomeUnknownException} when the outcome of an at-most-once step is
   * unknown.
   *
   * <p>The value names a method in the same class that determines the outcome of an {@link
   * Delivery#AT_MOST_ONCE} side effect after a node failure, a timeout or any exception. The method
   * takes either the side effect's parameters or none, and returns a {@link
   * io.raftoral.workflow.Verified} of the side effect's return type. Inside it, {@link
   * io.raftoral.workflow.Workflow#idempotencyKey()} returns the key of the attempt whose outcome
   * was lost.
   *
   * <p>The body must make one request, so turn off the HTTP client's own retries and redirects.
   */
  String verify() default "";

  /**
   * If unstated, operators cannot see the arguments. Set this to record them in the journal, so
   * that operators can see what was sent. Up to 4 KiB are stored, for as long as the run is
   * retained. Do not enable this if the arguments contain data that operators must not read.
   *
   * @see io.raftoral.workflow.Effect#withRecordedInput
   */
  boolean recordInput() default false;

  /**
   * If unstated or empty, a replica that reads the outcome from the journal calls nothing. The
   * value names a method in the same class that such a replica calls instead of executing the side
   * effect. If the method has a parameter, it receives the outcome. Use it for local bookkeeping,
   * such as warming a cache.
   */
  String noOp() default "";
}
