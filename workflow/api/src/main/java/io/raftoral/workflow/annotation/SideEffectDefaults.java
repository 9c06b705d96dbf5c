package io.raftoral.workflow.annotation;

import io.raftoral.workflow.QueueEntry;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Inherited;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Sets options for all {@link SideEffect} methods that a workflow class, service or interface
 * declares. An attribute that is written on a method wins, even if it has the value that {@code
 * SideEffect} uses by default. A method's {@code retry} replaces the whole policy, and its {@code
 * notOn} and {@code notExecutedOn} add to the class's.
 *
 * <p>An option that is unstated both here and on the method means what {@link SideEffect} says.
 *
 * <p>A subclass without this annotation inherits it. It does not apply to methods of superclasses,
 * nested classes, or services that the class calls.
 */
@Documented
@Inherited
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface SideEffectDefaults {
  /**
   * If unstated, an at-least-once step normally makes 30 attempts and then waits for an operator.
   * The declared default is only a placeholder. See {@link SideEffect#retry}.
   */
  Retry retry() default @Retry(attempts = 1, backoff = "0s");

  /**
   * If unstated, the class excludes no exception from retries. See {@link SideEffect#notOn}. A
   * method's list adds to this one.
   */
  Class<? extends Throwable>[] notOn() default {};

  /**
   * If unstated, the class declares no exception as proof that an attempt changed nothing. See
   * {@link SideEffect#notExecutedOn}. A method's list adds to this one.
   */
  Class<? extends Throwable>[] notExecutedOn() default {};

  /**
   * If unstated, a late request is assumed to take effect. See {@link
   * SideEffect#rejectsLateRequests}.
   */
  boolean rejectsLateRequests() default false;

  /** If unstated, an attempt has no timeout. See {@link SideEffect#timeout}. */
  String timeout() default "";

  /** If unstated, the attempts together have no timeout. See {@link SideEffect#totalTimeout}. */
  String totalTimeout() default "";

  /** If unstated, an attempt need not report progress. See {@link SideEffect#heartbeatTimeout}. */
  String heartbeatTimeout() default "";

  /**
   * If unstated, a cancelled workflow waits 250 ms for an interrupted method. See {@link
   * SideEffect#cancellationWait}.
   */
  String cancellationWait() default "";

  /**
   * If unstated, this is true for a step that has a timeout, has no cancellation wait and is not
   * read-only. The declared default is only a placeholder. See {@link SideEffect#finishOnCancel}.
   */
  boolean finishOnCancel() default false;

  /** If unstated, steps run on virtual threads. See {@link SideEffect#platformThread}. */
  boolean platformThread() default false;

  /** If unstated, no queue limits the steps. See {@link SideEffect#limit}. */
  String limit() default "";

  /**
   * If unstated, the priority is {@value QueueEntry#DEFAULT_PRIORITY}. See {@link
   * SideEffect#limitPriority}.
   */
  int limitPriority() default QueueEntry.DEFAULT_PRIORITY;

  /** If unstated, operators cannot see the arguments. See {@link SideEffect#recordInput}. */
  boolean recordInput() default false;
}
