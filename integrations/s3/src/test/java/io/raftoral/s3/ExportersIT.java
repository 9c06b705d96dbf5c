package io.raftoral.s3;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.transport.testing.DatabaseServer;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Replayer;
import io.raftoral.workflow.ValueCodec;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.export.JsonLinesExporter;
import io.raftoral.workflow.internal.payload.ValueReference;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/** Tests the data that the JDBC and JSON Lines exporters write. */
@Timeout(300)
class ExportersIT {
  private static final Duration MAX_WAIT = Duration.ofMinutes(1);
  private static final WorkflowType<String, String> ORDER =
      WorkflowType.of(
          "Checkout",
          1,
          String.class,
          String.class,
          (context, text) -> {
            context.replicated("note", String.class, "").set(text);
            if (text.startsWith("fail")) {
              throw new IllegalStateException(text);
            }
            return context
                .sideEffect("copy", String.class, _ -> text)
                .withTimeout(Duration.ofMinutes(1))
                .call();
          });
  private static final WorkflowType<Double, String> NUMBER =
      WorkflowType.of("number", 1, Double.class, String.class, (_, _) -> "");

  @AutoClose private static final DatabaseServer POSTGRES = DatabaseServer.postgres();

  private final ExportDatabase database = new ExportDatabase(POSTGRES.url());
  @TempDir private Path directory;
  @TempDir private Path objects;

  private NodeBuilder node() throws SQLException {
    database.query("DROP TABLE IF EXISTS raftoral_runs");
    return Raftoral.node("n1")
        .listen("127.0.0.1:0")
        .peers("n1=127.0.0.1:0")
        .dataDir(directory.resolve("n1"))
        .clientTimeout(MAX_WAIT)
        .payloadStore(PayloadStore.of(ObjectStore.directory(objects)))
        .register(ORDER)
        .register(NUMBER)
        .exporter("db", database.exporter())
        .exporter("files", JsonLinesExporter.of(ObjectStore.directory(objects)));
  }

  private Map<String, JsonNode> awaitLines(int count) {
    return await()
        .atMost(MAX_WAIT)
        .until(
            () -> {
              Map<String, JsonNode> lines = new HashMap<>();
              for (String name : ObjectStore.directory(objects).list("runs/", "", 100)) {
                Files.readAllLines(objects.resolve(name)).stream()
                    .map(JsonMapper.shared()::readTree)
                    .forEach(line -> lines.put(line.get("workflow_id").asString(), line));
              }
              return lines;
            },
            lines -> lines.size() == count);
  }

  @Test
  void theQueriesOfTheManualCountARunOnceEvenIfItIsDeliveredTwice() throws Exception {
    try (RaftoralNode node = node().exporter("again", database.exporter()).start()) {
      List<String> inputs = List.of("ok", "fail 402", "fail 402", "fail 503");
      for (int i = 0; i < inputs.size(); i++) {
        node.client().start(ORDER, "o" + i, inputs.get(i));
      }
      database.awaitRuns(4);
      for (int i = 0; i < inputs.size(); i++) {
        // Deleting a run waits until every exporter has exported it.
        assertThat(node.client().delete("o" + i)).isTrue();
      }
    }
    database.query("UPDATE raftoral_runs SET ended_at = '2026-01-02 12:00'");
    String manual =
        Files.readString(Path.of(System.getProperty("raftoral.root"), "docs/large-values.md"));
    String[] queries = manual.substring(manual.indexOf("```sql") + 6).split(";", 3);
    assertThat(database.query(queries[0])).containsExactly("2026-01-02|4|3");
    assertThat(database.query(queries[1]))
        .containsExactly(
            "java.lang.IllegalStateException|fail 402|2",
            "java.lang.IllegalStateException|fail 503|1");
  }

