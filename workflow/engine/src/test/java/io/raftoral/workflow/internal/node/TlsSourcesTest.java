package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.TlsSource;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Certificates from key stores and SSL contexts instead of PEM files. */
@Timeout(60)
class TlsSourcesTest {
  private static final String PASSWORD = "secret";
  private static final Duration DAY = Duration.ofDays(1);
  private static final WorkflowType<Integer, Integer> TWICE =
      WorkflowType.of("twice", 1, Integer.class, Integer.class, (context, n) -> 2 * n);

  @TempDir private Path directory;
  private TestAuthority authority;

  @BeforeEach
  void create() throws Exception {
    authority = new TestAuthority(directory.resolve("ca"));
  }

  private static Certificate certificate(Path file) throws IOException, GeneralSecurityException {
    try (InputStream in = Files.newInputStream(file)) {
      return CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }

  /** A store with one certificate, and the authority. */
  private KeyStore store(CertificateIdentity identity) throws Exception {
    return store(authority.issue(identity, DAY));
  }

  private static KeyStore store(TlsFiles files) throws Exception {
    String key = Files.readString(files.key()).replaceAll("-----[A-Z ]+-----|\\s", "");
    PrivateKey decoded =
        KeyFactory.getInstance("EC")
            .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(key)));
    KeyStore store = KeyStore.getInstance("PKCS12");
    store.load(null, null);
    store.setKeyEntry(
        "own",
        decoded,
        PASSWORD.toCharArray(),
        new Certificate[] {certificate(files.certificate())});
    store.setCertificateEntry("ca", certificate(files.authority()));
    return store;
  }

  private NodeBuilder node(TlsSource source) {
    return Raftoral.node("n1")
        .cluster("shop")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve("data"))
        .register(TWICE)
        .tls(source);
  }

  private Path file(KeyStore store) throws IOException, GeneralSecurityException {
    Path file = directory.resolve("store.p12");
    try (OutputStream out = Files.newOutputStream(file)) {
      store.store(out, PASSWORD.toCharArray());
    }
    return file;
  }

  private static SSLContext context(KeyStore store) throws GeneralSecurityException {
    KeyManagerFactory keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, PASSWORD.toCharArray());
    TrustManagerFactory trust =
        TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(store);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    return context;
  }

  @Test
  @Tag("long")
  void aClientWithAnSslContextConnectsToANodeWithAKeyStore() throws Exception {
    Path store = file(store(CertificateIdentity.node("shop", "n1")));
    SSLContext client = context(store(CertificateIdentity.client("shop", "tester")));
    try (RaftoralNode node = node(TlsSource.keyStore(store, PASSWORD)).start();
        RaftoralClient remote =
            RaftoralClient.connect(
                ClientOptions.of(List.of(node.address()))
                    .withTls(TlsSource.contexts(() -> client)))) {
      assertThat(remote.start(TWICE, "a", 21).result()).isEqualTo(42);
    }
  }

  @Test
  @Tag("long")
  void aNodeWithAnSslContextIsIdentifiedByItsCertificate() throws Exception {
    SSLContext own = context(store(CertificateIdentity.node("shop", "n1")));
    Path client = file(store(CertificateIdentity.client("shop", "tester")));
    try (RaftoralNode node = node(TlsSource.contexts(() -> own)).start();
        RaftoralClient remote =
            RaftoralClient.connect(
                ClientOptions.of(List.of(node.address()))
                    .withTls(TlsSource.keyStores(client, PASSWORD, client, PASSWORD)))) {
      assertThat(remote.start(TWICE, "a", 4).result()).isEqualTo(8);
    }
  }

  @Test
  void aForeignOrUnreadableKeyStoreIsRejectedAtStartup() throws Exception {
    Path store = file(store(CertificateIdentity.node("shop", "n2")));
    assertThatThrownBy(() -> node(TlsSource.keyStore(store, PASSWORD)).start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining(
            "the certificate belongs to node n2 of cluster 'shop', but this is node n1");
    assertThatThrownBy(() -> node(TlsSource.keyStore(store, "wrong")).start())
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("tls: the key stores cannot be used")
        .hasMessageContaining("password was incorrect");
  }

  @Test
  @Tag("long")
  void everyKindOfSourceUsesAnIdentitiesFile() throws Exception {
    Path map =
        Files.writeString(
            directory.resolve("identities"),
            "shop node n1 spiffe://example.com/a\nshop client web web.example.com");
    SSLContext context = context(store(authority.issueFor("n1", "spiffe://example.com/a")));
    Path keys = file(store(authority.issueFor("web", "web.example.com")));
    try (var node = node(TlsSource.contexts(() -> context).withIdentities(map)).start()) {
      for (TlsSource source :
          List.of(TlsSource.keyStore(keys, PASSWORD), Tls.in(directory.resolve("ca"), "web"))) {
        try (var client =
            RaftoralClient.connect(
                ClientOptions.of(List.of(node.address())).withTls(source.withIdentities(map)))) {
          assertThat(client.start(TWICE, "w", 2).result()).isEqualTo(4);
        }
      }
    }
  }
}
