package io.raftoral.transport;

import io.raftoral.transport.tls.CertificateIdentity;
import org.jspecify.annotations.Nullable;

/**
 * Serves client requests that arrive on a node's port. Their bodies are opaque to the transport.
 *
 * <p>Called on an I/O thread; must not block.
 */
public interface RequestHandler {

  /**
   * Serves one request.
   *
   * @param body the request; owned by the handler
   * @param timeoutMs how long the client still waits
   * @param reply to be completed exactly once, on any thread
   */
  void handle(byte[] body, long timeoutMs, Reply reply);

  /** The callback for one request's response. */
  interface Reply {
    /** Sends the response, or drops it if the connection has closed. */
    void send(byte[] body);

    /**
     * Exempts this request from the node's total of outstanding requests, so that it displaces no
     * others while it waits. The handler must limit such requests itself. Call this only during
     * {@link RequestHandler#handle}.
     */
    default void markLongPoll() {}

    /** Returns the identity in the caller's certificate, or null without TLS. */
    default @Nullable CertificateIdentity asker() {
      return null;
    }
  }
}
