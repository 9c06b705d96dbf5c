package io.raftoral.transport.tls;

import java.io.IOException;
import java.net.Socket;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.SSLSocketFactory;

/** Authenticated TLS sockets for tests that send invalid protocol messages. */
public final class TlsSockets {
  private TlsSockets() {}

  /** Connects to a loopback port and completes the TLS handshake. */
  public static Socket connect(int port, TlsFiles files) throws IOException {
    try {
      TlsCredentials credentials = TlsCredentials.of(files.read(), false, null, null);
      SSLSocket socket =
          (SSLSocket) credentials.context().getSocketFactory().createSocket("127.0.0.1", port);
      socket.startHandshake();
      return socket;
    } catch (CertificateProblemException e) {
      throw new IOException(e);
    }
  }

  /** Presents a certificate that has only DNS names. */
  public static SSLSocketFactory ofHost(TlsFiles files) throws CertificateProblemException {
    return TlsCredentials.of(files.read(), true, null, null).context().getSocketFactory();
  }
}
