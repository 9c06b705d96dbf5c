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

    /** Returns the identity in the caller's certificate, or null without TLS. */
    default @Nullable CertificateIdentity asker() {
      return null;
    }
  }
}
