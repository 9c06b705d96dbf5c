package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a method as an update handler, which changes a run's state and returns a result to the
 * client. The client waits for the return value or exception, as in {@code int left =
 * run.update(Cart::add, item)}. The threading rules of {@link Signal} handlers apply.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Update {
  /** The update name used by clients and in the journal. Defaults to the method name. */
  String name() default "";

  /**
   * The name of a validator method in the same class, with the same parameters, that is called
   * before the handler. It rejects the update by throwing, which leaves the run unchanged.
   */
  String validator() default "";
}
