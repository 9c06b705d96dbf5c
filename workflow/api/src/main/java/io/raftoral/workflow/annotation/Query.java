package io.raftoral.workflow.annotation;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;

/**
 * Marks a read-only method that clients can call to inspect a run, as in {@code
 * run.query(Checkout::status)}.
 *
 * <p>Any node can serve a query, even for a suspended or finished run. The query sees the committed
 * state that follows all starts, signals and updates acknowledged before it.
 *
 * <p>{@link Replicated} fields and replicated collections are read from storage. A query of other
 * fields that the workflow changes replays the run, and fails if the deployed code cannot do that.
 *
 * <p>A node caches the private replicas on which it replays runs for queries. The cache is not part
 * of the memory budget, and is limited to a sixteenth of its size.
 *
 * <p>Queries run on up to 16 threads per node. One query method uses at most four, and one per
 * workflow. A query that misses its deadline is interrupted once it has run for a second, and is
 * refused as not retryable. The deadline is just under five seconds for a remote client, and {@code
 * clientTimeout} for a node's own.
 */
@Documented
@Retention(RetentionPolicy.RUNTIME)
@Target(ElementType.METHOD)
public @interface Query {
  /** The query name that clients use. Defaults to the method name. */
  String name() default "";
}
