package io.raftoral.workflow.base;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** What this package does with futures, in one place. */
public final class Futures {
  private Futures() {}

  /** Calls one of the two when the future ends, on the thread that ends it; neither may throw. */
  public static <T extends @Nullable Object> void whenDone(
      CompletableFuture<T> future, Consumer<T> succeeded, Consumer<Throwable> failed) {
    var ignored =
        future.whenComplete(
            (value, failure) -> {
              if (failure == null) {
                succeeded.accept(value);
              } else {
                failed.accept(unwrap(failure));
              }
            });
  }

  /** Runs {@code task} when the future ends in whatever way; it may not throw. */
  public static void whenEnded(CompletableFuture<?> future, Runnable task) {
    var ignored = future.whenComplete((value, failure) -> task.run());
  }

  /** The failure itself, without what futures wrap it in. */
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
