package io.raftoral.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.http.HttpAnswer;
import io.raftoral.transport.http.HttpServer;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.json.JsonMapper;

/** Signs in through a real oauth2-proxy, whose OIDC provider issues the ID tokens of this test. */
@Timeout(180)
class SingleSignOnIT {
  private static final String SECRET = "0123456789abcdef0123";
  private static final String ADMINS = "CN=Admins,OU=Ops,DC=example,DC=com";
  private static final String RULES =
      """
      proxy    token sso %s user-header=X-Forwarded-Email
      operator group %s  # not the wiki's
      reader   group "Customer Support"
      reader   user  Ada@Example.com
      """
          .formatted(SECRET, ADMINS);

  private final Deque<AutoCloseable> resources = new ArrayDeque<>();
  private final HttpClient http =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private final String proxy = "http://127.0.0.1:" + FreePorts.next();
  private KeyPair keys;
  private String issuer;
  private volatile String idToken = "";

  @TempDir private Path directory;

  @BeforeEach
  void start() throws Exception {
    resources.push(http);
    keys = KeyPairGenerator.getInstance("RSA").generateKeyPair();
    HttpServer provider =
        new HttpServer("oidc", "127.0.0.1", 0, null, request -> provide(request.path()));
    resources.push(provider);
    issuer = "http://127.0.0.1:" + provider.port();
    RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory.resolve("n1"))
            .start();
    resources.push(node);
    ConsoleProvider.Console console =
        new ConsoleStarter()
            .open(
                ConsoleOptions.on("127.0.0.1:0"),
                node.client(),
                new ConsoleProvider.Home("test", null),
                Files.writeString(directory.resolve("access"), RULES),
                node.client());
    resources.push(console);
    Path log = directory.resolve("proxy.log");
    Process process =
        new ProcessBuilder(
                "oauth2-proxy",
                "--http-address=" + proxy,
                "--upstream=" + console.url(),
                "--basic-auth-password=" + SECRET,
                "--email-domain=*",
                "--cookie-secret=" + "c".repeat(32),
                "--cookie-secure=false",
                "--client-id=console",
                "--client-secret=unused",
                "--provider=oidc",
                "--skip-oidc-discovery",
                "--insecure-oidc-skip-nonce",
                "--oidc-issuer-url=" + issuer,
                "--oidc-jwks-url=" + issuer + "/keys",
                "--login-url=" + issuer + "/login",
                "--redeem-url=" + issuer + "/token")
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    resources.push(() -> {
      process.destroyForcibly().waitFor();
      Files.copy(log, System.err);
    });
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptions()
        .until(() -> get("/ping", "").statusCode() == 200);
  }

  @AfterEach
  void stop() throws Exception {
    for (AutoCloseable each : resources) {
      each.close();
    }
  }

  @Test
  void usersGetTheRolesOfTheirAddressesAndGroups() throws Exception {
    assertThat(session("ada@example.com", "other", 1)).contains("ada@example.com", "\"reader\"");
    assertThat(session("bob@example.com", "Customer Support", 3)).contains("\"reader\"");
    assertThat(session("bob@example.com", ADMINS.replace("Ops", "Wiki"), 3)).contains("FORBIDDEN");
    for (int groups : List.of(1, 81, 200)) {
      assertThat(session("bob@example.com", ADMINS, groups))
          .as("%d groups", groups)
          .contains("\"operator\"");
    }
    assertThat(session("bob@example.com", ADMINS, 400)).contains("fewer groups");
  }

  /** Signs in as a member of {@code count} groups, and returns the console's session response. */
  private String session(String email, String lastGroup, int count) throws Exception {
    List<String> groups =
        Stream.concat(
                IntStream.range(1, count)
                    .mapToObj(i ->
                        "CN=" + UUID.nameUUIDFromBytes(json(i)) + ",OU=Groups,DC=example,DC=com"),
                Stream.of(lastGroup))
            .toList();
    idToken =
        sign(
            Map.of(
                "iss",
                issuer,
                "aud",
                "console",
                "sub",
                "1",
                "exp",
                Instant.now().getEpochSecond() + 3_600,
                "email",
                email,
                "groups",
                groups));
    HttpResponse<String> start = get("/oauth2/start", "");
    String state =
        start
            .headers()
            .firstValue("Location")
            .orElseThrow()
            .replaceAll(".*[?&]state=([^&]*).*", "$1");
    HttpResponse<String> callback = get("/oauth2/callback?code=1&state=" + state, cookies(start));
    assertThat(callback.statusCode()).isEqualTo(302);
    return get("/api/v1/session", cookies(callback)).body();
  }

  private HttpAnswer provide(String path) {
    String modulus = base64(((RSAPublicKey) keys.getPublic()).getModulus().toByteArray());
    Object body =
        path.equals("/keys")
            ? Map.of("keys", List.of(Map.of("kty", "RSA", "e", "AQAB", "n", modulus)))
            : Map.of(
                "access_token",
                "unused",
                "token_type",
                "Bearer",
                "expires_in",
                3_600,
                "id_token",
                idToken);
    return new HttpAnswer(
        200, Map.of("Content-Type", "application/json"), new HttpAnswer.Whole(json(body)));
  }

  private String sign(Map<String, Object> claims) throws GeneralSecurityException {
    String content = base64(json(Map.of("alg", "RS256"))) + "." + base64(json(claims));
    Signature signature = Signature.getInstance("SHA256withRSA");
    signature.initSign(keys.getPrivate());
    signature.update(content.getBytes(UTF_8));
    return content + "." + base64(signature.sign());
  }

  private HttpResponse<String> get(String path, String cookies) throws Exception {
    return http.send(
        HttpRequest.newBuilder(URI.create(proxy + path)).header("Cookie", cookies).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static String cookies(HttpResponse<String> response) {
    return response.headers().allValues("Set-Cookie").stream()
        .map(cookie -> cookie.split(";", 2)[0])
        .collect(Collectors.joining("; "));
  }

  private static byte[] json(Object value) {
    return JsonMapper.shared().writeValueAsBytes(value);
  }

  private static String base64(byte[] bytes) {
    return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
  }
}
