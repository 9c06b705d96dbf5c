package io.raftoral.agents.scripted;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Function;
import tools.jackson.core.JacksonException;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * A fake model provider for tests and examples: a local HTTP server that implements the OpenAI and
 * Anthropic protocols and returns scripted replies, including errors. It costs nothing to call, and
 * records the requests that it receives.
 *
 * <pre>{@code
 * try (ScriptedProvider provider = ScriptedProvider.start(
 *     ScriptedReply.tool("orders", "{\"customer\": \"ada\"}"),
 *     ScriptedReply.text("You have two orders.").after(ScriptedReply.error(429).withRetryAfter(Duration.ofSeconds(20))))) {
 *   … // provider.baseUrl() is where the library finds it
 *   assertThat(provider.requests()).hasSize(3);
 * }
 * }</pre>
 */
public final class ScriptedProvider implements AutoCloseable {
  private static final JsonMapper JSON = JsonMapper.shared();

  private final HttpServer server;
  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final Function<ScriptedRequest, ScriptedReply> script;
  private final List<ScriptedRequest> requests = new CopyOnWriteArrayList<>();

  /** The number of identical requests, by conversation. */
  private final Map<String, Integer> requestCounts = new ConcurrentHashMap<>();

  private final AnthropicProtocol anthropic = new AnthropicProtocol();

  private ScriptedProvider(int port, Function<ScriptedRequest, ScriptedReply> script) {
    this.script = script;
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    } catch (IOException e) {
      throw new UncheckedIOException(
          "the scripted provider cannot listen on port " + port + " of the loopback address", e);
    }
    server.setExecutor(threads);
    server.createContext("/", this::serve);
    server.start();
  }

  /**
   * Starts a provider that selects its reply by the turn of the conversation. A request that
   * contains no earlier model response gets the first reply, a request that contains one gets the
   * second, and so on. The last reply is used for all later turns. A repeated request therefore
   * gets the same reply.
   */
  public static ScriptedProvider start(ScriptedReply... replies) {
    List<ScriptedReply> all = List.of(replies);
    return start(0, request -> all.get(Math.min(request.turn(), all.size() - 1)));
  }

  /**
   * Starts a provider that computes each reply from the request.
   *
   * @param port the port to listen on, or 0 for any free port
   * @param script returns the reply to a request; it is called concurrently
   */
  public static ScriptedProvider start(int port, Function<ScriptedRequest, ScriptedReply> script) {
    return new ScriptedProvider(port, script);
  }

  /**
   * Returns the base URL to configure in the model's client, such as {@code
   * http://127.0.0.1:40211/v1}.
   */
  public String baseUrl() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/v1";
  }

  /** Returns the requests received so far, in order, including those that got a scripted error. */
  public List<ScriptedRequest> requests() {
    return List.copyOf(requests);
  }

  /** Clears the recorded requests, and resets the scripted faults so that they occur again. */
  public void reset() {
    requests.clear();
    requestCounts.clear();
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      ScriptedRequest request;
      try {
        request = ScriptedRequest.of(JSON.readTree(exchange.getRequestBody().readAllBytes()));
      } catch (JacksonException noJson) {
        send(exchange, 400, "application/json", error("the request is not valid JSON"));
        return;
      }
      boolean isAnthropic = exchange.getRequestURI().getPath().endsWith(AnthropicProtocol.PATH);
      String refusal = isAnthropic ? anthropic.refusal(request) : null;
      if (refusal != null) {
        send(exchange, 400, "application/json", error(refusal));
        return;
      }
      requests.add(request);
      ScriptedReply reply = script.apply(request);
      int earlierAttempts =
          requestCounts.merge(request.body().path("messages").toString(), 1, Integer::sum) - 1;
      if (earlierAttempts < reply.faults().size()) {
        reply = reply.faults().get(earlierAttempts);
      }
      boolean streaming = reply.status() == 200 && request.body().path("stream").asBoolean(false);
      if (streaming) {
        streamEvents(
            exchange,
            isAnthropic
                ? anthropic.streamed(request, reply)
                : OpenAiProtocol.streamed(request, reply),
            reply.delay());
        return;
      }
      Thread.sleep(reply.delay());
      if (reply.status() != 200) {
        if (reply.retryAfter() != null) {
          exchange
              .getResponseHeaders()
              .add("Retry-After", String.valueOf(reply.retryAfter().toSeconds()));
        }
        send(exchange, reply.status(), "application/json", error(reply.text()));
      } else {
        ObjectNode answer =
            isAnthropic ? anthropic.answer(request, reply) : OpenAiProtocol.answer(request, reply);
        send(exchange, 200, "application/json", answer.toString());
      }
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  /** Sends the events, spread over {@code time}. */
  private static void streamEvents(HttpExchange exchange, List<String> events, Duration time)
      throws IOException, InterruptedException {
    exchange.getResponseHeaders().add("Content-Type", "text/event-stream");
    exchange.sendResponseHeaders(200, 0);
    try (OutputStream out = exchange.getResponseBody()) {
      for (String each : events) {
        Thread.sleep(time.dividedBy(events.size()));
        out.write((each + "\n\n").getBytes(StandardCharsets.UTF_8));
        out.flush();
      }
    }
  }

  private static void send(HttpExchange exchange, int status, String type, String body)
      throws IOException {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    exchange.getResponseHeaders().add("Content-Type", type);
    exchange.sendResponseHeaders(status, bytes.length);
    try (OutputStream out = exchange.getResponseBody()) {
      out.write(bytes);
    }
  }

  private static String error(String message) {
    ObjectNode error = JSON.createObjectNode();
    error.putObject("error").put("message", message).put("type", "scripted").putNull("code");
    return error.toString();
  }
}
