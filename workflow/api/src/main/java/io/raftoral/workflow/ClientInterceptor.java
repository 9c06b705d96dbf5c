package io.raftoral.workflow;

import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Intercepts a client's calls on runs, for example for tracing, metrics or adding headers to every
 * start. Register interceptors with {@link ClientOptions#withInterceptor} or, for a node's own
 * clients, {@link NodeBuilder#clientInterceptor}. The first is outermost.
 *
 * <pre>{@code
 * final class TenantHeader implements ClientInterceptor {
 *   @Override
 *   public <T> T intercept(ClientCall call, Supplier<T> next) {
 *     call.header("tenant", Tenants.current());
 *     return next.get();
 *   }
 * }
 * }</pre>
 *
 * <p>Interceptors run on the calling threads and must be thread-safe.
 */
public interface ClientInterceptor {
  /**
   * Intercepts one client call.
   *
   * @param next executes the call, including its internal retries, and throws what the client
   *     method throws. It may be invoked again, because the cluster deduplicates the request
   * @return the result of {@code next}
   */
  <T extends @Nullable Object> T intercept(ClientCall call, Supplier<T> next);

  /**
   * Intercepts one asynchronous call, on the caller's thread. By default this calls {@link
   * #intercept}, whose {@code next} then returns the future immediately. That suffices to add
   * headers or to reject a call. Override this method to observe the outcome or the duration, or to
   * retry.
   *
   * @param next starts the call, including its internal retries. It may be invoked again
   * @return the future of {@code next}, or one that depends on it
   */
  default <T extends @Nullable Object> CompletableFuture<T> interceptAsync(
      ClientCall call, Supplier<CompletableFuture<T>> next) {
    return intercept(call, next);
  }
}
