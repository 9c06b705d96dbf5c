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
 * #heartbeatTimeout}.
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
   * The name of the side effect, as seen in the journal and by external systems. Defaults to the
   * method name.
   */
  String name() default "";

  /**
   * The delivery guarantee, which determines whether the side effect may be executed again after a
   * node failure.
   */
  Delivery delivery() default Delivery.AT_LEAST_ONCE;

  /**
   * The retry policy. If neither the method nor its class states one, an at-least-once side effect
   * makes 30 attempts, from one second up to ten minutes apart, and then {@linkplain Retry#thenWait
   * waits for an operator}. With a {@link #totalTimeout} it fails instead of waiting. In an update
   * handler it fails after three attempts, unless it is shielded or part of a compensation. A
   * {@code @Tool} method of the workflow class, and all other side effects, make a single attempt.
   */
  Retry retry() default @Retry(attempts = 1, backoff = "0s");

  /**
   * The business failures, such as a declined card. These exceptions and their subclasses are
   * thrown at once, without a retry. They add to {@link SideEffectDefaults#notOn} and {@link
   * Retry#notOn}. Causes are ignored, so unwrap a {@code CompletionException} or {@code
   * ExecutionException} in the body.
   */
  Class<? extends Throwable>[] notOn() default {};

  /**
   * The exceptions, including their subclasses, that prove that an attempt changed nothing, such as
   * the one for HTTP status 429. Such an attempt leaves no doubt about its outcome, and is retried
   * like any other. An at-most-once step is retried only after one of these, and needs a {@link
   * #retry} policy for that.
   *
   * <p>They add to {@link SideEffectDefaults#notExecutedOn} and {@link Retry#notExecutedOn}. Unlike
   * the latter, this element keeps the default retry policy. You can add it while runs are open.
   */
  Class<? extends Throwable>[] notExecutedOn() default {};

  /**
   * Whether the step changes nothing, like a price quote. It is then never reported as {@code
   * outcome-unknown} and is no obstacle to a restart. A cancellation interrupts it, unless {@link
   * #finishOnCancel} is set.
   *
   * <p>It cannot be combined with {@link #verify} or {@code Transactions.once}. You can add it
   * while runs are open.
   */
  boolean readOnly() default false;

  /**
   * Whether the service refuses this step's request if it arrives after the step's compensation, as
   * a payment provider refuses to confirm a cancelled payment. A completed compensation then also
   * settles an attempt that got no definite response, so the run gets no {@code outcome-unknown}
   * warning for it. Declare it on the step, not on its compensation.
   *
   * <p>Raftoral cannot check this claim: if it is false, a late request takes effect without a
   * warning. You can add it while runs are open.
   */
  boolean rejectsLateRequests() default false;

  /**
   * The timeout of each attempt, such as {@code 10s}, {@code 500ms}, {@code 1h30m}, {@code 2w} or
   * an ISO 8601 duration. Empty means no timeout.
   */
  String timeout() default "";

  /**
   * The timeout for all attempts together, including backoff. Empty means no timeout. It uses two
   * additional journal positions, so adding it requires a new workflow version.
   */
  String totalTimeout() default "";

  /**
   * The time after which an attempt that reports no {@linkplain
   * io.raftoral.workflow.Workflow#progress() progress} is interrupted. Empty means no timeout.
   */
  String heartbeatTimeout() default "";

  /**
   * How long a cancelled workflow waits for the interrupted method to return. Empty means 250 ms.
   *
   * @see io.raftoral.workflow.Effect#withCancellationWait
   */
  String cancellationWait() default "";

  /**
   * Whether a cancellation lets a running attempt finish instead of interrupting it, so that a
   * compensation runs after it. Requires a {@link #timeout}. It is true for a side effect that has
   * a timeout and states neither this element nor {@link #cancellationWait}, unless it is {@link
   * #readOnly}.
   *
   * @see io.raftoral.workflow.Effect#withFinishOnCancel()
   */
  boolean finishOnCancel() default false;

  /**
   * Whether the method runs on a platform thread instead of a virtual thread. Set this for
   * CPU-bound work and blocking native calls.
   *
   * @see io.raftoral.workflow.Effect#withPlatformThread
   */
  boolean platformThread() default false;

  /**
   * The name of a queue whose cluster-wide concurrency and rate limits apply to this side effect.
   * Empty means no queue. See {@link io.raftoral.workflow.Effect#withLimit(String)}.
   */
  String limit() default "";

  /**
   * The name of a method in the same class that returns this call's concurrency key in the {@link
   * #limit} queue. Empty means no key. The method takes either the side effect's parameters or
   * none, and returns a {@code String} such as an account number, or an empty string for no key.
   * See {@link QueueEntry#key}.
   *
   * <p>The key method is workflow code: every replica calls it before the side effect, even if the
   * outcome is already in the journal. If it throws, the side effect is not executed and its call
   * throws the exception. A key that is null or longer than {@value QueueEntry#MAX_KEY_BYTES} bytes
   * makes the call throw a {@link io.raftoral.workflow.ConfigurationException}.
   */
  String limitKey() default "";

  /**
   * The priority in the {@link #limit} queue, from {@value QueueEntry#FIRST} (served first) to
   * {@value QueueEntry#LAST} (served last).
   */
  int limitPriority() default QueueEntry.DEFAULT_PRIORITY;

  /**
   * The name of a method in the same class that determines the outcome of an {@link
   * Delivery#AT_MOST_ONCE} side effect after a node failure or timeout, and after any exception
   * that {@link #notOn} and {@link #notExecutedOn} do not list. The method takes either the side
   * effect's parameters or none, and returns a {@link io.raftoral.workflow.Verified} of the side
   * effect's return type. Inside it, {@link io.raftoral.workflow.Workflow#idempotencyKey()} returns
   * the key of the attempt whose outcome was lost. Without a verifier, the workflow receives an
   * {@link io.raftoral.workflow.OutcomeUnknownException}.
   *
   * <p>The body must make one request, so turn off the HTTP client's own retries. If a second
   * request cannot connect, the engine assumes that nothing happened, and skips the verifier.
   */
  String verify() default "";

  /**
   * Whether to record the method's arguments in the journal, so that operators can see what was
   * sent. Up to 4 KiB are stored, for as long as the run is retained. Do not enable this if the
   * arguments contain data that operators must not read.
   *
   * @see io.raftoral.workflow.Effect#withRecordedInput
   */
  boolean recordInput() default false;

  /**
   * The name of a method in the same class that a replica calls when it reads the outcome from the
   * journal instead of executing the side effect. If the method has a parameter, it receives the
   * outcome. Use it for local bookkeeping, such as warming a cache.
   */
  String noOp() default "";
}
