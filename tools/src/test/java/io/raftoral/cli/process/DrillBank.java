package io.raftoral.cli.process;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.Executors;
import tools.jackson.databind.json.JsonMapper;

/**
 * The bank of {@link OutageDrillIT}, in its own process. It books each key once. A second port,
 * which never fails, serves the carrier and the drill's controls.
 */
final class DrillBank {
  enum Mode {
    NORMAL,
    SLOW,
    LOSES_REPLIES,
    DOWN
  }

  /** What has happened to one order. */
  static final class Account {
    public final Set<String> charges = new HashSet<>();
    public final Set<String> shipments = new HashSet<>();
    public int paid;
    public int shipped;
    public boolean refunded;
    public int lostReplies;
    public int timedOutCalls;
    public int rejectedCharges;
  }

  private static final long SLOW_MS = 1_500;

  private final int port;
  private final long timeoutMs;
  private final Random random = new Random(1);
  private final Map<String, Account> accounts = new TreeMap<>();
  private final Set<String> deadNodes = new HashSet<>();
  private volatile Mode mode = Mode.NORMAL;
  private HttpServer server;

  private DrillBank(int port, long timeoutMs) throws IOException {
    this.port = port;
    this.timeoutMs = timeoutMs;
    server = listen(port);
  }

  /** The arguments are the two ports, and the timeout of a charge in milliseconds. */
  public static void main(String[] arguments) throws IOException {
    var _ =
        new DrillBank(Integer.parseInt(arguments[0]), Long.parseLong(arguments[2]))
            .listen(Integer.parseInt(arguments[1]));
    var _ = System.in.read();
    System.exit(0);
  }

  private HttpServer listen(int onPort) throws IOException {
    HttpServer listener =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), onPort), 1_000);
    listener.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    listener.createContext("/", this::serve);
    listener.start();
    return listener;
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String operation = exchange.getRequestURI().getPath().substring(1);
      List<String> body =
          new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8)
              .lines()
              .toList();
      boolean isBank = exchange.getLocalAddress().getPort() == port;
      Mode modeAtStart = mode;
      if (operation.equals("charge")) {
        Thread.sleep(latencyMs(body.getFirst()));
      }
      if (isBank && mode == Mode.DOWN) {
        return;
      }
      byte[] response = execute(operation, body).getBytes(StandardCharsets.UTF_8);
      if (isBank && modeAtStart == Mode.LOSES_REPLIES && random.nextBoolean()) {
        var _ = execute("lostReply", body);
        // Otherwise the connection is closed without a response.
        if (random.nextBoolean()) {
          exchange.sendResponseHeaders(504, -1);
        }
        return;
      }
      exchange.sendResponseHeaders(response.length == 0 ? 409 : 200, response.length);
      exchange.getResponseBody().write(response);
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  /** Whether the drill cancels an order. */
  static boolean isCancelled(String order) {
    return order.endsWith("7");
  }

  private long latencyMs(String order) {
    if (mode == Mode.SLOW) {
      return random.nextInt(8) == 0 ? timeoutMs + SLOW_MS : SLOW_MS;
    }
    // An instant order would finish before its cancellation.
    return isCancelled(order) ? SLOW_MS : 0;
  }

  /** Returns the response, which is empty for a rejection. */
  private synchronized String execute(String operation, List<String> body) throws IOException {
    switch (operation) {
      case "ledger" -> {
        return JsonMapper.shared().writeValueAsString(accounts);
      }
      case "dead" -> deadNodes.add(body.getFirst());
      case "mode" -> {
        if (mode == Mode.DOWN) {
          server = listen(port);
        }
        mode = Mode.valueOf(body.getFirst());
        if (mode == Mode.DOWN) {
          server.stop(0);
        }
      }
      default -> {
        return book(operation, accounts.computeIfAbsent(body.getFirst(), _ -> new Account()), body)
            ? "ok"
            : "";
      }
    }
    return "ok";
  }

  /** The lines of a call are the order, the key, the calling node and the time when it was sent. */
  private boolean book(String operation, Account account, List<String> call) {
    switch (operation) {
      case "charge" -> {
        boolean timedOut = System.currentTimeMillis() - Long.parseLong(call.get(3)) >= timeoutMs;
        account.timedOutCalls += timedOut ? 1 : 0;
        // No engine can order these calls before their refund. Any other late charge is booked.
        if (account.refunded && (timedOut || deadNodes.contains(call.get(2)))) {
          account.rejectedCharges++;
          return false;
        }
        account.paid += account.charges.add(call.get(1)) ? 1 : 0;
      }
      case "refundIfCharged" -> {
        account.refunded = true;
        account.paid = 0;
      }
      case "ship" -> account.shipped += account.shipments.add(call.get(1)) ? 1 : 0;
      case "recallIfShipped" -> account.shipped = 0;
      case "lostReply" -> account.lostReplies++;
      default -> throw new IllegalArgumentException(operation);
    }
    return true;
  }
}
