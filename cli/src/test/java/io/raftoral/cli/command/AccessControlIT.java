package io.raftoral.cli.command;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.cli.Main;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Owners;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunAction;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.Worker;
import io.raftoral.workflow.WorkflowType;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import tools.jackson.databind.json.JsonMapper;

/**
 * Tests role-based access control on three encrypted TLS nodes, and on a separate console behind a
 * real oauth2-proxy.
 */
@Isolated
@Timeout(180)
class AccessControlIT {
  private static final Duration TIMEOUT = Duration.ofMinutes(1);
  private static final String SECRET = "-0123456789abcdef0123";
  private static final String RULES =
      """
      operator certificate mia
      reader certificate wall
      starter certificate shop
      worker certificate gpu tasks=java
      operator token ada operator$
      reader token wall reader$
      starter token shop starter$
      worker token py worker$ tasks=http
      proxy token sso proxy$
      reader group support
      operator group sre
      operator user ann
      """
          .replace("$", SECRET);
  private static final WorkflowType<String, String> JOB =
      WorkflowType.of(
          "job",
          1,
          String.class,
          String.class,
          (context, name) -> context.task(task(name), "secret input").call());

  private static final ByteArrayOutputStream LOG = new ByteArrayOutputStream();
  private static final Deque<AutoCloseable> RESOURCES = new ArrayDeque<>();
  private static final List<RaftoralNode> NODES = new ArrayList<>();
  private static final List<String> CONSOLES = addresses();
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  @TempDir private static Path directory;

  @BeforeAll
  static void startCluster() throws IOException {
    PrintStream err = System.err;
    System.setErr(new PrintStream(LOG, true, UTF_8));
    RESOURCES.push(() -> {
      System.setErr(err);
      LOG.writeTo(err);
    });
    // Other commands in this JVM may have lowered the default level.
    System.setProperty("org.slf4j.simpleLogger.log.io.raftoral.audit", "info");
    RESOURCES.push(HTTP);
    assertThat(
            CommandResult.of(
                    "certs",
                    "--out=" + directory,
                    "--nodes=n1,n2,n3",
                    "--client=mia",
                    "--client=wall",
                    "--client=shop",
                    "--client=gpu",
                    "--client=guest")
                .exitCode())
        .isZero();
    Path keys = Files.writeString(directory.resolve("keys"), "encrypt k1 " + base64(new byte[32]));
    List<String> peers = addresses();
    for (int i = 0; i < 3; i++) {
      String name = "n" + (i + 1);
      RaftoralNode node =
          Raftoral.node(name)
              .listen(peers.get(i))
              .peers("n1=" + peers.get(0) + ",n2=" + peers.get(1) + ",n3=" + peers.get(2))
              .dataDir(directory.resolve(name))
              .tls(directory)
              .accessFile(writeRules(name, RULES))
              .electionTimeout(Duration.ofSeconds(3))
              .owners(Owners.EVERY_NODE)
              .valueCodec(AesGcm.withKeysIn(keys))
              .console(CONSOLES.get(i))
              .register(JOB)
              .start();
      NODES.add(node);
      RESOURCES.push(node::kill);
    }
    eventually()
        .until(() ->
            NODES.getFirst().client().clusterStatus(false).nodes().stream()
                .allMatch(node -> node.share() > 0));
  }

  @AfterAll
  static void stop() throws Exception {
    for (AutoCloseable each : RESOURCES) {
      each.close();
    }
  }

  @Test
  void everyNodeEnforcesAndAuditsTheCli() {
    for (RaftoralNode node : NODES) {
      String id = "cli-" + node.name();
      try (RaftoralClient starter = connect(node, "shop")) {
        var _ = starter.start(JOB, id, "unserved");
        assertThatThrownBy(() -> starter.describe(id)).hasMessageContaining("the reader role");
        assertThatThrownBy(() -> starter.tasks().status()).hasMessageContaining("not authorized");
      }
      assertThat(cli(node, "wall", "describe", id).exitCode()).isZero();
      assertThat(cli(node, "wall", "terminate", id).err()).contains("the operator role");
      assertThat(cli(node, "guest", "describe", id).err()).contains("guest is not authorized");
      assertThat(cli(node, "mia", "terminate", id, "--by=ada").exitCode()).isZero();
      assertThat(cli(node, "mia", "export", id, "--out=" + directory.resolve(id)).exitCode())
          .isZero();
      assertThat(node.client().describe(id).actions())
          .map(RunAction::by)
          .containsExactly("mia for ada");
      assertThat(LOG.toString(UTF_8))
          .containsPattern("client:shop asks n. for the start of \"" + id)
          .containsPattern("client:mia asks n. for the termination of \"" + id)
          .containsPattern("client:mia asks n. for a backup or export");
    }
  }

