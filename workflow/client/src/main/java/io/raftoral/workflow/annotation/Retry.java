package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Configures the retry policy of a side effect. The attempt count and backoff timers survive
 * failover.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target({})
public @interface Retry {
  /** The maximum number of attempts, including the first. Must be at least 1. */
  int attempts();

  /**
   * The delay after the first failure, such as {@code 1s}. It doubles after each further failure.
   */
  String backoff() default "1s";

  /**
   * The maximum delay between attempts. Defaults to one minute, or to {@link #backoff} if that is
   * longer.
   */
  String maxBackoff() default "";

  /** The exception types that are never retried. */
  Class<? extends Throwable>[] notOn() default {};

  /**
   * The exception types that prove the side effect was not performed. An at-most-once side effect
   * is retried only after one of these.
   */
  Class<? extends Throwable>[] notExecutedOn() default {};

  /**
   * Whether the step waits for an operator after its last attempt, instead of failing; see {@link
   * io.raftoral.workflow.Effect#thenWait}. Cannot be combined with a total timeout.
   */
  boolean thenWait() default false;
}
