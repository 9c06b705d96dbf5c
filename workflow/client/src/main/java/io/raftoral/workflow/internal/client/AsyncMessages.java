package io.raftoral.workflow.internal.client;

import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Asynchronous messages to one run, with arguments and results as JSON. Typed handles use these,
 * because they serialize values by the handler's declared types.
 */
public interface AsyncMessages {
  /** Sends a signal. The future completes when the signal is committed. */
  CompletableFuture<@Nullable Void> signalJson(String signal, String requestId, String json);

  /** Sends an update, and returns a future of its result. */
  CompletableFuture<String> updateJson(String update, String requestId, String json);

  /** Sends a query, and returns a future of its result. */
  CompletableFuture<String> queryJson(String query, String json);
}
