package io.raftoral.workflow;

import java.time.Duration;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A run whose replicated variables a caller can follow, without any code in the workflow.
 *
 * <p>Only committed assignments are visible: neither a variable's initial value nor a change in
 * place. Unlike a query, a watch may see an assignment in the middle of a handler, so keep related
 * values in one record.
 */
public interface Watchable {
  /**
   * Streams every assignment of a variable once and in order, including equal values. The stream
   * blocks for the next one, follows failovers, continue-as-new and {@linkplain Change#restarted
   * restarts}, and ends when the run completes. Closing it, on any thread, also ends it.
   *
   * <p>This method and the stream can both throw the following exceptions.
   *
   * @param cursor the {@link Change#cursor} to resume after, or {@link Change#LATEST}. An empty
   *     string starts at the beginning of the run that this handle's start returned, or else of the
   *     newest run
   * @throws WorkflowFailedException after the last value, if the run did not complete
   * @throws RefusedException with {@code UNKNOWN_WORKFLOW} if a run to be read was deleted. With
   *     {@code BAD_REQUEST} if the workflow class has no such variable, the cursor is from before a
   *     restore, or the run uses {@link Scheduling#THREADS}
   * @throws RequestOutcomeUnknownException if the cluster is unavailable, which an open stream
   *     tolerates for at least five minutes, or the thread was interrupted
   */
  default <T extends @Nullable Object> Stream<Change<T>> watch(
      String variable, Class<T> type, String cursor) {
    return watch(variable, TypeRef.<T>of(type), cursor);
  }

  /** Watches a variable of a generic type; see {@link #watch(String, Class, String)}. */
  <T extends @Nullable Object> Stream<Change<T>> watch(
      String variable, TypeRef<T> type, String cursor);

  /**
   * Waits until a variable satisfies a condition, and returns that value. The calling thread tests
   * the last assigned value and each later one, but none that was replaced before this call.
   *
   * <p>If you have just sent a signal, the current value may be out of date. {@code awaitValue}
   * therefore waits up to a second for the run to handle earlier messages:
   *
   * <ul>
   *   <li>It skips the current value if a message replaces it, either in a handler or in code that
   *       the message wakes from {@code await} or {@code receive}.
   *   <li>It still accepts the value if the run replaces it after its own timer, side effect or
   *       child.
   *   <li>It waits for a handler's side effects, but not past the handler's first {@code sleep},
   *       {@code await} or other wait. For a slower handler, assign the field first, or send an
   *       update.
   * </ul>
   *
   * @param timeout how long to wait; reading the last value may take five seconds regardless
   * @throws StillRunningException if no value matched in time
   * @throws RefusedException with {@code RUN_ENDED} if the run ended without a match, and as {@link
   *     #watch(String, Class, String)} does
   */
  default <T extends @Nullable Object> T awaitValue(
      String variable, Class<T> type, Predicate<? super T> condition, Duration timeout) {
    return awaitValue(variable, TypeRef.<T>of(type), condition, timeout);
  }

  /**
   * Awaits a value of a generic type; see {@link #awaitValue(String, Class, Predicate, Duration)}.
   */
  <T extends @Nullable Object> T awaitValue(
      String variable, TypeRef<T> type, Predicate<? super T> condition, Duration timeout);
}
