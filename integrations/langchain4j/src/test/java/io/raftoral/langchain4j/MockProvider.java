package io.raftoral.langchain4j;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Collectors;

/** A loopback server that sends raw response bodies in order and repeats the last one. Bodies use single quotes for JSON's double quotes. */
final class MockProvider implements AutoCloseable {
  final List<String> requests = new CopyOnWriteArrayList<>();
  volatile int status = 200;
  volatile Duration latency = Duration.ZERO;

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final HttpServer server;
  private volatile List<String> bodies = List.of("{}");

  MockProvider() {
    try {
      server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
    server.createContext("/", this::handle);
    server.setExecutor(threads);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  void respond(String... responses) {
    bodies = List.of(responses);
  }

  /** Returns a body of server-sent events. */
  static String events(String... data) {
    return Arrays.stream(data).map(each -> "data: " + each + "\n\n").collect(Collectors.joining());
  }

  static String openAi(String message, String finish, String usage) {
    return "{'id':'a','created':0,'model':'m','choices':[{'index':0,'finish_reason':'%s','message':{'role':'assistant',%s}}]%s}"
        .formatted(finish, message, usage.isEmpty() ? "" : ",'usage':" + usage);
  }

  /** Returns a chunk of an OpenAI stream; {@code finish} is JSON. */
  static String openAiChunk(String delta, String finish) {
    return "{'id':'a','created':0,'model':'m','choices':[{'index':0,'finish_reason':%s,'delta':{%s}}]}".formatted(finish, delta);
  }

  static String gemini(String parts, String finish, String usage) {
    return "{'modelVersion':'m','candidates':[{'content':{'role':'model','parts':[%s]}%s}],'usageMetadata':{%s}}"
        .formatted(parts, finish.isEmpty() ? "" : ",'finishReason':'" + finish + "'", usage);
  }

  static String bedrock(String content, String finish, String usage) {
    return "{'output':{'message':{'role':'assistant','content':[%s]}},'stopReason':'%s','usage':{%s}}".formatted(content, finish, usage);
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      requests.add(new String(exchange.getRequestBody().readAllBytes(), UTF_8));
      String body = bodies.get(Math.min(requests.size(), bodies.size()) - 1).replace('\'', '"');
      Thread.sleep(latency);
      String type = !body.startsWith("{") ? "text/event-stream" : "application/json";
      exchange.getResponseHeaders().add("Content-Type", type);
      exchange.sendResponseHeaders(status, 0);
      exchange.getResponseBody().write(body.getBytes(UTF_8));
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
    }
  }

  @Override
  public void close() {
    server.stop(0);
    threads.shutdownNow();
  }
}
