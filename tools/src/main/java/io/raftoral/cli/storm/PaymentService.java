package io.raftoral.cli.storm;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.raftoral.examples.service.ServiceCall;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import tools.jackson.databind.json.JsonMapper;

/**
 * A fake payment service on loopback, which logs the start and end of each call. A call takes its
 * full latency even if the caller has died.
 */
final class PaymentService implements AutoCloseable {
  private static final int BACKLOG = 1_000;

  private final HttpServer server;
  private final Duration latency;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final ConcurrentLinkedQueue<Payment> payments = new ConcurrentLinkedQueue<>();
  private final Map<String, CompletableFuture<Void>> calls = new ConcurrentHashMap<>();

  /**
   * A finished call.
   *
   * @param workflow the ID of the calling workflow
   * @param token the call's fencing token
   * @param startedNanos a {@link System#nanoTime} value
   */
  record Payment(String workflow, long token, long startedNanos, long endedNanos) {}

  private PaymentService(HttpServer server, Duration latency) {
    this.server = server;
    this.latency = latency;
  }

  /** Starts on any free port; each call takes {@code latency}. */
  static PaymentService start(Duration latency) throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG);
    PaymentService service = new PaymentService(server, latency);
    server.createContext("/payments", service::pay);
    server.setExecutor(service.threads);
    server.start();
    return service;
  }

  private void pay(HttpExchange exchange) throws IOException {
    ServiceCall call = JsonMapper.shared().readValue(exchange.getRequestBody(), ServiceCall.class);
    // A call that is retried after a timeout waits for the original.
    CompletableFuture<Void> completion = new CompletableFuture<>();
    CompletableFuture<Void> originalCall =
        calls.putIfAbsent(exchange.getRequestHeaders().getFirst("Raftoral-Call"), completion);
    if (originalCall == null) {
      work(call);
      completion.complete(null);
    } else {
      originalCall.join();
    }
    exchange.sendResponseHeaders(204, -1);
    exchange.close();
  }

  private void work(ServiceCall call) {
    long startNanos = System.nanoTime();
    try {
      Thread.sleep(latency);
    } catch (InterruptedException closing) {
      Thread.currentThread().interrupt();
    }
    payments.add(new Payment(call.workflow(), call.term(), startNanos, System.nanoTime()));
  }

  /** Returns the value for the nodes' {@code --effects-url}. */
  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/payments";
  }

  /** Returns all finished calls, in no particular order. */
  List<Payment> payments() {
    return List.copyOf(payments);
  }

  /** Returns the number of calls received, including those in flight. */
  int count() {
    return calls.size();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
