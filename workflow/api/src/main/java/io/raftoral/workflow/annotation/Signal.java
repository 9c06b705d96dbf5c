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
 * side effects and wait. No other code of the run executes during its side effects.
 *
 * <p>An acknowledged signal is never lost and is delivered once.
 *
 * <p>A message that arrives while a run is ending makes the engine discard that end, handle the
 * message, and execute the code again from its last step or wait. There are limits to how long
 * messages can postpone the end:
 *
 * <ul>
 *   <li>The code is not executed again if, after its last step or wait, it calls {@code commit()},
 *       signals or cancels another run, computes for a second, or records 256 entries or 64 KiB.
 *       Handlers still run before the run completes, with a {@code late-message} warning.
 *   <li>The same applies to a message that has arrived after the signal which that wait received,
 *       or over 100 ms after the end of its sleep or child. In the latter case, an update is
 *       refused. This does not apply to code that ends with a loop over what its handlers queue.
 *   <li>If clients keep sending messages to a run that is trying to end, the owner delays each
 *       message by up to a second, so that the run can end.
 *   <li>If messages cause the end to be discarded 16 times in a row, or the journal is full, the
 *       run ends with an {@code unhandled-message} warning.
 * </ul>
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Signal {
  /** The signal name used by clients and in the journal. Defaults to the method name. */
  String name() default "";
}
