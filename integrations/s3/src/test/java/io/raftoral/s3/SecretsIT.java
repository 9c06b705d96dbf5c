package io.raftoral.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.Completion;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.RunFilter;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.TaskType;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowCode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.export.JsonLinesExporter;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import software.amazon.awssdk.services.s3.DelegatingS3Client;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsRequest;
import software.amazon.awssdk.services.s3.model.ListObjectVersionsResponse;
import software.amazon.awssdk.services.s3.model.S3Exception;

/** Follows confidential values through a node, a versioned SeaweedFS bucket and PostgreSQL. */
@Isolated
@Timeout(600)
class SecretsIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);
  private static final String SECRET = "Zq7-marked-secret!";
  private static final ValueCodec CODEC =
      AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
  private static final TaskType<String, String> TASK =
      TaskType.of("task", String.class, String.class).withTimeout(Duration.ofDays(1));
  private static final WorkflowType<String, String> ECHO = type("echo", (_, input) -> input);

  /** Receives a value in every way, and passes one on in every way. */
  private static final WorkflowType<String, String> ALL =
      type(
              "all",
              (context, input) -> {
                if (input.endsWith("?")) {
                  throw new IllegalStateException(input);
                }
                context.onUpdate("update", String.class, Integer.class, String::length);
                Completion<String> completion = context.completion("completion", String.class);
                context.replicated("token", String.class, "").set(completion.token());
                List<String> received =
                    List.of(
                        context.receive("signal", String.class),
                        completion.await(),
                        context.task(TASK, input).withRetry(RetryPolicy.NONE).call());
                if (!received.stream().allMatch(input::equals)) {
                  return "a value was altered";
                }
                context.replicated("copy", String.class, "").set(input);
                String effect =
                    context
                        .<String>sideEffect("effect", String.class, _ -> input)
                        .withTimeout(Duration.ofMinutes(1))
                        .call();
                return context.continueAsNew(
                    context.startChild(ECHO, context.workflowId() + "-child", effect).result()
                        + "?");
              })
          .withQuery("length", String.class, Integer.class, (_, value) -> value.length())
          .withQuery("echo", String.class, String.class, (_, value) -> value);

  @TempDir private Path directory;
  @TempDir private Path certificates;
  @AutoClose private SeaweedFs server;
  @AutoClose private S3Client s3;
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  private S3ObjectStore bucket;

  private static WorkflowType<String, String> type(String name, WorkflowCode<String, String> code) {
    return WorkflowType.of(name, 1, String.class, String.class, code);
  }

  private static String secret(int bytes) {
    return SECRET.repeat(bytes / SECRET.length());
  }

  @BeforeEach
  void startBucket() throws IOException {
    server = SeaweedFs.start(directory.resolve("weed"));
    s3 = SeaweedFs.client(server.endpoint(), SeaweedFs.SECRET_KEY);
    s3.putBucketVersioning(
        put -> put.bucket(SeaweedFs.BUCKET).versioningConfiguration(it -> it.status("Enabled")));
    bucket = S3ObjectStore.of(s3, SeaweedFs.BUCKET, "");
  }

  private NodeBuilder node() {
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve("n1"))
        .clientTimeout(MAX_WAIT)
        .payloadStore(PayloadStore.of(bucket))
        .register(ALL)
        .register(ECHO);
  }

  @Test
  void noEntryPointLeavesPlaintextAnywhere() throws Exception {
    TestAuthority authority = new TestAuthority(certificates);
    var _ = authority.issue(CertificateIdentity.node("secrets", "n1"), Duration.ofDays(1));
    var _ = authority.issue(CertificateIdentity.client("secrets", "app"), Duration.ofDays(1));
    Path access =
        Files.writeString(
            directory.resolve("access"),
            """
            operator certificate app
            operator token mia operator-0123456789abcdef
            worker token w  worker-0123456789abcdef
            """);
    PrintStream originalLog = System.err;
    try (DatabaseServer postgres = DatabaseServer.postgres();
        PrintStream log = new PrintStream(directory.resolve("log").toFile(), UTF_8)) {
      System.setErr(log);
      ExportDatabase database = new ExportDatabase(postgres.url());
      try (RaftoralNode node =
          node()
              .valueCodec(CODEC)
              .console(ConsoleOptions.on("127.0.0.1:0"))
              .cluster("secrets")
              .tls(Tls.in(certificates, "n1"))
              .accessFile(access)
              .exporter("jdbc", database.exporter())
              .exporter("lines", JsonLinesExporter.of(bucket))
              .start()) {
        int workflows = 0;
        // Inline, above the store's threshold, above a task report, and above a request.
        for (int bytes : List.of(100, 1_200_000, 3_300_000, 4_300_000)) {
          for (String sender : List.of("keys-store", "store", "keys", "bare", "http")) {
            if (sender.contains("store")
                || bytes < (sender.equals("keys") ? 3_000_000 : 4_000_000)) {
              send(node, sender, sender + bytes, secret(bytes));
              workflows++;
            }
          }
        }
        node.client()
            .schedules()
            .create(
                "s",
                ScheduleTiming.every(Duration.ofDays(999)),
                ECHO,
                SECRET,
                ScheduleOptions.DEFAULT);
        database.awaitRuns(3L * workflows);
        node.client().backup(directory.resolve("backup"), false);
      }
      assertThat(
              database.query(
                  "SELECT workflow_id FROM raftoral_runs WHERE position('%1$s' IN history) + position('%1$s' IN concat(input, result, variables, headers, original, failure_message)) > 0"
                      .formatted(SECRET)))
          .isEmpty();
    } finally {
      System.setErr(originalLog);
    }
    assertThat(bucket.list("transfers/", "", 1)).isNotEmpty();
    assertThat(versionsWithSecret()).isEmpty();
    assertThat(directory.resolve("log")).content().contains("IllegalStateException");
    server.kill();
    try (Stream<Path> files = Files.walk(directory)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(hasSecret(Files.newInputStream(file))).as("%s", file).isFalse();
      }
    }
  }

  private void send(RaftoralNode node, String sender, String id, String value) throws Exception {
    ClientOptions options =
        ClientOptions.of(List.of(node.address()))
            .withTimeout(MAX_WAIT)
            .withTls(
                Files.exists(certificates.resolve("ca.pem")) ? Tls.in(certificates, "app") : null)
            .withValueCodec(sender.contains("keys") ? CODEC : null);
    String json = '"' + value + '"';
    if (sender.equals("http")) {
      post(node, "/runs", "{\"type\":\"all\",\"id\":\"%s\",\"input\":%s}".formatted(id, json));
      post(node, "/runs/" + id + "/updates/update", json);
      post(node, "/runs/" + id + "/queries/length", json);
      post(node, "/runs/" + id + "/signals/signal", json);
      post(node, "/completions/" + token(node, id), "{\"value\":" + json + "}");
      String result = "/tasks/" + take(node) + "/result";
      await().atMost(MAX_WAIT).untilAsserted(() -> post(node, result, "{\"value\":" + json + "}"));
    } else {
      try (RaftoralClient client =
          sender.contains("store")
              ? RaftoralClient.connect(options, PayloadStore.of(bucket))
              : RaftoralClient.connect(options)) {
        client.start(ALL, id, value);
        client.update(id, "update", "u", json);
        client.query(id, sender.equals("keys-store") ? "echo" : "length", json);
        client.signal(id, "signal", "s", json);
        client.complete(token(node, id), value);
        String execution = take(node);
        // A worker repeats its report until the result is committed.
        await()
            .atMost(MAX_WAIT)
            .ignoreException(RefusedException.class)
            .until(() -> client.tasks().complete(execution, json), _ -> true);
      }
    }
    assertThatThrownBy(node.client().handle(id)::result).as(id).hasMessageContaining(SECRET);
  }

  private static String token(RaftoralNode node, String id) {
    return node.client().handle(id).query("token", String.class);
  }

  private static String take(RaftoralNode node) {
    return node.client()
        .tasks()
        .take("w", List.of("task"), 1, MAX_WAIT, MAX_WAIT, () -> true)
        .getFirst()
        .id();
  }

  private void post(RaftoralNode node, String path, String json) throws Exception {
    String console = node.client().clusterStatus(false).nodes().getFirst().console();
    var response =
        http.send(
            HttpRequest.newBuilder(URI.create(console + "/api/v1" + path))
                .header(
                    "Authorization",
                    "Bearer "
                        + (path.startsWith("/tasks") ? "worker" : "operator")
                        + "-0123456789abcdef")
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(json))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    if (!response.body().contains("DUPLICATE_RESULT")) {
      assertThat(response.statusCode()).as(() -> path + ": " + response.body()).isLessThan(300);
    }
  }

  private List<String> versionsWithSecret() throws IOException {
    List<String> found = new ArrayList<>();
    for (var version :
        s3.listObjectVersionsPaginator(list -> list.bucket(SeaweedFs.BUCKET)).versions()) {
      if (!version.key().endsWith("/")
          && hasSecret(
              s3.getObject(get ->
                  get.bucket(SeaweedFs.BUCKET)
                      .key(version.key())
                      .versionId(version.versionId())))) {
        found.add(version.key());
      }
    }
    return found;
  }

  private static boolean hasSecret(InputStream in) throws IOException {
    try (in) {
      String tail = "";
      for (byte[] chunk = in.readNBytes(1 << 18);
          chunk.length > 0;
          chunk = in.readNBytes(1 << 18)) {
        String text = tail + new String(chunk, StandardCharsets.ISO_8859_1);
        if (text.contains(SECRET)) {
          return true;
        }
        tail = text.substring(Math.max(0, text.length() - SECRET.length()));
      }
      return false;
    }
  }

  @Test
  void erasureRemovesEveryVersionOfAWorkflowsValuesAndNoOthers() throws Exception {
    try (RaftoralNode node = node().start()) {
      RaftoralClient client = node.client();
      String other = "x".repeat(1_200_000);
      client.start(ECHO, "other", other).result();
      client.start(ECHO, "expired", secret(1_200_000)).result();
      client.delete("expired");
      assertThat(versionsWithSecret()).hasSize(3);
      client.erase("expired");
      assertThat(versionsWithSecret()).isEmpty();

      send(node, "store", "order", secret(2_500_000));
      assertThatThrownBy(() -> client.erase("order")).hasMessageContaining("still refers to");
      assertThat(bucket.get(client.describe("order-child").input().split("[(:]", -1)[1]))
          .isPresent();
      client.erase("order-child");
      client.erase("order");
      assertThat(versionsWithSecret()).isEmpty();
      assertThat(client.list(RunFilter.ALL).runs())
          .extracting(RunSummary::workflowId)
          .containsExactly("other");
      assertThat(client.handle("other", String.class).result().equals(other)).isTrue();

      client.start(ALL, "open", "");
      assertThatThrownBy(() -> client.erase("open")).hasMessageContaining("terminate");
    }
  }

  @Test
  void erasureRemovesVersionsBehindADeleteMarker() throws IOException {
    try (RaftoralNode node = node().start()) {
      node.client().start(ECHO, "hidden", secret(1_200_000)).result();
      node.client().delete("hidden");
      // As a lifecycle rule does, or a cleanup that lacks the permission.
      for (String name : bucket.list("", "", 100)) {
        s3.deleteObject(delete -> delete.bucket(SeaweedFs.BUCKET).key(name));
      }
      assertThat(versionsWithSecret()).isNotEmpty();

      node.client().erase("hidden");

      assertThat(versionsWithSecret()).isEmpty();
    }
  }

  @Test
  void withoutPermissionToListVersionsOnlyAnUnversionedBucketIsErased() throws IOException {
    s3.createBucket(create -> create.bucket("plain"));
    S3Client restricted =
        new DelegatingS3Client(s3) {
          @Override
          public ListObjectVersionsResponse listObjectVersions(ListObjectVersionsRequest request) {
            throw S3Exception.builder().statusCode(403).message("Access Denied").build();
          }
        };
    S3ObjectStore versioned = S3ObjectStore.of(restricted, SeaweedFs.BUCKET, "");
    versioned.put("a/1", SECRET.getBytes(UTF_8));
    assertThatThrownBy(() -> versioned.erase("a/1")).hasMessageContaining("ListBucketVersions");
    assertThatThrownBy(() -> versioned.listWithDeleted("a/", "", 10))
        .hasMessageContaining("ListBucketVersions");

    for (S3Client client : List.of(restricted, s3)) {
      S3ObjectStore plain = S3ObjectStore.of(client, "plain", "");
      plain.put("a/1", SECRET.getBytes(UTF_8));
      assertThat(plain.listWithDeleted("a/", "", 10)).containsExactly("a/1");
      plain.erase("a/1");
      assertThat(plain.listWithDeleted("a/", "", 10)).isEmpty();
    }
  }

  @Test
  void aVersionedBucketListsEachNameOnceAndKeepsNothingThatIsDeleted() throws IOException {
    List<String> names = List.of("a/1", "a/1.unused-5", "a/2", "a/3");
    for (String name : names) {
      bucket.put(name, SECRET.getBytes(UTF_8));
      bucket.put(name, SECRET.getBytes(UTF_8));
    }
    for (int limit : List.of(1, 2, 1_000)) {
      List<String> listed = new ArrayList<>();
      for (List<String> page = bucket.list("a/", "", limit);
          !page.isEmpty();
          page = bucket.list("a/", page.getLast(), limit)) {
        listed.addAll(page);
        assertThat(listed).doesNotHaveDuplicates();
      }
      assertThat(listed).as("pages of %d", limit).isEqualTo(names);
    }
    bucket.delete("a/1");
    bucket.delete("a/1");
    assertThat(versionsWithSecret()).hasSize(6).doesNotContain("a/1");
    // This object was written before versioning was enabled.
    bucket.delete("ready");
    assertThat(
            s3.listObjectVersions(list -> list.bucket(SeaweedFs.BUCKET).prefix("ready")).versions())
        .isEmpty();
  }
}
