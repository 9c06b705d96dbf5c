package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a void method as a signal handler, which clients invoke as in {@code
 * run.signal(Approval::decide, decision)}.
 *
 * <p>Handlers start in arrival order, whenever the workflow is waiting for a timer, a condition, a
 * signal, a child, its branches or a side effect. A handler may assign fields without locking, call
 * side effects and wait. No other code of the run executes during its side effects. See {@link
 * io.raftoral.workflow.Scheduling#THREADS} for the restrictions of older runs.
 *
 * <p>An acknowledged signal is never lost and is delivered once.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Signal {
  /** The signal name used by clients and in the journal. Defaults to the method name. */
  String name() default "";
}
