package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Configures the retry policy of a side effect. The attempt count and backoff timers survive
 * failover.
 *
 * <p>A stated policy replaces the whole {@linkplain SideEffect#retry default policy}, so its
 * unstated options mean what is described here.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({})
public @interface Retry {
  /** The maximum number of attempts, including the first. Must be at least 1. */
  int attempts();

  /**
   * If unstated, the delay after the first failure is one second. The value is a duration such as
   * {@code 500ms}. The delay doubles after each further failure.
   */
  String backoff() default "1s";

  /**
   * If unstated or empty, the maximum delay between attempts is one minute, or {@link #backoff} if
   * that is longer.
   */
  String maxBackoff() default "";

  /**
   * If unstated, only {@link SideEffect#notOn} excludes exceptions from retries. The types listed
   * here are never retried either.
   */
  Class<? extends Throwable>[] notOn() default {};

  /**
   * If unstated, only {@link SideEffect#notExecutedOn} lists the exceptions that prove that the
   * side effect was not performed. The types listed here add to those. An at-most-once side effect
   * is retried only after one of them.
   */
  Class<? extends Throwable>[] notExecutedOn() default {};

  /**
   * If unstated, the step fails after its last attempt, unlike a step with the default policy. Set
   * this to wait for an operator instead; see {@link io.raftoral.workflow.Effect#thenWait}. Cannot
   * be combined with a total timeout.
   */
  boolean thenWait() default false;
}
