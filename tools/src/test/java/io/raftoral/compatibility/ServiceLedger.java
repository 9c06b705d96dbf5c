package io.raftoral.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;

/**
 * The HTTP service that {@code incident.Services} calls. It books each idempotency key once. An
 * <i>entry</i> is a request's body, such as {@code order-1 charge}.
 *
 * <p>It books a failing entry too, before it replies with an error. A retry with another key thus
 * books that entry twice.
 */
final class ServiceLedger implements AutoCloseable {
  /** A received request. {@code isOld} says whether the previous release sent it. */
  record Request(String entry, String key, boolean isOld) {}

  private final Path oldJars =
      Objects.requireNonNull(Release.previous().jars().getFirst().getParent());
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
  private final List<Request> requests = new CopyOnWriteArrayList<>();
  private final Set<String> failingSuffixes = ConcurrentHashMap.newKeySet();

  ServiceLedger() throws IOException {
    server.createContext("/", this::book);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
  }

  /** Fails the entries that end in {@code suffix}, until {@link #repair}. */
  void fail(String suffix) {
    failingSuffixes.add(suffix);
  }

  void repair() {
    failingSuffixes.clear();
  }

  /** Returns the requests whose entries start with {@code prefix}, in order of arrival. */
  List<Request> requests(String prefix) {
    return requests.stream().filter(request -> request.entry().startsWith(prefix)).toList();
  }

  /** Returns the booked entries that start with {@code prefix}, one per key, oldest first. */
  List<String> booked(String prefix) {
    Set<String> keys = new HashSet<>();
    return requests.stream()
        .filter(request -> keys.add(request.key()))
        .map(Request::entry)
        .filter(entry -> entry.startsWith(prefix))
        .toList();
  }

  private void book(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      String entry = new String(body, UTF_8);
      String key = exchange.getRequestHeaders().getFirst("Idempotency-Key");
      Path jar = Path.of(URI.create(exchange.getRequestHeaders().getFirst("Jar")));
      boolean fails = failingSuffixes.stream().anyMatch(entry::endsWith);
      requests.add(new Request(entry, key, Files.isSameFile(jar.getParent(), oldJars)));
      exchange.sendResponseHeaders(fails ? 500 : 200, body.length);
      exchange.getResponseBody().write(body);
    }
  }

  @Override
  public void close() {
    server.stop(0);
  }
}
