package io.raftoral.workflow.internal.client;

import io.raftoral.transport.Security;
import io.raftoral.transport.tls.CertificateProblemException;
import io.raftoral.transport.tls.TlsContext;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.transport.tls.TlsKeyStores;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.TlsSource;
import io.raftoral.workflow.internal.base.MappedTlsSource;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Creates the transport's security configuration from the user's TLS settings. */
public final class Certificates {
  private Certificates() {}

  /**
   * Returns the TLS configuration with its certificates loaded, or a plaintext configuration.
   *
   * @param source the source of the certificates; null for plaintext
   * @param insecure whether plaintext may leave this machine
   * @throws ConfigurationException if the certificates cannot be used
   */
  public static Security security(@Nullable TlsSource source, boolean insecure) {
    if (source == null) {
      return insecure ? Security.insecure() : Security.loopbackOnly();
    }
    return load(source, null);
  }

  private static Security load(TlsSource source, @Nullable Path identities) {
    if (source instanceof TlsSource.Contexts(MappedTlsSource<?> mapped)) {
      return load(
          (TlsSource) mapped.source(), identities == null ? mapped.identities() : identities);
    }
    try {
      return new Security.Tls(
          switch (source) {
            case Tls files ->
                TlsContext.load(
                    new TlsFiles(files.authority(), files.certificate(), files.key()), identities);
            case TlsSource.KeyStores stores ->
                TlsContext.load(
                    new TlsKeyStores(
                        stores.keys(), stores.alias(), stores.password(), stores.trusted()),
                    identities);
            case TlsSource.Contexts contexts -> TlsContext.of(contexts.current(), identities);
          });
    } catch (CertificateProblemException e) {
      throw new ConfigurationException("tls: " + e.getMessage(), e);
    }
  }
}
