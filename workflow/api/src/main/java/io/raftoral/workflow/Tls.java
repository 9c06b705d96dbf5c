package io.raftoral.workflow;

import io.raftoral.workflow.internal.spi.Names;
import java.nio.file.Path;

/**
 * The PEM files for mutual TLS (TLS 1.3), which are reloaded when they change. {@code ./raftoral
 * certs} generates development certificates; {@code docs/security.md} lists the requirements for
 * certificates from other CAs.
 *
 * @param authority the trusted CA certificates
 * @param certificate this node's or client's certificate, followed by any intermediate certificates
 * @param key the matching private key, in unencrypted PKCS#8 format
 */
public record Tls(Path authority, Path certificate, Path key) implements TlsSource {

  /**
   * Returns the conventional files for {@code name} in a directory: {@code ca.pem}, {@code
   * NAME.pem} and {@code NAME.key}.
   */
  public static Tls in(Path directory, String name) {
    Names.check("certificate", name);
    return new Tls(
        directory.resolve("ca.pem"),
        directory.resolve(name + ".pem"),
        directory.resolve(name + ".key"));
  }
}
