package io.raftoral.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;

/**
 * The HTTP service that {@code shop.Payments} calls. It books each idempotency key once. A
 * request's body, its <i>payment</i>, is a workflow ID and a step's name.
 *
 * <p>Until {@link #repair}, it books some payments without replying: it never replies to those that
 * end in {@link #HELD}, and closes the connection of those that end in {@link #LOST}.
 */
final class Bank implements AutoCloseable {
  static final String HELD = "held reserve";
  static final String LOST = "lost charge";

  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.ofLiteral("127.0.0.1"), 0), 0);
  private final CompletableFuture<Boolean> repaired = new CompletableFuture<>();
  private final Map<String, String> paymentsByKey = new ConcurrentHashMap<>();
  private final Map<String, Set<String>> programsByPayment = new ConcurrentHashMap<>();

  Bank() throws IOException {
    server.createContext("/", this::book);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/";
  }

  /** Returns the payment of each booking. A payment that came with two keys is listed twice. */
  List<String> ledger() {
    return List.copyOf(paymentsByKey.values());
  }

  /** Returns the programs that have sent a payment: a release's version, or {@code current}. */
  Set<String> senders(String payment) {
    return Set.copyOf(programsByPayment.getOrDefault(payment, Set.of()));
  }

  /** Replies to the held requests, and to all later ones. */
  void repair() {
    repaired.complete(true);
  }

  private void book(HttpExchange exchange) throws IOException {
    try (exchange) {
      String payment = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      String booked =
          paymentsByKey.computeIfAbsent(
              exchange.getRequestHeaders().getFirst("Idempotency-Key"), _ -> payment);
      programsByPayment
          .computeIfAbsent(payment, _ -> ConcurrentHashMap.newKeySet())
          .add(exchange.getRequestHeaders().getFirst("Program"));
      if (payment.endsWith(LOST) && !repaired.isDone()) {
        return;
      }
      if (payment.endsWith(HELD)) {
        repaired.join();
      }
      byte[] reply = booked.getBytes(UTF_8);
      exchange.sendResponseHeaders(200, reply.length);
      exchange.getResponseBody().write(reply);
    }
  }

  @Override
  public void close() {
    repair();
    server.stop(0);
  }
}
