package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.transport.testing.FreePorts;
import io.raftoral.transport.testing.TestAuthority;
import io.raftoral.transport.tls.TlsFiles;
import io.raftoral.transport.tls.TlsSockets;
import io.raftoral.workflow.ClientOptions;
import io.raftoral.workflow.ConsoleOptions;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.Tls;
import io.raftoral.workflow.WorkflowType;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Members, clients and the console with SPIFFE and DNS-only certificates. */
@Timeout(120)
class ExistingCertificatesTest {
  private static final WorkflowType<String, String> ECHO =
      WorkflowType.of("echo", 1, String.class, String.class, (_, input) -> input);
  private static final String LINES =
      "shop node n1 spiffe://example.com/a\nshop node n2 b.example.com\nshop client web web.example.com\n";
  private final List<String> addresses =
      List.of("127.0.0.1:" + FreePorts.next(), "127.0.0.1:" + FreePorts.next());
  private final int consolePort = FreePorts.next();
  @TempDir private Path directory;

  @Test
  void anUnmappedCertificateOfTheSameAuthorityGetsNothing() throws Exception {
    TestAuthority authority = new TestAuthority(directory);
    authority.issueFor("n1", "spiffe://example.com/a");
    authority.issueFor("n2", "b.example.com");
    authority.issueServer("console");
    TlsFiles web = authority.issueFor("web", "web.example.com");
    TlsFiles wiki = authority.issueFor("wiki", "wiki.example.com");
    Files.writeString(directory.resolve("raftoral-identities"), LINES);
    Path own =
        Files.writeString(directory.resolve("own"), LINES + "shop client web wiki.example.com");
    Files.writeString(directory.resolve("access"), "starter,reader certificate web\n");
    ClientOptions options = ClientOptions.of(addresses);
    try (var _ = node(1).start();
        var _ =
            node(2)
                .console(
                    ConsoleOptions.on("127.0.0.1:" + consolePort, Tls.in(directory, "console")))
                .start();
        var mapped = RaftoralClient.connect(options.withTls(Tls.in(directory, "web")));
        var unmapped =
            RaftoralClient.connect(
                options
                    .withTimeout(Duration.ofSeconds(5))
                    .withTls(Tls.in(directory, "wiki").withIdentities(own)))) {
      assertThat(mapped.start(ECHO, "w", "a").result()).isEqualTo("a");
      assertThatThrownBy(() -> mapped.terminate("w", "")).hasMessageContaining("operator");
      assertThatThrownBy(() -> unmapped.describe("w"))
          .hasMessageContaining("is not in the identities file");
      assertThat(session(web)).contains("200 OK", "\"web\"");
      assertThat(session(wiki)).contains("401", "is not in the identities file");
    }
  }

  private NodeBuilder node(int number) {
    return Raftoral.node("n" + number)
        .cluster("shop")
        .listen(addresses.get(number - 1))
        .peers("n1=" + addresses.get(0) + ",n2=" + addresses.get(1))
        .dataDir(directory.resolve("data" + number))
        .tls(directory)
        .accessFile(directory.resolve("access"))
        .register(ECHO);
  }

  private String session(TlsFiles files) throws Exception {
    try (Socket socket =
        TlsSockets.ofHost(files).createSocket(InetAddress.getLoopbackAddress(), consolePort)) {
      socket
          .getOutputStream()
          .write(
              "GET /api/v1/session HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n"
                  .getBytes(StandardCharsets.UTF_8));
      return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    }
  }
}
