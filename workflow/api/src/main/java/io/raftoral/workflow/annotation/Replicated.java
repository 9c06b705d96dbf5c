package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a workflow field as durable state: every assignment to it is recorded as a checkpoint. This
 * covers {@code =}, {@code ++} and {@code +=} in the class itself, its lambdas and its nested
 * classes. Assignments in constructors and initializers set the initial value and are not
 * checkpoints.
 *
 * <p>Only assignments are detected, so do not mutate the value in place. Use immutable values
 * (numbers, strings, enums, records, {@code java.time} types), or {@link
 * io.raftoral.workflow.ReplicatedList} and {@link io.raftoral.workflow.ReplicatedMap}, which
 * checkpoint their own modifications. A field that is static, final or of a mutable container type
 * is rejected.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.FIELD)
public @interface Replicated {
  /** The variable name in the journal and in {@code describe}. Defaults to the field name. */
  String name() default "";
}
