package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.AesGcm;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.EncryptionKeys;
import io.raftoral.workflow.NodeStatus;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a node's console decrypts values only if configured to. */
@Timeout(60)
class EncryptedValuesTest {
  private static final WorkflowType<String, String> GREETING =
      WorkflowType.of(
          "greeting",
          1,
          String.class,
          String.class,
          (context, name) -> {
            context.replicated("name", String.class, "").set(name);
            var _ = context.sideEffect("model", String.class, effect -> "I am " + name).call();
            return "hello " + name;
          });

  @TempDir private Path directory;

  private static String get(RaftoralNode node, String path)
      throws IOException, InterruptedException {
    String console =
        node.client().clusterStatus().nodes().stream()
            .map(NodeStatus::console)
            .findFirst()
            .orElseThrow();
    HttpRequest request = HttpRequest.newBuilder(URI.create(console + "/api/v1" + path)).build();
    return HttpClient.newHttpClient().send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theConsoleDecryptsValuesOnlyIfAllowed(boolean mayDecrypt)
      throws IOException, InterruptedException {
    ConsoleOptions options = ConsoleOptions.on("127.0.0.1:0");
    try (RaftoralNode node =
        Raftoral.node("n1")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .register(GREETING)
            .valueCodec(AesGcm.of(EncryptionKeys.NONE.withEncrypting("k1", new byte[16])))
            .console(mayDecrypt ? options.withValues() : options)
            .start()) {
      assertThat(node.client().start(GREETING, "g", "Ada").result()).isEqualTo("hello Ada");
      for (String path :
          new String[] {
            "/runs/g",
            "/runs/g/journal",
            "/runs/g/result",
            "/runs/g/variables/name",
            "/runs/g/conversation"
          }) {
        assertThat(get(node, path))
            .as(path)
            .contains(mayDecrypt ? "Ada" : "\"encrypted (key k1, ")
            .doesNotContain(mayDecrypt ? "encrypted" : "Ada");
      }
    }
  }
}
