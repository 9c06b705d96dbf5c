package io.raftoral.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.console.TestConsole.Reply;
import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.PayloadStore;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests update-with-start over HTTP, on a node with roles, encryption and a payload store. */
@Isolated
@Timeout(120)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class UpdateWithStartTest {
  private static final String SECRET = "-0123456789abcdef0123";
  private static final WorkflowType<String, String> NOTE =
      WorkflowType.<String, String>of(
          "note",
          1,
          String.class,
          String.class,
          (context, first) -> {
            var text = context.replicated("text", String.class, "");
            context.<String, String>onUpdate(
                "append",
                String.class,
                String.class,
                more -> {
                  if (more.isEmpty()) {
                    throw new IllegalArgumentException("nothing to append");
                  }
                },
                more -> {
                  text.set(text.get() + more);
                  return first + text.get();
                });
            return context.receive("end", String.class);
          });

  private TestConsole console;

  @BeforeAll
  void open(@TempDir Path directory) throws IOException {
    String tokens =
        "starter,reader token a service$\nstarter token b starter$\nreader token c reader$";
    var node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory.resolve("n1"))
            .register(NOTE)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            .payloadStore(PayloadStore.of(ObjectStore.directory(directory)))
            .start();
    Path access = Files.writeString(directory.resolve("access"), tokens.replace("$", SECRET));
    console =
        new TestConsole(
            node,
            new ConsoleStarter()
                .open(
                    ConsoleTransport.options(),
                    node.client(),
                    new ConsoleProvider.Home("test", null),
                    access,
                    node.client()));
  }

  @AfterAll
  void close() {
    console.close();
  }

  private Reply post(String caller, String query, String id, String key, String fields) {
    String body = "{'type': 'note', 'id': '%s', %s}".formatted(id, fields).replace('\'', '"');
    return console.post(
        "/runs" + query,
        body,
        "Authorization",
        "Bearer " + caller + SECRET,
        "Idempotency-Key",
        key);
  }

  private static String append(String value) {
    return "'input': '>', 'update': {'name': 'append', 'value': '" + value + "'}";
  }

  private boolean exists(String id) {
    return console.get("/runs/" + id, "Authorization", "Bearer reader" + SECRET).status() == 200;
  }

  @ParameterizedTest
  @ValueSource(ints = {1, 1_100_000})
  @Tag("long")
  void eachKeyUpdatesTheNewOrExistingRunOnce(int length) {
    String id = "once-" + length;
    String value = "a".repeat(length);
    for (int i = 0; i < 2; i++) {
      Reply reply = post("service", "", id, "k1", append(value));
      assertThat(reply.status()).as(reply.body()).isEqualTo(200);
      assertThat(reply.json().get("answer").asString()).isEqualTo(">" + value);
      assertThat(reply.headers().get("Location")).containsExactly("/api/v1/runs/" + id);
    }
    assertThat(post("service", "", id, "k2", append("b")).json().get("answer").asString())
        .isEqualTo(">" + value + "b");
  }

  @Test
  void valuesMayBeText() {
    String fields =
        "'input': {'text': '\\'>\\''}, 'update': {'name': 'append', 'value': {'text': '\\'a\\''}}";
    assertThat(
            post("service", "?values=text", "text", "k", fields)
                .json()
                .at("/answer/text")
                .asString())
        .isEqualTo("\">a\"");
  }

  @ParameterizedTest
  @ValueSource(strings = {"starter", "reader"})
  void oneRoleAllowsOnlyADryRun(String role) {
    assertThat(post(role, "", role, "k", append("a")).status()).isEqualTo(403);
    assertThat(post(role, "?dryRun=true", role, "k", append("a")).json().get("command").asString())
        .contains("workflow start", "--update", "append=\"a\"");
    assertThat(exists(role)).isFalse();
  }

  @Test
  void aRejectedUpdateLeavesTheRunStartedAndAudited() {
    PrintStream err = System.err;
    ByteArrayOutputStream log = new ByteArrayOutputStream();
    System.setErr(new PrintStream(log, true, UTF_8));
    try {
      assertThat(post("service", "", "rejected", "k", append("")).body())
          .contains("UPDATE_REFUSED", "nothing to append");
    } finally {
      System.setErr(err);
    }
    assertThat(exists("rejected")).isTrue();
    assertThat(log.toString(UTF_8)).containsPattern("POST /api/v1/runs 422 .*/runs/rejected");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "'update': {} | update.name",
        "'update': {'name': 'append', 'valeu': 1} | valeu",
        "'update': {'name': 'append'}, 'signal': {'name': 'end'} | not both"
      })
  void aMalformedRequestStartsNothing(String fields, String error) {
    assertThat(post("service", "", "bad", "k", fields).body()).contains("BAD_REQUEST", error);
    assertThat(exists("bad")).isFalse();
  }
}
