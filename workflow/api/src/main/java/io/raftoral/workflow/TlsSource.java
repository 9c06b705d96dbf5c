package io.raftoral.workflow;

import io.raftoral.workflow.internal.base.ChangingFile;
import io.raftoral.workflow.internal.base.MappedTlsSource;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Objects;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/**
 * The source of a node's or client's TLS certificates: PEM files ({@link Tls}), Java key stores or
 * an application-supplied {@link SSLContext}.
 *
 * <p>Nodes check for renewed certificates about once per second, and clients check on each
 * connection. New connections use the renewed certificates. An unusable update is ignored and
 * logged once. See {@code docs/security.md} for certificate requirements.
 */
public sealed interface TlsSource permits Tls, TlsSource.KeyStores, TlsSource.Contexts {
  /**
   * Certificates from a Java key store and trust store.
   *
   * @param keys supplies the store with the private key and its certificate
   * @param password the password of the private key
   * @param trusted supplies the store with the trusted CA certificates
   * @param alias the alias of the private key; null for the first key
   */
  record KeyStores(
      Callable<KeyStore> keys, String password, Callable<KeyStore> trusted, @Nullable String alias)
      implements TlsSource {
    /** Returns a copy that uses the private key with the given alias. */
    public KeyStores withAlias(@Nullable String changed) {
      return new KeyStores(keys, password, trusted, changed);
    }

    @Override
    public String toString() {
      return "KeyStores[alias=" + alias + "]";
    }
  }

  /**
   * Application-supplied SSL contexts, which are used unchanged for mutual TLS 1.3.
   *
   * @param current supplies the context for new connections; it returns a different instance after
   *     the certificates are renewed
   */
  record Contexts(Callable<SSLContext> current) implements TlsSource {}

  /**
   * Returns a source that reads the private key, its certificate and the trusted CAs from one key
   * store file. The file is reloaded when it changes.
   */
  static KeyStores keyStore(Path file, String password) {
    Callable<KeyStore> store = store(file, password);
    return new KeyStores(store, password, store, null);
  }

  /**
   * Returns a source that reads the private key and its certificate from a key store file, and the
   * trusted CAs from a trust store file. The files are reloaded when they change.
   */
  static KeyStores keyStores(Path keys, String keyPassword, Path trusted, String trustedPassword) {
    return new KeyStores(
        store(keys, keyPassword), keyPassword, store(trusted, trustedPassword), null);
  }

  /**
   * Returns a source that uses key stores managed by the application.
   *
   * @param keys supplies the store with the private key and its certificate; called about once per
   *     second, and may block
   * @param password the password of the private key
   * @param trusted supplies the store with the trusted CA certificates
   */
  static KeyStores keyStores(Callable<KeyStore> keys, String password, Callable<KeyStore> trusted) {
    return new KeyStores(keys, password, trusted, null);
  }

  /**
   * Returns a source that uses SSL contexts created by the application. Their certificate cannot be
   * inspected locally, so a wrong certificate is detected only by the nodes at the other end of a
   * connection.
   *
   * @param current supplies the context for new connections; called about once per second, and may
   *     block
   */
  static TlsSource contexts(Callable<SSLContext> current) {
    return new Contexts(current);
  }

  /**
   * Returns a source that identifies nodes and clients by the DNS names or URIs, such as SPIFFE
   * IDs, of their certificates. Each line of the file is {@code CLUSTER node|client NAME
   * DNS-NAME-OR-URI}, and all other certificates are refused. Changes apply to new connections.
   *
   * <p>PEM files need no call if the file is named {@code raftoral-identities}, and is in the
   * directory of their CA file.
   */
  default TlsSource withIdentities(Path file) {
    return new Contexts(new MappedTlsSource<>(this, Objects.requireNonNull(file, "file")));
  }

  private static Callable<KeyStore> store(Path file, String password) {
    return new ChangingFile<>(
        file, changed -> KeyStore.getInstance(changed.toFile(), password.toCharArray()));
  }
}
