package io.raftoral.workflow.internal.support;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Utilities for futures. */
public final class Futures {
  private Futures() {}

  /** Calls one of the callbacks on the thread that completes the future. Neither may throw. */
  public static <T extends @Nullable Object> void whenDone(
      CompletableFuture<T> future, Consumer<T> succeeded, Consumer<Throwable> failed) {
    var ignored =
        future.whenComplete((value, failure) -> {
          if (failure == null) {
            succeeded.accept(value);
          } else {
            failed.accept(unwrap(failure));
          }
        });
  }

  /**
   * Runs {@code task}, which must not throw, when the future completes normally or exceptionally.
   */
  public static void whenEnded(CompletableFuture<?> future, Runnable task) {
    var ignored = future.whenComplete((value, failure) -> task.run());
  }

  /** Removes the wrapper exceptions that futures add. */
  public static Throwable unwrap(Throwable failure) {
    Throwable cause = failure.getCause();
    return cause != null
            && (failure instanceof CompletionException || failure instanceof ExecutionException)
        ? unwrap(cause)
        : failure;
  }

  /**
   * Transforms a future's value. Unlike {@link CompletableFuture#thenApply}, this does not wrap
   * failures, and ending the returned future cancels {@code source}.
   */
  public static <T extends @Nullable Object, R extends @Nullable Object> CompletableFuture<R> map(
      CompletableFuture<T> source, Function<T, R> transform) {
    CompletableFuture<R> mapped = new CompletableFuture<>();
    whenDone(source.<R>thenApply(transform), mapped::complete, mapped::completeExceptionally);
    whenEnded(mapped, () -> source.cancel(false));
    return mapped;
  }
}
