package io.raftoral.workflow.internal.annotated;

import io.raftoral.workflow.Change;
import io.raftoral.workflow.TypeRef;
import io.raftoral.workflow.Watchable;
import io.raftoral.workflow.WorkflowHandle;
import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Delegates watches to an untyped handle. */
public interface ForwardingWatchable extends Watchable {
  /** Returns the delegate. */
  WorkflowHandle<?> plain();

  @Override
  default <T extends @Nullable Object> Stream<Change<T>> watch(
      String variable, TypeRef<T> type, String cursor) {
    return plain().watch(variable, type, cursor);
  }

  @Override
  default <T extends @Nullable Object> T awaitValue(
      String variable, TypeRef<T> type, Predicate<? super T> condition, Duration wait) {
    return plain().awaitValue(variable, type, condition, wait);
  }
}
