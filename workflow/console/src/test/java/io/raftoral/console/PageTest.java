package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.security.spec.PKCS8EncodedKeySpec;
import java.time.Duration;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the console's startup, TLS and static files. */
class PageTest {
  private static final Duration YEAR = Duration.ofDays(365);

  /** A stub, because these tests send no requests to the cluster. */
  private static final RaftoralClient UNUSED_CLIENT =
      RaftoralClient.connect(List.of("127.0.0.1:1"), Duration.ofSeconds(1));

  /** Describes a console that belongs to the cluster "test", but not to one of its nodes. */
  private static final ConsoleProvider.Home STANDALONE_HOME =
      new ConsoleProvider.Home("test", null);

  @TempDir private Path directory;

  private static HttpResponse<String> get(HttpClient http, String url, String... headers)
      throws IOException, InterruptedException {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(url)).timeout(Duration.ofSeconds(60));
    return http.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        BodyHandlers.ofString());
  }

  @Test
  void aNodeOpensItsConsoleAndClosesItAgain() throws Exception {
    RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .console("127.0.0.1:0")
            .start();
    assertThat(node.client().clusterStatus().nodes())
        .singleElement()
        .satisfies(
            status -> assertThat(String.valueOf(status.console())).startsWith("http://127.0.0.1:"));
    node.close();
    try (ConsoleProvider.Console other =
        new ConsoleStarter()
            .open(ConsoleOptions.on("127.0.0.1:0"), UNUSED_CLIENT, STANDALONE_HOME)) {
      String addressInUse = other.url().substring("http://".length());
      assertThatThrownBy(() ->
              Raftoral.node("n1")
                  .listen("127.0.0.1:0")
                  .peers("n1=127.0.0.1:0")
                  .dataDir(directory)
                  .console(addressInUse)
                  .start())
          .isInstanceOf(ConfigurationException.class)
          .hasMessageContaining(addressInUse);
    }
  }

  @Test
  void thePageLoadsNoExternalResourcesAndIsCacheable() throws Exception {
    try (ConsoleProvider.Console console =
            new ConsoleStarter()
                .open(ConsoleOptions.on("127.0.0.1:0"), UNUSED_CLIENT, STANDALONE_HOME);
        HttpClient http = HttpClient.newHttpClient()) {
      HttpResponse<String> page = get(http, console.url() + "/");
      assertThat(page.statusCode()).isEqualTo(200);
      assertThat(page.headers().firstValue("Content-Security-Policy").orElseThrow())
          .contains("default-src 'none'", "frame-ancestors 'none'")
          .doesNotContain("unsafe");
      assertThat(page.body()).contains("app.js");
      assertThat(
              get(http, console.url() + "/app.js")
                  .headers()
                  .firstValue("Content-Type")
                  .orElseThrow())
          .startsWith("text/javascript");
      String tag = page.headers().firstValue("ETag").orElseThrow();
      assertThat(get(http, console.url() + "/", "If-None-Match", tag).statusCode()).isEqualTo(304);
      for (String path :
          List.of(
              "/nothing.js", "/../openapi.yaml", "/%2e%2e/openapi.yaml", "/ConsoleServer.class")) {
        assertThat(get(http, console.url() + path).statusCode()).as(path).isEqualTo(404);
      }
    }
  }

  @Test
  void aNonLoopbackConsoleRequiresCertificates() {
    assertThatThrownBy(() -> ConsoleOptions.on("0.0.0.0:7180"))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("--console-tls");
  }

  @Test
  void withTlsClientsNeedACertificateOrAToken() throws Exception {
    TestAuthority authority = new TestAuthority(directory);
    TlsFiles serverFiles = authority.issueServer("console");
    TlsFiles mia = authority.issue(CertificateIdentity.client("test", "mia"), YEAR);
    TlsFiles wall = authority.issue(CertificateIdentity.client("test", "wall"), YEAR);
    TlsFiles stranger = authority.issue(CertificateIdentity.client("other", "eve"), YEAR);
    Path tokens = directory.resolve("tokens");
    Files.writeString(
        tokens,
        "operator token tom 0123456789abcdef0123\noperator certificate mia\nreader certificate wall\n");
    ConsoleOptions options =
        ConsoleOptions.on(
            "127.0.0.1:0",
            new Tls(serverFiles.authority(), serverFiles.certificate(), serverFiles.key()));
    try (ConsoleProvider.Console console =
        new ConsoleStarter().open(options, UNUSED_CLIENT, STANDALONE_HOME, tokens, UNUSED_CLIENT)) {
      String session = console.url() + "/api/v1/session";
      assertThat(console.url()).startsWith("https://");
      assertThat(get(client(serverFiles, null), session).statusCode()).isEqualTo(401);
      assertThat(get(client(serverFiles, null), console.url() + "/").statusCode()).isEqualTo(200);
      assertThat(get(client(serverFiles, mia), session).body()).contains("\"mia\"", "operator");
      assertThat(get(client(serverFiles, wall), session).body()).contains("\"wall\"", "reader");
      assertThat(get(client(serverFiles, stranger), session).statusCode()).isEqualTo(401);
      assertThat(
              get(
                      client(serverFiles, null),
                      session,
                      "Authorization",
                      "Bearer 0123456789abcdef0123")
                  .body())
          .contains("\"tom\"");
      assertThat(get(HttpClient.newHttpClient(), session.replace("https", "http")).body())
          .contains("https://");
    }
  }

  @Test
  void withAnAccessFileAnUnlistedCertificateHasNoAccess() throws Exception {
    TestAuthority authority = new TestAuthority(directory);
    TlsFiles serverFiles = authority.issueServer("console");
    Path access =
        Files.writeString(
            directory.resolve("access"),
            "reader certificate wal\noperator certificate n1\nproxy certificate nginx\nreader user ada");
    ConsoleOptions options =
        ConsoleOptions.on(
            "127.0.0.1:0",
            new Tls(serverFiles.authority(), serverFiles.certificate(), serverFiles.key()));
    try (ConsoleProvider.Console console =
        new ConsoleStarter().open(options, UNUSED_CLIENT, STANDALONE_HOME, access, UNUSED_CLIENT)) {
      for (var expected :
          Map.of(
                  CertificateIdentity.client("test", "wal"), "\"reader\"",
                  CertificateIdentity.client("test", "wall"), "FORBIDDEN",
                  CertificateIdentity.client("test", "nginx"), "\"ada\"",
                  CertificateIdentity.node("test", "n1"), "UNAUTHENTICATED")
              .entrySet()) {
        try (HttpClient http = client(serverFiles, authority.issue(expected.getKey(), YEAR))) {
          assertThat(get(http, console.url() + "/api/v1/session", "X-Forwarded-User", "ada").body())
              .contains(expected.getValue());
        }
      }
    }
  }

  /** Creates an HTTP client that trusts the CA, with an optional client certificate. */
  static HttpClient client(TlsFiles trusted, @Nullable TlsFiles clientFiles) throws Exception {
    KeyStore trust = KeyStore.getInstance("PKCS12");
    trust.load(null, null);
    trust.setCertificateEntry("ca", certificate(trusted.authority()));
    TrustManagerFactory trustManagers = TrustManagerFactory.getInstance("PKIX");
    trustManagers.init(trust);
    KeyStore keys = KeyStore.getInstance("PKCS12");
    keys.load(null, null);
    if (clientFiles != null) {
      String pem = Files.readString(clientFiles.key()).replaceAll("-----[A-Z ]+-----|\\s", "");
      PrivateKey key =
          KeyFactory.getInstance("EC")
              .generatePrivate(new PKCS8EncodedKeySpec(Base64.getDecoder().decode(pem)));
      keys.setKeyEntry(
          "own", key, new char[0], new Certificate[] {certificate(clientFiles.certificate())});
    }
    KeyManagerFactory keyManagers = KeyManagerFactory.getInstance("PKIX");
    keyManagers.init(keys, new char[0]);
    SSLContext context = SSLContext.getInstance("TLSv1.3");
    context.init(keyManagers.getKeyManagers(), trustManagers.getTrustManagers(), null);
    return HttpClient.newBuilder().sslContext(context).version(HttpClient.Version.HTTP_1_1).build();
  }

  private static Certificate certificate(Path file) throws Exception {
    try (InputStream in = Files.newInputStream(file)) {
      return CertificateFactory.getInstance("X.509").generateCertificate(in);
    }
  }
}
