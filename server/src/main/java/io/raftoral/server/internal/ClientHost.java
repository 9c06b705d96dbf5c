package io.raftoral.server.internal;

import io.raftoral.node.NodeTimer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** The process around a remote client: its timer and its connections. */
public interface ClientHost extends NodeTimer {
  /**
   * Sends a request to the server at {@code address}. The future fails if there is no response in
   * time.
   */
  CompletableFuture<byte[]> request(String address, byte[] body, long timeoutMs);

  /** The client no longer needs connections to other addresses than these. */
  default void retainConnections(List<String> addresses) {}
}
