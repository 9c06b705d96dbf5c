package io.raftoral.benchmarks.load;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.net.HttpURLConnection;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** An HTTP echo service in another process, and a client for side effects to call it. */
public final class EchoService implements AutoCloseable {
  private static final int HEAP_MIB = 128;

  /** The maximum number of concurrent workflows. */
  private static final int MAX_CONNECTIONS = 10_000;

  private static final Duration TIMEOUT = Duration.ofMinutes(1);

  private final ChildProcess process;
  private final URI address;
  private final HttpClient client =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  /** Starts the service on a free loopback port, with its log in {@code directory}. */
  public EchoService(Path directory) throws IOException {
    List<String> command = ChildJvm.command(HEAP_MIB, EchoService.class, List.of());
    process = ChildProcess.startPiped("echo-service", directory, command);
    String port = process.stdout().readLine();
    if (port == null) {
      throw process.failure("did not start");
    }
    address = URI.create("http://127.0.0.1:" + port + "/");
  }

  /** Posts a string and returns the response body. */
  public String call(String text) throws IOException, InterruptedException {
    HttpRequest request =
        HttpRequest.newBuilder(address)
            .timeout(TIMEOUT)
            .POST(HttpRequest.BodyPublishers.ofString(text))
            .build();
    return client.send(request, HttpResponse.BodyHandlers.ofString()).body();
  }

  @Override
  public void close() {
    client.shutdownNow();
    process.close();
  }

  /** Prints its port, and serves until its input ends. */
  public static void main(String[] arguments) throws IOException {
    System.setProperty("sun.net.httpserver.nodelay", "true");
    System.setProperty("sun.net.httpserver.maxIdleConnections", String.valueOf(MAX_CONNECTIONS));
    HttpServer server =
        HttpServer.create(
            new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0),
            MAX_CONNECTIONS,
            "/",
            EchoService::echo);
    server.start();
    System.out.println(server.getAddress().getPort());
    System.in.transferTo(OutputStream.nullOutputStream());
    server.stop(0);
  }

  private static void echo(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      exchange.sendResponseHeaders(HttpURLConnection.HTTP_OK, body.length);
      exchange.getResponseBody().write(body);
    }
  }
}
