package io.raftoral.transport.tls;

import java.security.GeneralSecurityException;
import java.security.Key;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;

/**
 * TLS credentials in Java key stores. The suppliers are polled to pick up renewals.
 *
 * @param keys supplies the store with the private key and its certificate
 * @param alias the key's alias, or null for the first key
 * @param password the key's password
 * @param trusted supplies the store with the trusted CA certificates
 */
public record TlsKeyStores(
    Callable<KeyStore> keys, @Nullable String alias, String password, Callable<KeyStore> trusted) {

  /** Reads the stores' current content. */
  TlsCredentials.Parts read() throws CertificateProblemException {
    try {
      KeyStore keyStore = keys.call();
      String name = alias == null ? firstKey(keyStore) : alias;
      Key key = keyStore.getKey(name, password.toCharArray());
      if (!(key instanceof PrivateKey privateKey)) {
        throw new CertificateProblemException(
            "the key store has no private key \"" + name + "\", but " + names(keyStore));
      }
      List<X509Certificate> authorities = authorities(trusted.call());
      List<X509Certificate> chain = x509(List.of(keyStore.getCertificateChain(name)));
      if (authorities.isEmpty() && chain.size() > 1) {
        // Stores created by OpenSSL contain the CA only as part of the chain.
        authorities = List.of(chain.getLast());
      }
      if (authorities.isEmpty()) {
        throw new CertificateProblemException("the key stores contain no trusted CA certificate");
      }
      if (chain.size() > 1 && authorities.contains(chain.getLast())) {
        chain.removeLast();
      }
      return new TlsCredentials.Parts(
          "the trust store",
          authorities,
          "the key store's certificate",
          chain,
          "the key store's key",
          privateKey);
    } catch (CertificateProblemException problem) {
      throw problem;
    } catch (Exception e) {
      throw new CertificateProblemException("the key stores cannot be used: " + e, e);
    }
  }

  private static List<String> names(KeyStore store) throws GeneralSecurityException {
    return Collections.list(store.aliases());
  }

  private static String firstKey(KeyStore store)
      throws GeneralSecurityException, CertificateProblemException {
    for (String name : names(store)) {
      if (store.isKeyEntry(name)) {
        return name;
      }
    }
    throw new CertificateProblemException("the key store has no key, but " + names(store));
  }

  private static List<X509Certificate> authorities(KeyStore store)
      throws GeneralSecurityException, CertificateProblemException {
    List<Certificate> all = new ArrayList<>();
    for (String name : names(store)) {
      if (store.isCertificateEntry(name)) {
        all.add(store.getCertificate(name));
      }
    }
    return x509(all);
  }

  private static List<X509Certificate> x509(List<Certificate> certificates)
      throws CertificateProblemException {
    List<X509Certificate> all = new ArrayList<>();
    for (Certificate each : certificates) {
      if (!(each instanceof X509Certificate certificate)) {
        throw new CertificateProblemException(
            "the key stores have a certificate of type " + each.getType() + "; expected X.509");
      }
      all.add(certificate);
    }
    return all;
  }
}
