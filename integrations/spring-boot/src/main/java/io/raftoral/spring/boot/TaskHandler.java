package io.raftoral.spring.boot;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a bean method as the code of a {@linkplain io.raftoral.workflow.TaskType task}. An
 * application with such methods runs a {@link io.raftoral.workflow.Worker}, in node mode and in
 * client mode, which the {@code raftoral.worker} properties configure.
 *
 * <p>The method may take the task's input and an {@link io.raftoral.workflow.EffectContext}, both
 * optional and in any order. Its return value is the task's result, and an exception fails the
 * attempt. It is called concurrently and through the bean's proxy, so annotations such as
 * {@code @Transactional} apply. It must not return before its work is done.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface TaskHandler {
  /** The task's name, as passed to {@link io.raftoral.workflow.TaskType#of}. */
  String value();
}
