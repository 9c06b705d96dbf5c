package io.raftoral.cli.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.cli.RaftoralCli;
import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests the standalone console that the {@code console} command starts. */
@Timeout(120)
class ConsoleCommandTest {
  private static final Pattern URL = Pattern.compile("http://\\S+");

  @TempDir private Path directory;

  @Test
  void aStandaloneConsoleShowsItsCluster() throws Exception {
    try (RaftoralNode node =
            Raftoral.node("n1")
                .cluster("shop")
                .listen("127.0.0.1:0")
                .peers("n1=127.0.0.1:0")
                .dataDir(directory)
                .start();
        HttpClient http = HttpClient.newHttpClient()) {
      StringWriter out = new StringWriter();
      Thread command =
          Thread.ofVirtual()
              .start(() ->
                  new RaftoralCli(
                          Screen.plain(new PrintWriter(out, true), new PrintWriter(out, true)),
                          Map.of())
                      .run("console", "--listen", "127.0.0.1:0", "--peers", node.address()));
      await().until(() -> URL.matcher(out.toString()).find());
      Matcher url = URL.matcher(out.toString());
      assertThat(url.find()).isTrue();
      HttpRequest session =
          HttpRequest.newBuilder(URI.create(url.group() + "/api/v1/session")).build();
      assertThat(http.send(session, BodyHandlers.ofString()).body())
          .contains("\"shop\"", "\"node\":null");
      command.interrupt();
      command.join();
    }
  }

  @Test
  void certificatesForAConsoleNameItsHosts() {
    CommandResult result =
        CommandResult.of(
            "certs", "--out", directory.toString(), "--console", "ops.example.com,127.0.0.1");
    assertThat(result.exitCode()).as(result.err()).isZero();
    assertThat(result.out()).contains("console.pem", "ops.example.com");
    assertThat(Files.exists(directory.resolve("console.key"))).isTrue();
  }
}
