package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.export.JdbcExporter;
import io.raftoral.workflow.export.JsonLinesExporter;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.postgresql.ds.PGSimpleDataSource;

/**
 * The CLI and the HTTP API show a run from PostgreSQL or a file as they showed it in the cluster.
 */
class ExportedRunsTest {
  private static final WorkflowType<Integer, String> ORDER =
      WorkflowType.of(
          "order",
          1,
          Integer.class,
          String.class,
          (context, size) -> {
            context
                .replicated("card", String.class, "")
                .set(
                    context
                        .<String>sideEffect("charge", String.class, _ -> "visa-4711")
                        .withTimeout(Duration.ofMinutes(1))
                        .call());
            // More than one page of history.
            for (int i = 0; i < 1_010; i++) {
              var _ = context.now();
            }
            return "x".repeat(size);
          });

  @TempDir private Path directory;
  @TempDir private Path objects;
  @AutoClose private final DatabaseServer postgres = DatabaseServer.postgres();
  @AutoClose private final HttpClient http = HttpClient.newHttpClient();
  @AutoClose private RaftoralNode node;
  private final PGSimpleDataSource database = new PGSimpleDataSource();

  private CommandResult workflow(String command, String... more) {
    return CommandResult.of(
        Stream.concat(
                Stream.of(
                    "workflow",
                    command,
                    "o",
                    "--peers",
                    node.address(),
                    "--timeout",
                    "60s",
                    "--keys",
                    directory.resolve("keys").toString()),
                Stream.of(more))
            .toArray(String[]::new));
  }

  private List<String> outputs(String... source) {
    return Stream.of("describe", "history", "result")
        .map(command -> {
          CommandResult result = workflow(command, source);
          assertThat(result.exitCode()).as(result.err()).isZero();
          return result
              .out()
              .replace(("history o " + String.join(" ", source)).strip(), "history o")
              .replace("x".repeat(100_000), "X");
        })
        .toList();
  }

  private HttpResponse<String> get(String path) throws Exception {
    String console = node.client().clusterStatus(false).nodes().getFirst().console();
    return http.send(
        HttpRequest.newBuilder(URI.create(console + "/api/v1/runs/o" + path)).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private List<String> responses() throws Exception {
    List<String> bodies = new ArrayList<>();
    for (String path : List.of("", "/journal", "/timeline", "/conversation", "/variables/card")) {
      HttpResponse<String> response = get(path + "?includeExport=true");
      assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
      bodies.add(response.body().replace(",\"exported\":true", ""));
    }
    return bodies;
  }

  @BeforeEach
  void startNode() throws IOException {

    database.setUrl(postgres.url());
    database.setUser("postgres");
    ObjectStore store = ObjectStore.directory(objects);
    Path keys = Files.writeString(directory.resolve("keys"), "encrypt k1 " + "A".repeat(43) + "=");
    node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory.resolve("n1"))
            .clientTimeout(Duration.ofMinutes(1))
            .console("127.0.0.1:0")
            .valueCodec(AesGcm.withKeysIn(keys))
            .payloadStore(PayloadStore.of(store))
            .exporter("jdbc", JdbcExporter.of(database).withCreateTable(true))
            .exporter("lines", JsonLinesExporter.of(store))
            .register(ORDER)
            .start();
  }

  @Test
  void anEncryptedRunWithALargeResultLooksTheSameAfterItHasLeftTheCluster() throws Exception {
    ObjectStore store = ObjectStore.directory(objects);
    assertThat(workflow("describe").err())
        .contains("no workflow has the id", "repeats its side effects")
        .doesNotContain("export");
    node.client().start(ORDER, "o", 4_500_000).result();
    List<String> outputs = outputs();
    List<String> responses = responses();
    assertThat(outputs.toString()).contains("visa-4711", '"' + "X".repeat(45) + '"');
    assertThat(responses.toString()).contains("charge").doesNotContain("visa-4711");
    String saved = directory.resolve("run.export").toString();
    assertThat(workflow("export", "--out", saved).exitCode()).isZero();

    CommandResult erased = workflow("erase");
    assertThat(erased.exitCode()).isZero();
    assertThat(erased.out()).contains("Raft log", "backups", "exports");
    assertThat(store.list("values/", "", 1)).isEmpty();
    assertThat(workflow("describe").exitCode()).isEqualTo(ExitCode.REFUSED);
    assertThat(workflow("result").err()).contains("ended as COMPLETED", "--exported");
    assertThat(outputs("--exported")).isEqualTo(outputs);
    String lines = objects.resolve(store.list("runs/", "", 1).getFirst()).toString();
    assertThat(outputs("--file", lines)).isEqualTo(outputs);
    assertThat(workflow("history", "--file", saved).out()).isEqualTo(outputs.get(1));
    assertThat(workflow("result", "--file", saved).err())
        .contains("does not contain this large value");
    assertThat(workflow("history", "--file", lines, "--run", "9").err()).contains("has no run 9");
    assertThat(workflow("history", "--file", directory.resolve("keys").toString()).err())
        .contains("is not an exported run");
    assertThat(get("").statusCode()).isEqualTo(404);
    assertThat(get("?includeExport=true").body()).contains("\"exported\":true");
    assertThat(responses()).isEqualTo(responses);

    CommandResult unused =
        CommandResult.of("cluster", "keys", "--peers", node.address(), "--require-unused", "k1");
    assertThat(unused.exitCode()).isZero();
    assertThat(unused.err()).contains("exports", "decrypt k1");

    try (var connection = database.getConnection()) {
      connection.createStatement().execute("UPDATE raftoral_runs SET cluster_id = 'another'");
    }
    assertThat(get("?includeExport=true").statusCode()).isEqualTo(404);
    postgres.kill();
    assertThat(get("?includeExport=true").statusCode()).isEqualTo(503);
  }
}
