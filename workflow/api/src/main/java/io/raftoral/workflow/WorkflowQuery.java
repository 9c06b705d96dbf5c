package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.Names;
import java.lang.reflect.Type;
import org.jspecify.annotations.Nullable;

/**
 * The definition of a named query of a workflow type; see {@link WorkflowType#withQuery}.
 *
 * @param <A> the argument type
 * @param <R> the result type
 * @param argumentClass the class of the argument, or {@code Void.class} if there is none
 * @param argumentType the argument type, including type arguments
 * @param resultType the result type, including type arguments
 */
public record WorkflowQuery<A extends @Nullable Object, R extends @Nullable Object>(
    String name,
    Class<A> argumentClass,
    Class<R> resultClass,
    QueryCode<A, R> code,
    Type argumentType,
    Type resultType) {
  /** Checks {@code name}; see {@link Names}. */
  public WorkflowQuery {
    Names.check("query", name);
  }
}
