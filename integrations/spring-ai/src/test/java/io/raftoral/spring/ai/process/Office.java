package io.raftoral.spring.ai.process;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.function.Consumer;

/**
 * The HTTP client through which {@link Clerk} calls the fake external services of {@link KillIT}.
 */
record Office(String url) {
  String call(String what) {
    try (HttpClient http = HttpClient.newHttpClient()) {
      HttpRequest request =
          HttpRequest.newBuilder(URI.create(url))
              .POST(HttpRequest.BodyPublishers.ofString(what))
              .build();
      return http.send(request, HttpResponse.BodyHandlers.ofString()).body();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    } catch (InterruptedException stopped) {
      throw new IllegalStateException(stopped);
    }
  }

  /** An idempotent fake of those services. */
  static final class Server implements AutoCloseable {
    private final HttpServer server;
    private final Set<String> done = ConcurrentHashMap.newKeySet();

    /** Starts the server, which reports each request to {@code log}. */
    Server(Consumer<String> log) throws IOException {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
      server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
      server.createContext(
          "/",
          exchange -> {
            try (exchange) {
              String what =
                  new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8);
              done.add(what);
              log.accept(what);
              byte[] answer = (what + " is done").getBytes(StandardCharsets.UTF_8);
              exchange.sendResponseHeaders(200, answer.length);
              exchange.getResponseBody().write(answer);
            }
          });
      server.start();
    }

    Office office() {
      return new Office("http://127.0.0.1:" + server.getAddress().getPort() + "/");
    }

    Set<String> done() {
      return Set.copyOf(done);
    }

    @Override
    public void close() {
      server.stop(0);
    }
  }
}