  @Test
  void noInputStallsTheExportOrIsLost() throws Exception {
    List<String> texts =
        new ArrayList<>(
            List.of(
                "fail\0'); DROP TABLE raftoral_runs; --",
                "\\u0000 $1 😀",
                "large_value_in_payload_store(transfers/1-"
                    + "0".repeat(32)
                    + ":5:"
                    + "0".repeat(64)
                    + ":)"));
    assertThat(ValueReference.is(texts.getLast().getBytes(UTF_8))).isTrue();
    List<String> pieces = List.of("\\", "\0", "u0000", "ud83d", "😀", "\"", "\n", "$");
    Random random = new Random(1);
    for (int i = 0; i < 40; i++) {
      texts.add(
          random.ints(8, 0, pieces.size()).mapToObj(pieces::get).collect(Collectors.joining()));
    }
    try (RaftoralNode node = node().start()) {
      for (int i = 0; i < texts.size(); i++) {
        node.client().start(ORDER, "o" + i, texts.get(i));
      }
      node.client().start("Checkout", "surrogate", "\n \"\\ud83d\"\r\n");
      node.client().start("number", "tiny", "1e-999999");
      database.awaitRuns(texts.size() + 2L);
      Map<String, JsonNode> lines = awaitLines(texts.size() + 2);

      List<String> exact =
          database.query(
              "SELECT coalesce(original, jsonb_build_object('input', input)::text) FROM raftoral_runs ORDER BY run");
      for (int i = 0; i < texts.size(); i++) {
        assertThat(lines)
            .extractingByKey("o" + i)
            .extracting(line -> line.get("input").asString())
            .isEqualTo(texts.get(i));
        assertThat(JsonMapper.shared().readTree(exact.get(i)).get("input").asString())
            .isEqualTo(texts.get(i));
      }
      assertThat(
              database.query(
                  "SELECT variables ->> 'note' FROM raftoral_runs ORDER BY run LIMIT "
                      + texts.size()))
          .isEqualTo(texts.stream().map(text -> text.replace('\0', '\uFFFD')).toList());
    }
  }

  @Test
  void encryptedAndLargeValuesStayEncryptedAndReplayWithoutThePayloadStore() throws Exception {
    ValueCodec codec = AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[32]));
    try (RaftoralNode node = node().valueCodec(codec).start()) {
      node.client().start(ORDER, "small", "fail secret!");
      node.client().start(ORDER, "large", "secret!".repeat(320_000));
      database.awaitRuns(2);
      for (JsonNode line : awaitLines(2).values()) {
        assertThat(line.toString().contains("secret!")).isFalse();
        Path file = Files.write(directory.resolve("line"), line.get("history").binaryValue());
        Replayer.ofExport(file).valueCodec(codec).register(ORDER).assertCompatible();
      }
    }
    assertThat(
            database.query(
                "SELECT left(input #>> '{}', 13), position('secret!' IN history), position('secret!' IN concat(input, result, variables, failure_message)) FROM raftoral_runs"))
        .containsOnly("encrypted(k1:|0|0");
    Replayer replayer =
        Replayer.ofExport(database.saveHistory("large", directory.resolve("row"))).register(ORDER);
    assertThat(replayer.replay().failedRuns()).isOne();
    replayer.valueCodec(codec).assertCompatible();
  }

  @Test
  void aRowThatViolatesAConstraintIsReportedUntilItIsSkipped() throws Exception {
    try (RaftoralNode node = node().start();
        RaftoralClient client = RaftoralClient.connect(List.of(node.address()), MAX_WAIT)) {
      client.start(ORDER, "first", "").result();
      assertThat(client.delete("first")).isTrue();
      database.query("ALTER TABLE raftoral_runs ADD CHECK (workflow_id <> 'bad')");
      client.start(ORDER, "bad", "").result();
      client.start(ORDER, "last", "").result();
      await()
          .atMost(MAX_WAIT)
          .untilAsserted(() ->
              assertThat(node.health().problems().toString())
                  .contains("run 2 of workflow \"bad\"", "violates check constraint"));

      client.detachExporter("db");
      client.skipExport("db", "bad", 2);
      client.attachExporter("db");
      database.awaitRuns(2);
      assertThat(database.query("SELECT workflow_id FROM raftoral_runs"))
          .containsExactlyInAnyOrder("first", "last");
    }
  }
}
