package io.raftoral.transport.tls;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.pkitesting.CertificateBuilder;
import io.netty.pkitesting.X509Bundle;
import io.raftoral.transport.testing.TestAuthority;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests certificate identities and the validation of credentials on load. */
class CertificatesTest {
  private static final Duration YEAR = Duration.ofDays(365);
  private static final CertificateIdentity NODE = CertificateIdentity.node("test", "n1");

  @TempDir private Path directory;

  private TestAuthority authority() throws Exception {
    return new TestAuthority(directory);
  }

  private X509Certificate certificate(String file) throws Exception {
    return TlsFiles.certificates(directory.resolve(file)).getFirst();
  }

  @Test
  void identitiesAreReadBackAsTheyWereWritten() throws Exception {
    TestAuthority authority = authority();
    for (CertificateIdentity identity :
        new CertificateIdentity[] {
          NODE,
          CertificateIdentity.client("a-b.c_d", "-9.x"),
          CertificateIdentity.node("x".repeat(128), "y")
        }) {
      TlsFiles files = authority.issue(identity, YEAR);
      assertThat(CertificateIdentity.of(certificate(identity.name() + ".pem"))).isEqualTo(identity);
      assertThat(TlsContext.load(files).identity()).isEqualTo(identity);
    }
    assertThatThrownBy(() -> CertificateIdentity.node("a:b", "n1"))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private static void assertUnusable(TlsFiles files, String reason) {
    assertThatThrownBy(() -> TlsContext.load(files))
        .isInstanceOf(CertificateProblemException.class)
        .hasMessageContaining(reason);
  }

  @Test
  void rejectsMismatchedFilesAndNamesThem(@TempDir Path otherDirectory) throws Exception {
    TestAuthority authority = authority();
    TlsFiles node1Files = authority.issue(NODE, YEAR);
    TlsFiles node2Files = authority.issue(CertificateIdentity.node("test", "n2"), YEAR);
    TestAuthority other = new TestAuthority(otherDirectory);
    var _ = other.issue(NODE, YEAR);

    assertUnusable(
        new TlsFiles(node1Files.authority(), node1Files.certificate(), node2Files.key()),
        "n2.key is not the key of ");
    assertUnusable(
        new TlsFiles(otherDirectory.resolve("ca.pem"), node1Files.certificate(), node1Files.key()),
        "n1.pem is not trusted by ");
    assertUnusable(TlsFiles.in(directory, "n3"), "n3.pem does not exist: ./raftoral certs");
    assertUnusable(
        new TlsFiles(node1Files.authority(), node1Files.key(), node1Files.key()),
        "n1.key has no certificate: expected PEM");
    assertUnusable(
        new TlsFiles(node1Files.authority(), node1Files.certificate(), node1Files.certificate()),
        "n1.pem has no private key: expected PEM");
    // An authority's certificate names no node or client.
    assertUnusable(
        new TlsFiles(node1Files.authority(), node1Files.authority(), directory.resolve("ca.key")),
        "has no identity");
  }

  @Test
  void unsupportedKeyFormatsAreRejectedWithTheFix() throws Exception {
    TlsFiles files = authority().issue(NODE, YEAR);
    Files.writeString(
        files.key(), "-----BEGIN EC PRIVATE KEY-----\nAAAA\n-----END EC PRIVATE KEY-----\n");
    assertUnusable(files, "openssl pkcs8 -topk8 -nocrypt");
    Files.writeString(
        files.key(), "-----BEGIN PRIVATE KEY-----\nAAAA\n-----END PRIVATE KEY-----\n");
    assertUnusable(files, "or is damaged");
  }

  /** Builds a PKCS #12 key store from PEM files. */
  private KeyStore store(TlsFiles files, boolean withAuthority) throws Exception {
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    X509Certificate nodeCertificate = TlsFiles.certificates(files.certificate()).getFirst();
    Certificate[] chain =
        withAuthority
            ? new Certificate[] {nodeCertificate, certificate("ca.pem")}
            : new Certificate[] {nodeCertificate};
    store.setKeyEntry("own", TlsFiles.privateKey(files.key()), "secret".toCharArray(), chain);
    return store;
  }

  @Test
  void validatesAndReloadsKeyStores() throws Exception {
    TestAuthority authority = authority();
    KeyStore trusted = KeyStore.getInstance("PKCS12");
    trusted.load(null, null);
    trusted.setCertificateEntry("ca", certificate("ca.pem"));
    AtomicReference<KeyStore> keys =
        new AtomicReference<>(store(authority.issue(NODE, YEAR), false));
    TlsContext context =
        TlsContext.load(new TlsKeyStores(keys::get, null, "secret", () -> trusted));
    assertThat(context.identity()).isEqualTo(NODE);
    assertThat(context.reload()).as("nothing has changed").isFalse();

    keys.set(store(authority.issue(NODE, YEAR), true));
    assertThat(context.reload()).as("renewed").isTrue();
    assertThat(TlsContext.load(new TlsKeyStores(keys::get, "own", "secret", keys::get)).identity())
        .as("with the authority in the chain alone")
        .isEqualTo(NODE);

    keys.set(store(authority.issue(CertificateIdentity.node("test", "n2"), YEAR), false));
    assertThatThrownBy(context::reload)
        .hasMessageContaining("belongs to node n2 of cluster 'test' now");
    assertThatThrownBy(
            () -> TlsContext.load(new TlsKeyStores(keys::get, null, "wrong", () -> trusted)))
        .isInstanceOf(CertificateProblemException.class)
        .hasMessageContaining("the key stores cannot be used");
    assertThatThrownBy(
            () -> TlsContext.load(new TlsKeyStores(keys::get, "other", "secret", () -> trusted)))
        .hasMessage("the key store has no private key \"other\", but [own]");
    assertThatThrownBy(
            () -> TlsContext.load(new TlsKeyStores(() -> trusted, null, "secret", () -> trusted)))
        .hasMessage("the key store has no key, but [ca]");
    assertThatThrownBy(
            () -> TlsContext.load(new TlsKeyStores(keys::get, null, "secret", keys::get)))
        .hasMessageContaining("no trusted CA certificate");
  }

  @Test
  void aReloadCannotChangeTheIdentity(@TempDir Path otherDirectory) throws Exception {
    TestAuthority authority = authority();
    TlsFiles files = authority.issue(NODE, YEAR);
    TlsContext context = TlsContext.load(files);
    assertThat(context.reload()).as("nothing has changed").isFalse();

    TlsFiles renewed = authority.issue(NODE, YEAR);
    assertThat(renewed).isEqualTo(files);
    assertThat(context.reload()).isTrue();

    TlsFiles node2Files = authority.issue(CertificateIdentity.node("test", "n2"), YEAR);
    Files.copy(node2Files.certificate(), files.certificate(), StandardCopyOption.REPLACE_EXISTING);
    Files.copy(node2Files.key(), files.key(), StandardCopyOption.REPLACE_EXISTING);
    assertThatThrownBy(context::reload)
        .isInstanceOf(CertificateProblemException.class)
        .hasMessageContaining("belongs to node n2 of cluster 'test' now, but this is node n1");
  }

  private static CertificateBuilder ca(String name) {
    return new CertificateBuilder().subject("CN=" + name).setIsCertificateAuthority(true);
  }

  /** Writes a node's full chain, and trusts only its direct issuer. */
  private TlsFiles issue(X509Bundle issuer, boolean clientAuth, boolean serverAuth)
      throws Exception {
    CertificateBuilder builder =
        new CertificateBuilder().subject("CN=n1").addSanUriName(NODE.uri());
    if (clientAuth) {
      builder.addExtendedKeyUsageClientAuth();
    }
    if (serverAuth) {
      builder.addExtendedKeyUsageServerAuth();
    }
    X509Bundle node = builder.buildIssuedBy(issuer);
    TlsFiles files = TlsFiles.in(directory, "n1");
    Files.writeString(files.authority(), issuer.getCertificatePEM());
    Files.writeString(files.certificate(), node.getCertificatePEM() + issuer.getCertificatePEM());
    Files.writeString(files.key(), node.getPrivateKeyPEM());
    return files;
  }

  @Test
  void trustingOnlyTheIssuingAuthorityIsEnough() throws Exception {
    X509Bundle issuer = ca("issuing").buildIssuedBy(ca("root").buildSelfSigned());
    assertThat(TlsContext.load(issue(issuer, true, true)).identity()).isEqualTo(NODE);
  }

  @Test
  void aRenewalCannotDropAKeyUsageThatPeersNeed() throws Exception {
    X509Bundle issuer = ca("root").buildSelfSigned();
    TlsContext context = TlsContext.load(issue(issuer, true, true));
    var _ = context.clientEngine();
    var _ = issue(issuer, false, true);
    assertThatThrownBy(context::reload).hasMessageContaining("TLS client authentication");
    var _ = issue(issuer, true, false);
    assertThatThrownBy(context::reload).hasMessageContaining("TLS server authentication");
    var _ = issue(issuer, false, false);
    assertThat(context.reload()).as("without the extension, every usage is allowed").isTrue();
  }

  @Test
  void aSingleNodeCanRenewToAServerCertificateButNotToAClientCertificate() throws Exception {
    X509Bundle issuer = ca("root").buildSelfSigned();
    TlsContext context = TlsContext.load(issue(issuer, true, true));
    var _ = issue(issuer, true, false);
    assertThatThrownBy(context::reload).hasMessageContaining("TLS server authentication");
    var _ = issue(issuer, false, true);
    assertThat(context.reload()).isTrue();
  }

  @Test
  void aSingleNodeCanKeepUsingServerCertificates() throws Exception {
    X509Bundle issuer = ca("root").buildSelfSigned();
    TlsContext context = TlsContext.load(issue(issuer, false, true));
    var _ = issue(issuer, false, true);
    assertThat(context.reload()).isTrue();
  }
}
