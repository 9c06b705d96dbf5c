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

  @Override
  void close();
}
