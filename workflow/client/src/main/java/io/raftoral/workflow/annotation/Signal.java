package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a void method as a signal handler, which clients invoke as in {@code run.signal(Approval::decide, decision)}.
 *
 * <p>Handlers run sequentially on the workflow's own thread, whenever the workflow is waiting for a timer, a signal, a
 * child, its branches or a side effect. A handler may therefore assign fields without locking, but it must not wait or
 * call side effects. Branches and side effects see replicated fields as they were when the branch or side effect
 * started.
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
