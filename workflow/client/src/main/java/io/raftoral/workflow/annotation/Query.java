package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a read-only method that clients can call to inspect a run, as in {@code run.query(Checkout::status)}.
 *
 * <p>Any node can serve a query, even for a suspended or finished run. The node creates a new instance through the
 * constructor and loads committed state into its replicated fields. That state includes everything acknowledged before
 * the query. A query therefore sees the current values of {@link Replicated} fields,
 * {@link io.raftoral.workflow.ReplicatedList} and {@link io.raftoral.workflow.ReplicatedMap}; all other fields hold
 * what the constructor assigned.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Query {
  /** The query name that clients use. Defaults to the method name. */
  String name() default "";
}
