package io.raftoral.workflow.annotation;

import io.raftoral.workflow.OverlapPolicy;
import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Starts a {@link DistributedWorkflow} periodically. Each node that registers the class {@linkplain
 * io.raftoral.workflow.Schedules#declare declares} the schedule once it is ready. Removing the
 * annotation does not delete the schedule.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.TYPE)
public @interface WorkflowSchedule {
  /** The schedule's ID. Defaults to the name of the workflow type. */
  String id() default "";

  /** A cron expression, such as {@code 0 2 * * *}. Set either this or {@link #every}. */
  String cron() default "";

  /** The time zone of the cron expression, such as {@code Europe/Paris}. */
  String zone() default "UTC";

  /** A fixed interval, such as {@code 15m}. */
  String every() default "";

  /** The input of each run, as JSON. It is required if the entry method has parameters. */
  String input() default "";

  /** What happens if the previous run is still open. */
  OverlapPolicy overlap() default OverlapPolicy.WAIT;

  /** The timeout of each run, such as {@code 4h}. By default there is none. */
  String runTimeout() default "";
}
