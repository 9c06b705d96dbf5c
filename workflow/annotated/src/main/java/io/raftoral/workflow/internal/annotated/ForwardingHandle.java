package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.WorkflowHandle;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A handle that delegates to an untyped one.
 *
 * @param <O> the result type
 */
public interface ForwardingHandle<O extends @Nullable Object>
    extends WorkflowHandle<O>, ForwardingWatchable {
  /** Returns the delegate, whose run has a result of type {@code O}. */
  @Override
  WorkflowHandle<?> plain();

  @Override
  default String id() {
    return plain().id();
  }

  @Override
  default long startedRun() {
    return plain().startedRun();
  }

  @Override
  @SuppressWarnings({"unchecked", "NullAway"}) // the delegate's result has type O
  default O result() {
    return (O) plain().result();
  }

  @Override
  @SuppressWarnings({"unchecked", "NullAway"}) // the delegate's result has type O
  default O result(Duration timeout) {
    return (O) plain().result(timeout);
  }

  @Override
  default void signal(String signal, String requestId, @Nullable Object value) {
    plain().signal(signal, requestId, value);
  }

  @Override
  default <R extends @Nullable Object> R update(
      String update, String requestId, TypeRef<R> result, @Nullable Object value) {
    return plain().update(update, requestId, result, value);
  }

  @Override
  default <R extends @Nullable Object> R query(
      String query, TypeRef<R> result, @Nullable Object argument) {
    return plain().query(query, result, argument);
  }

  @Override
  default void cancel(String reason, String requestId) {
    plain().cancel(reason, requestId);
  }

  @Override
  default void terminate(String reason, String requestId) {
    plain().terminate(reason, requestId);
  }

  @Override
  default RunDescription describe() {
    return plain().describe();
  }

  @Override
  @SuppressWarnings("unchecked") // see plain()
  default CompletableFuture<O> resultAsync(Duration timeout) {
    return (CompletableFuture<O>) plain().resultAsync(timeout);
  }

  @Override
  default CompletableFuture<@Nullable Void> signalAsync(
      String signal, String requestId, @Nullable Object value) {
    return plain().signalAsync(signal, requestId, value);
  }

  @Override
  default <R extends @Nullable Object> CompletableFuture<R> updateAsync(
      String update, String requestId, Class<R> resultClass, @Nullable Object value) {
    return plain().updateAsync(update, requestId, resultClass, value);
  }

  @Override
  default <R extends @Nullable Object> CompletableFuture<R> queryAsync(
      String query, Class<R> resultClass, @Nullable Object argument) {
    return plain().queryAsync(query, resultClass, argument);
  }
}
