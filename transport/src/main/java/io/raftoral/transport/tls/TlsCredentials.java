package io.raftoral.transport.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.MessageDigest;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManager;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedKeyManager;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;

/**
 * An immutable, validated snapshot of TLS credentials. The key matches the certificate. A node or
 * client certificate also has an identity and a currently valid chain to a trusted CA.
 *
 * @param identity the node or client that the certificate names; null for a host certificate, or if
 *     unknown
 * @param hosts the lowercased names and addresses for which browsers accept the certificate; empty
 *     for a node or client
 * @param beginsAtMs the start of validity of the chain's earliest-expiring certificate, in epoch
 *     milliseconds
 * @param expiresAtMs the expiry of that certificate
 * @param context creates the engines
 * @param digest a hash of the content, used to detect changes
 * @param usageProblem why peers accept the certificate in only one direction; otherwise null
 * @param servesClients whether it is known to be a node certificate that clients accept
 */
record TlsCredentials(
    @Nullable CertificateIdentity identity,
    Set<String> hosts,
    long beginsAtMs,
    long expiresAtMs,
    SSLContext context,
    String digest,
    @Nullable String usageProblem,
    boolean servesClients) {

  /**
   * How long an authenticated peer may resume its TLS session without presenting its certificate
   * again.
   */
  private static final int SESSION_SECONDS = 60;

  /** The subject alternative name types for DNS names and IP addresses (RFC 5280, 4.2.1.6). */
  private static final Set<Integer> HOST_KINDS = Set.of(2, 7);

  /**
   * Unvalidated credentials, with names for error messages.
   *
   * @param authorities the trusted CAs
   * @param chain this side's certificate, followed by its issuers
   */
  record Parts(
      String authoritiesName,
      List<X509Certificate> authorities,
      String chainName,
      List<X509Certificate> chain,
      String keyName,
      PrivateKey key) {

    private String digest() throws CertificateProblemException {
      try {
        MessageDigest sha = MessageDigest.getInstance("SHA-256");
        for (List<X509Certificate> each : List.of(authorities, chain)) {
          sha.update((byte) each.size());
          for (X509Certificate certificate : each) {
            sha.update(certificate.getEncoded());
          }
        }
        byte @Nullable [] encoded = key.getEncoded();
        // A hardware key has no encoding, but its certificate identifies it.
        return HexFormat.of().formatHex(encoded == null ? sha.digest() : sha.digest(encoded));
      } catch (GeneralSecurityException e) {
        throw new CertificateProblemException(chainName + " cannot be used: " + e.getMessage(), e);
      }
    }
  }

  /**
   * Validates the parts and builds the credentials.
   *
   * @param isHostCertificate whether to expect an ordinary host certificate instead of a node or
   *     client certificate
   * @param previous returned as is if the content is unchanged
   */
  static TlsCredentials of(
      Parts parts,
      boolean isHostCertificate,
      @Nullable TlsCredentials previous,
      @Nullable IdentityMap map)
      throws CertificateProblemException {
    String digest = parts.digest();
    if (previous != null && previous.digest().equals(digest)) {
      return previous;
    }
    X509Certificate ownCertificate = parts.chain().getFirst();
    checkKeyMatchesCertificate(parts);
    X509TrustManager trust = trustManager(parts);
    CertificateIdentity identity = null;
    String usageProblem = null;
    boolean servesClients = false;
    if (!isHostCertificate) {
      String asClient = rejection(parts, trust, true);
      String asServer = rejection(parts, trust, false);
      if (asClient != null && asServer != null) {
        throw new CertificateProblemException(asClient);
      }
      identity = identity(parts.chainName(), ownCertificate, map);
      servesClients = asServer == null && identity.role() == CertificateIdentity.Role.NODE;
      usageProblem =
          asClient == null && identity.role() == CertificateIdentity.Role.NODE
              ? asServer
              : asClient;
    }
    if (usageProblem != null) {
      usageProblem +=
          ". Have it issued again: clients need the extended key usage clientAuth,"
              + " and nodes that have peers need both clientAuth and serverAuth";
    }
    X509Certificate earliestExpiring =
        Collections.min(parts.chain(), Comparator.comparing(X509Certificate::getNotAfter));
    return new TlsCredentials(
        identity,
        isHostCertificate ? hosts(parts.chainName(), ownCertificate) : Set.of(),
        earliestExpiring.getNotBefore().toInstant().toEpochMilli(),
        earliestExpiring.getNotAfter().toInstant().toEpochMilli(),
        context(parts, trust),
        digest,
        usageProblem,
        servesClients);
  }

  private static CertificateIdentity identity(
      String name, X509Certificate ownCertificate, @Nullable IdentityMap map)
      throws CertificateProblemException {
    try {
      return map == null ? CertificateIdentity.of(ownCertificate) : map.identify(ownCertificate);
    } catch (CertificateProblemException e) {
      throw new CertificateProblemException(name + ": " + e.getMessage(), e);
    }
  }

  private static Set<String> hosts(String file, X509Certificate certificate)
      throws CertificateProblemException {
    Set<String> hosts = new HashSet<>();
    try {
      Collection<List<?>> names = certificate.getSubjectAlternativeNames();
      for (List<?> name : names == null ? List.<List<?>>of() : names) {
        if (name.get(0) instanceof Integer kind && HOST_KINDS.contains(kind)) {
          String host = String.valueOf(name.get(1)).toLowerCase(Locale.ROOT);
          hosts.add(host.indexOf(':') >= 0 ? "[" + host + "]" : host);
        }
      }
    } catch (CertificateParsingException e) {
      throw new CertificateProblemException(file + " has malformed alternative names", e);
    }
    if (hosts.isEmpty()) {
      throw new CertificateProblemException(
          file
              + " names no host, so no browser accepts it: ./raftoral certs --console HOST generates one for development");
    }
    return hosts;
  }

  /** Signs test data with the private key, and verifies the signature with the certificate. */
  private static void checkKeyMatchesCertificate(Parts parts) throws CertificateProblemException {
    PrivateKey key = parts.key();
    String algorithm =
        switch (key.getAlgorithm()) {
          case "EC" -> "SHA256withECDSA";
          case "RSA" -> "SHA256withRSA";
          default -> key.getAlgorithm();
        };
    byte[] probe = {1, 2, 3};
    boolean match;
    try {
      Signature signer = Signature.getInstance(algorithm);
      signer.initSign(key);
      signer.update(probe);
      byte[] signature = signer.sign();
      Signature verifier = Signature.getInstance(algorithm);
      verifier.initVerify(parts.chain().getFirst().getPublicKey());
      verifier.update(probe);
      match = verifier.verify(signature);
    } catch (GeneralSecurityException e) {
      match = false;
    }
    if (!match) {
      throw new CertificateProblemException(
          parts.keyName() + " is not the key of " + parts.chainName());
    }
  }

  /** Returns why a peer with the same CAs would reject the certificate, or null. */
  private static @Nullable String rejection(Parts parts, X509TrustManager trust, boolean asClient) {
    X509Certificate[] chain = parts.chain().toArray(X509Certificate[]::new);
    try {
      chain[0].checkValidity();
      if (asClient) {
        trust.checkClientTrusted(chain, parts.key().getAlgorithm());
      } else {
        // The JDK's name for the key exchange of TLS 1.3.
        trust.checkServerTrusted(chain, "UNKNOWN");
      }
      return null;
    } catch (CertificateExpiredException e) {
      return parts.chainName()
          + " has expired, on "
          + chain[0].getNotAfter().toInstant()
          + ": replace it";
    } catch (CertificateException e) {
      return parts.chainName()
          + " is not trusted by "
          + parts.authoritiesName()
          + ": "
          + e.getMessage();
    }
  }

  private static X509TrustManager trustManager(Parts parts) throws CertificateProblemException {
    try {
      KeyStore trusted = KeyStore.getInstance("PKCS12");
      trusted.load(null, null);
      for (X509Certificate authority : parts.authorities()) {
        trusted.setCertificateEntry("authority-" + trusted.size(), authority);
      }
      TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
      trust.init(trusted);
      return (X509TrustManager) trust.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new CertificateProblemException(
          parts.authoritiesName() + " cannot be used: " + e.getMessage(), e);
    }
  }

  private static SSLContext context(Parts parts, TrustManager trust)
      throws CertificateProblemException {
    try {
      SSLContext context = SSLContext.getInstance("TLSv1.3");
      KeyManager keyManager = new OwnKey(List.copyOf(parts.chain()), parts.key());
      context.init(new KeyManager[] {keyManager}, new TrustManager[] {trust}, new SecureRandom());
      context.getServerSessionContext().setSessionTimeout(SESSION_SECONDS);
      return context;
    } catch (GeneralSecurityException e) {
      throw new CertificateProblemException("TLS cannot be set up: " + e.getMessage(), e);
    }
  }

  /**
   * Always presents the configured certificate. The JDK's key manager withholds it from a peer that
   * would not trust it, so the peer could only report a missing certificate, not the real problem.
   */
  private static final class OwnKey extends X509ExtendedKeyManager {
    private static final String ALIAS = "own";

    private final List<X509Certificate> chain;
    private final PrivateKey key;

    OwnKey(List<X509Certificate> chain, PrivateKey key) {
      this.chain = chain;
      this.key = key;
    }

    /** Matches the key by algorithm. TLS 1.3 key types can name signature schemes or algorithms. */
    private @Nullable String aliasFor(String... keyTypes) {
      return Arrays.asList(keyTypes).contains(key.getAlgorithm()) ? ALIAS : null;
    }

    @Override
    public String @Nullable [] getClientAliases(String keyType, Principal @Nullable [] issuers) {
      return aliasFor(keyType) == null ? null : new String[] {ALIAS};
    }

    @Override
    public @Nullable String chooseClientAlias(
        String[] keyTypes, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return aliasFor(keyTypes);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(
        String[] keyTypes, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      return aliasFor(keyTypes);
    }

    @Override
    public String @Nullable [] getServerAliases(String keyType, Principal @Nullable [] issuers) {
      return aliasFor(keyType) == null ? null : new String[] {ALIAS};
    }

    @Override
    public @Nullable String chooseServerAlias(
        String keyType, Principal @Nullable [] issuers, @Nullable Socket socket) {
      return aliasFor(keyType);
    }

    @Override
    public @Nullable String chooseEngineServerAlias(
        String keyType, Principal @Nullable [] issuers, @Nullable SSLEngine engine) {
      return aliasFor(keyType);
    }

    @Override
    public X509Certificate[] getCertificateChain(String alias) {
      return chain.toArray(X509Certificate[]::new);
    }

    @Override
    public PrivateKey getPrivateKey(String alias) {
      return key;
    }
  }
}