  @Test
  void aJavaWorkerNeedsOnlyTheWorkerRole() {
    try (RaftoralClient client = connect(NODES.getFirst(), "gpu");
        Worker _ = client.worker().handle(task("java"), (input, _) -> input + "!").start()) {
      assertThat(NODES.getLast().client().start(JOB, "java", "java").result(TIMEOUT))
          .isEqualTo("secret input!");
      assertThatThrownBy(() ->
              client
                  .tasks()
                  .take("w", List.of("http"), 1, TIMEOUT, Duration.ofSeconds(10), () -> true))
          .hasMessageContaining("only for the tasks [java]");
    }
  }

  @Test
  void aJavaWorkerDeliversItsResultAfterADenial() throws Exception {
    CountDownLatch started = new CountDownLatch(1);
    CountDownLatch denied = new CountDownLatch(1);
    try (RaftoralClient client = connect(NODES.getFirst(), "gpu");
        Worker worker =
            client
                .worker()
                .lease(TIMEOUT)
                .handle(
                    task("java"),
                    (input, _) -> {
                      started.countDown();
                      denied.await();
                      return input;
                    })
                .start()) {
      var run = NODES.getLast().client().start(JOB, "denied", "java");
      started.await();
      for (RaftoralNode node : NODES) {
        writeRules(node.name(), "# half written\n");
      }
      for (RaftoralNode node : NODES) {
        eventually().until(() -> cli(node, "mia", "list").err().contains("not authorized"));
      }
      denied.countDown();
      eventually().until(() -> worker.running() == 0);
      assertThat(NODES.getLast().client().describe("denied").result()).isNull();
      for (RaftoralNode node : NODES) {
        writeRules(node.name(), RULES);
        eventually().until(() -> cli(node, "mia", "list").exitCode() == 0);
      }
      assertThat(run.result(TIMEOUT)).isEqualTo("secret input");
      for (String console : CONSOLES) {
        eventually()
            .until(() -> send(console, bearer("reader"), "/session", null).statusCode() == 200);
      }
    }
  }

  @Test
  void onlyWorkersSeePlaintext() throws Exception {
    runHttpTask(CONSOLES.getFirst(), "embedded");
  }

  @Test
  void changesApplyToOpenConnectionsAndAStaleMemberIsReported() throws Exception {
    String extendedRules = RULES + "reader certificate guest\nreader token new new" + SECRET;
    RaftoralNode first = NODES.getFirst();
    try (RaftoralClient guest = connect(first, "guest")) {
      writeRules("n1", extendedRules);
      writeRules("n2", extendedRules);
      eventually()
          .until(() ->
              first.status().warnings().toString().contains("n3 has a different access file"));
      writeRules("n3", extendedRules);
      eventually().until(() -> guest.queues().list().isEmpty());
      eventually()
          .until(
              () -> send(CONSOLES.getFirst(), bearer("new"), "/session", null).statusCode() == 200);
      for (RaftoralNode node : NODES) {
        writeRules(node.name(), RULES);
      }
      eventually()
          .untilAsserted(() ->
              assertThatThrownBy(() -> guest.queues().list())
                  .hasMessageContaining("not authorized"));
      eventually()
          .until(
              () -> send(CONSOLES.getFirst(), bearer("new"), "/session", null).statusCode() == 401);
      eventually()
          .until(() ->
              NODES.stream()
                  .allMatch(node -> cli(node, "guest", "list").err().contains("not authorized")));
    }
  }

  @Test
  void aSeparateConsoleAuditsTheUsersOfOauth2Proxy() throws Exception {
    String console = "127.0.0.1:" + FreePorts.next();
    String proxy = "127.0.0.1:" + FreePorts.next();
    Path audit =
        launch(
            "console",
            Path.of(System.getProperty("java.home"), "bin", "java").toString(),
            "-XX:TieredStopAtLevel=1",
            "-cp",
            System.getProperty("java.class.path"),
            Main.class.getName(),
            "console",
            "--listen=" + console,
            "--peers=" + NODES.getFirst().address(),
            "--tls=.",
            "--tls-name=mia",
            "--keys=keys",
            "--access-file=" + writeRules("console", RULES));
    String hash =
        ":{SHA}" + base64(MessageDigest.getInstance("SHA-1").digest("pw".getBytes(UTF_8)));
    Files.write(directory.resolve("users"), List.of("ann" + hash, "bob" + hash));
    // Users sign in with the password file, so the provider's URLs are never called.
    String unused = "=http://" + console + "/unused";
    launch(
        "proxy",
        "oauth2-proxy",
        "--http-address=" + proxy,
        "--upstream=http://" + console,
        "--basic-auth-password=proxy" + SECRET,
        "--htpasswd-file=users",
        "--htpasswd-user-group=support",
        "--email-domain=*",
        "--cookie-secret=" + "c".repeat(32),
        "--client-id=id",
        "--client-secret=unused",
        "--provider=oidc",
        "--skip-oidc-discovery",
        "--oidc-issuer-url" + unused,
        "--oidc-jwks-url" + unused,
        "--login-url" + unused,
        "--redeem-url" + unused);
    String ann = "Basic " + base64("ann:pw".getBytes(UTF_8));
    String bob = "Basic " + base64("bob:pw".getBytes(UTF_8));
    eventually().until(() -> send(proxy, bob, "/session", null).body().contains("\"reader\""));

    String start = "{\"type\": \"job\", \"id\": \"sso\", \"input\": \"unserved\"}";
    String[] forgedHeaders = {"X-Forwarded-User", "ann", "X-Forwarded-Groups", "sre"};
    assertThat(send(proxy, bob, "/runs", start, forgedHeaders).statusCode()).isEqualTo(403);
    assertThat(send(console, ann, "/runs", start, forgedHeaders).statusCode()).isEqualTo(401);
    assertThat(send(proxy, ann, "/runs", start).statusCode()).isEqualTo(200);
    assertThat(send(proxy, ann, "/runs/sso/cancel?dryRun=%74rue", "{}").statusCode())
        .isEqualTo(200);
    assertThat(send(proxy, bob, "/runs", null, "Accept", "text/csv").statusCode()).isEqualTo(200);
    assertThat(Files.readString(audit))
        .contains(
            "bob at 127.0.0.1 POST /api/v1/runs was refused with 403",
            "ann at 127.0.0.1 POST /api/v1/runs 200 (proxy sso) /api/v1/runs/sso",
            "bob at 127.0.0.1 GET /api/v1/runs 200 (proxy sso)")
        .doesNotContain(SECRET, "/cancel");
    runHttpTask(console, "separate");
  }

