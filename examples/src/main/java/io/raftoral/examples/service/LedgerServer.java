package io.raftoral.examples.service;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import tools.jackson.databind.json.JsonMapper;

/**
 * The server for {@link HttpLedger}, which runs outside the nodes and survives their failures. It
 * deduplicates retried requests.
 */
public final class LedgerServer implements AutoCloseable {
  private static final int BACKLOG = 1_000;

  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final ConcurrentLinkedQueue<ServiceCall> calls = new ConcurrentLinkedQueue<>();
  private final Set<String> seenCallIds = ConcurrentHashMap.newKeySet();

  private LedgerServer(HttpServer server) {
    this.server = server;
  }

  /** Starts a server on a free loopback port. */
  public static LedgerServer start() throws IOException {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), BACKLOG);
    LedgerServer ledger = new LedgerServer(server);
    server.createContext("/effects", ledger::write);
    server.setExecutor(ledger.threads);
    server.start();
    return ledger;
  }

  private void write(HttpExchange exchange) throws IOException {
    ServiceCall call = JsonMapper.shared().readValue(exchange.getRequestBody(), ServiceCall.class);
    String id = exchange.getRequestHeaders().getFirst(HttpLedger.CALL_HEADER);
    if (id == null || seenCallIds.add(id)) {
      calls.add(call);
    }
    exchange.sendResponseHeaders(204, -1);
    exchange.close();
  }

  /** Returns the URL for the nodes' {@code --effects-url} option. */
  public String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/effects";
  }

  /** Returns all calls in arrival order. */
  public List<ServiceCall> calls() {
    return List.copyOf(calls);
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
