package io.raftoral.workflow.annotation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.QueueEntry;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * A method that touches the outside world. The active node runs it and records its outcome, a value or an exception; a
 * passive one takes the outcome from the journal. Whatever the method throws is thrown to the workflow by its type, on
 * every replica alike: the exception is made anew from its message and its fields, which have to be values that JSON keeps.
 * One that has others arrives without them if a constructor takes a message or nothing, and otherwise as {@link
 * io.raftoral.workflow.SideEffectFailedException}; the lint finds where such a one is caught.
 *
 * <p>Inside the method, {@link io.raftoral.workflow.Workflow#idempotencyKey()} and its neighbours say what to tell the
 * world; durable operations are refused there. A side effect that is called by another one is a part of it. Outside a run,
 * as in a unit test of the class, the method is an ordinary one.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface SideEffect {
  /** The effect's name in the journal, and for the outside world. Default: the method's name. */
  String name() default "";

  /** How often it may run when nodes fail. */
  Delivery delivery() default Delivery.AT_LEAST_ONCE;

  /** When to try again after a failure. Default: a single attempt. */
  Retry retry() default @Retry(attempts = 1, backoff = "0s");

  /** How long an attempt may take: {@code 10s}, {@code 500ms}, {@code 2m}, {@code 1h}, or ISO 8601. Empty for no limit. */
  String timeout() default "";

  /**
   * How long all attempts may take together, the waits between them included. Empty for no limit. Takes two more positions of the
   * journal: to add it, give the workflow a new version.
   */
  String totalTimeout() default "";

  /**
   * Interrupts an attempt that reports no {@linkplain io.raftoral.workflow.Workflow#progress() progress} for so long. Empty for
   * no limit.
   */
  String heartbeatTimeout() default "";

  /**
   * Whether the method runs on a platform thread instead of a virtual thread. Set this for CPU-bound work and blocking native calls.
   *
   * @see io.raftoral.workflow.Effect#withPlatformThread
   */
  boolean platformThread() default false;

  /**
   * The name of a queue whose limits hold for the effect, in the whole cluster; see {@link io.raftoral.workflow.Effect#withLimit(String)}.
   * Empty for none.
   */
  String limit() default "";

  /**
   * The name of a method of the same class that says whose call this is in the queue of {@link #limit}, such as an account's number;
   * see {@link QueueEntry#key}. It takes the effect's parameters or none, and returns a {@code String}, which is empty for nobody's. Empty
   * for no key.
   *
   * <p>The method is workflow code: every replica calls it before the effect, also when the outcome is in the journal. If it throws, so
   * does the call of the effect, which does not run. A key that is null or longer than {@value QueueEntry#MAX_KEY_BYTES} bytes is a {@link
   * io.raftoral.workflow.ConfigurationException} there.
   */
  String limitKey() default "";

  /** The effect's priority in the queue of {@link #limit}: {@value QueueEntry#FIRST} goes first, {@value QueueEntry#LAST} last. */
  int limitPriority() default QueueEntry.DEFAULT_PRIORITY;

  /**
   * The name of a method of the same class that finds out what became of an effect with {@link Delivery#AT_MOST_ONCE} whose
   * outcome was lost, because its node died or it took too long. It takes the effect's parameters or none, and returns a {@link
   * io.raftoral.workflow.Verified} of what the effect returns. {@link io.raftoral.workflow.Workflow#idempotencyKey()} is the
   * lost attempt's there. Without it the workflow gets an {@link io.raftoral.workflow.OutcomeUnknownException}.
   */
  String verify() default "";

  /**
   * Whether the journal keeps with what the method was called, so that people who look at the run find out what was sent: up to 4 KiB,
   * for as long as the run is kept. Leave it out where parameters hold what they are not to read.
   *
   * @see io.raftoral.workflow.Effect#withRecordedInput
   */
  boolean recordInput() default false;

  /**
   * The name of a method of the same class that a replica calls, with the outcome if it takes a parameter, when it takes
   * the outcome from the journal instead of running the effect. For local bookkeeping such as warming a cache.
   */
  String noOp() default "";
}
