package io.raftoral.spring.boot;

import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.TlsSource;
import java.nio.file.Path;
import java.security.KeyStore;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.util.StringUtils;

/** Reads certificates from an SSL bundle. Raftoral polls it, so bundle updates take effect. */
record BundleCertificates(SslBundles bundles, @Nullable String name, @Nullable String identities) {
  /** Returns null if no bundle is configured. */
  @Nullable TlsSource source() {
    if (name == null || !StringUtils.hasText(name)) {
      return null;
    }
    SslBundle bundle = bundles.getBundle(name);
    String keyPassword = bundle.getKey().getPassword();
    String password = keyPassword == null ? bundle.getStores().getKeyStorePassword() : keyPassword;
    TlsSource stores =
        TlsSource.keyStores(
                () -> requireStore(bundles.getBundle(name).getStores().getKeyStore()),
                password == null ? "" : password,
                () -> requireStore(bundles.getBundle(name).getStores().getTrustStore()))
            .withAlias(bundle.getKey().getAlias());
    return identities == null ? stores : stores.withIdentities(Path.of(identities));
  }

  private KeyStore requireStore(@Nullable KeyStore store) {
    if (store == null) {
      throw new ConfigurationException(
          "raftoral.ssl.bundle: bundle "
              + name
              + " needs a key store, with this node's certificate and key, and a trust"
              + " store, with the CA certificates that sign the other nodes' certificates");
    }
    return store;
  }
}
