package io.raftoral.console;

import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.internal.spi.ConsoleProvider;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.stream.Stream;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

/**
 * A node with a console and an HTTP client. Every response is validated against the OpenAPI
 * document.
 */
final class TestConsole implements AutoCloseable {
  private static final Document DOCUMENT = Document.read();

  final RaftoralNode node;
  final ConsoleProvider.Console console;
  private final HttpClient http;

  TestConsole(RaftoralNode node, ConsoleProvider.Console console) {
    this(node, console, false);
  }

  TestConsole(RaftoralNode node, ConsoleProvider.Console console, boolean sendsTokens) {
    http = ConsoleTransport.client(sendsTokens);
    this.node = node;
    this.console = console;
  }

  static TestConsole open(Path directory, List<WorkflowType<?, ?>> types) {
    return open(directory, types, null);
  }

  static TestConsole open(
      Path directory, List<WorkflowType<?, ?>> types, @Nullable Path accessFile) {
    var builder =
        Raftoral.node("n1")
            .cluster("test")
            .listen("127.0.0.1:0")
            .peers("n1=127.0.0.1:0")
            .dataDir(directory)
            .label("gpu", "eu");
    types.forEach(builder::register);
    RaftoralNode node = builder.start();
    ConsoleProvider.Home home =
        new ConsoleProvider.Home("test", "n1", "127.0.0.1", directory.resolve("console"), null);
    return new TestConsole(
        node,
        new ConsoleStarter()
            .open(ConsoleTransport.options(), node.client(), home, accessFile, node.client()),
        accessFile != null);
  }

  /** Opens a console that uses {@code client}. Closing it also closes the node. */
  static TestConsole beside(RaftoralNode node, RaftoralClient client) {
    return new TestConsole(
        node,
        new ConsoleStarter()
            .open(ConsoleTransport.options(), client, new ConsoleProvider.Home("test", null)));
  }

  /** Uses the console that a node was configured with. */
  static TestConsole of(RaftoralNode node) {
    String url = String.valueOf(node.client().clusterStatus().nodes().getFirst().console());
    return new TestConsole(
        node,
        new ConsoleProvider.Console() {
          @Override
          public String url() {
            return url;
          }

          @Override
          public void close() {}
        });
  }

  /** Opens a connection for raw requests. */
  Socket connect() throws IOException {
    URI address = URI.create(console.url());
    Socket tcp = new Socket(address.getHost(), address.getPort());
    tcp.setTcpNoDelay(true);
    if (!console.url().startsWith("https")) {
      return tcp;
    }
    var tls =
        (SSLSocket)
            http.sslContext()
                .getSocketFactory()
                .createSocket(tcp, "127.0.0.1", tcp.getPort(), true);
    tls.startHandshake();
    return tls;
  }

  /** Reads a response's status in the background. A TLS socket cannot be polled for it. */
  static Future<String> readStatus(Socket socket) {
    FutureTask<String> status =
        new FutureTask<>(() ->
            new String(socket.getInputStream().readNBytes(12), StandardCharsets.UTF_8)
                .substring(9));
    Thread.startVirtualThread(status);
    return status;
  }

  RaftoralClient client() {
    return node.client();
  }

  /** A response that has been validated against the OpenAPI document. */
  record Reply(int status, Map<String, List<String>> headers, String body) {
    JsonNode json() {
      return JsonMapper.shared().readTree(body);
    }
  }

  Reply get(String path, String... headers) {
    return send("GET", path, null, headers);
  }

  Reply post(String path, @Nullable String json, String... headers) {
    return send("POST", path, json, headers);
  }

  Reply send(String method, String path, @Nullable String json, String... headers) {
    HttpRequest.Builder request =
        HttpRequest.newBuilder(URI.create(console.url() + ConsoleServer.BASE + path))
            .timeout(Duration.ofSeconds(60))
            .method(method, json == null ? BodyPublishers.noBody() : BodyPublishers.ofString(json));
    if (json != null) {
      request.header("Content-Type", "application/json");
    }
    for (int i = 0; i < headers.length; i += 2) {
      request.header(headers[i], headers[i + 1]);
    }
    try {
      HttpResponse<String> response = http.send(request.build(), BodyHandlers.ofString());
      String type = response.headers().firstValue("Content-Type").orElse(null);
      DOCUMENT.check(method, path.split("\\?", 2)[0], response.statusCode(), type, response.body());
      return new Reply(response.statusCode(), response.headers().map(), response.body());
    } catch (IOException e) {
      throw new java.io.UncheckedIOException(e);
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  /** Returns the lines of a streaming response. */
  Stream<String> lines(String path) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(URI.create(console.url() + ConsoleServer.BASE + path)).build();
    return http.send(request, BodyHandlers.ofLines()).body();
  }

  @Override
  public void close() {
    http.close();
    console.close();
    node.close();
  }
}
