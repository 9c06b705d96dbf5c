package io.raftoral.transport;

import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/**
 * Sends requests to one node and matches their responses. Connects on first use and reconnects
 * after a failure. Thread-safe.
 */
public interface RequestChannel extends AutoCloseable {

  /**
   * Sends a request.
   *
   * @return a future that completes with the response, or fails with {@link RequestFailedException}
   */
  CompletableFuture<byte[]> request(byte[] body, Duration timeout);

  /**
   * Whether a part of a large request or response has arrived since a {@link System#nanoTime}. The
   * node is then responsive, although other requests wait behind that transfer.
   */
  default boolean hasTransferredSince(long nanoTime) {
    return false;
  }

  @Override
  void close();
}