  private static void runHttpTask(String console, String id) throws Exception {
    String start = "{\"type\": \"job\", \"id\": \"" + id + "\", \"input\": \"http\"}";
    String take = "{\"worker\": \"w\", \"tasks\": [\"http\"], \"leaseMs\": 60000}";
    assertThat(send(console, bearer("starter"), "/runs", start).statusCode()).isEqualTo(200);
    assertThat(send(console, bearer("operator"), "/tasks/take", take).statusCode()).isEqualTo(403);
    assertThat(
            send(console, bearer("worker"), "/tasks/take", take.replace("http", "java"))
                .statusCode())
        .isEqualTo(403);
    String takeResponse =
        eventually()
            .until(
                () -> send(console, bearer("worker"), "/tasks/take", take).body(),
                body -> body.contains("secret input"));
    String execution = JsonMapper.shared().readTree(takeResponse).at("/executions/0/id").asString();
    for (String path : List.of("/tasks", "/runs/" + id, "/runs/" + id + "/journal")) {
      assertThat(send(console, bearer("reader"), path, null).body())
          .doesNotContain(execution, "secret");
    }
    assertThat(
            send(
                    console,
                    bearer("worker"),
                    "/tasks/" + execution + "/result",
                    "{\"value\": \"secret result\"}")
                .statusCode())
        .isEqualTo(200);
    assertThat(NODES.getFirst().client().handle(id).result(TIMEOUT)).contains("secret result");
    assertThat(send(console, bearer("reader"), "/runs/" + id, null).body())
        .contains("encrypted (key k1")
        .doesNotContain("secret");
  }

  /** Starts a process, and returns the file with its output. */
  private static Path launch(String name, String... command) throws IOException {
    Path log = directory.resolve(name + ".log");
    Process process =
        new ProcessBuilder(command)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile())
            .start();
    RESOURCES.push(() -> {
      process.destroyForcibly().waitFor();
      Files.copy(log, LOG);
    });
    return log;
  }

  private static HttpResponse<String> send(
      String address, String authorization, String path, @Nullable String json, String... headers)
      throws Exception {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create("http://" + address + "/api/v1" + path))
            .timeout(TIMEOUT)
            .header("Authorization", authorization);
    if (json != null) {
      request
          .header("Content-Type", "application/json")
          .POST(HttpRequest.BodyPublishers.ofString(json));
    }
    return HTTP.send(
        (headers.length == 0 ? request : request.headers(headers)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static CommandResult cli(RaftoralNode node, String certificate, String... command) {
    return CommandResult.of(
        Stream.of(
                List.of("workflow"),
                List.of(command),
                List.of(
                    "--peers=" + node.address(), "--tls=" + directory, "--tls-name=" + certificate))
            .flatMap(List::stream)
            .toArray(String[]::new));
  }

  private static RaftoralClient connect(RaftoralNode node, String certificate) {
    return RaftoralClient.connect(
        ClientOptions.of(List.of(node.address()))
            .withTls(Tls.in(directory, certificate))
            .withValueCodec(AesGcm.withKeysIn(directory.resolve("keys"))));
  }

  private static Path writeRules(String process, String rules) throws IOException {
    return Files.writeString(directory.resolve(process + ".access"), rules);
  }

  private static TaskType<String, String> task(String name) {
    return TaskType.of(name, String.class, String.class)
        .withTimeout(Duration.ofDays(1))
        .withRetry(RetryPolicy.NONE);
  }

  private static List<String> addresses() {
    return FreePorts.find(3).stream().map(port -> "127.0.0.1:" + port).toList();
  }

  private static ConditionFactory eventually() {
    return await().atMost(TIMEOUT).pollInterval(Duration.ofMillis(300)).ignoreExceptions();
  }

  private static String bearer(String role) {
    return "Bearer " + role + SECRET;
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}
