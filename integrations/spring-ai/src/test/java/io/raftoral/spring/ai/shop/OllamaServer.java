package io.raftoral.spring.ai.shop;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Executors;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ObjectNode;

/**
 * Imitates Ollama's OpenAI-compatible API under {@code /v1}, with its quirks: each chunk has a role
 * and content, reasoning is a separate field, and a tool call precedes the final chunk. Tool
 * results are matched by call ID, in messages with string content.
 */
final class OllamaServer implements AutoCloseable {
  private static final JsonMapper JSON = JsonMapper.shared();

  private final HttpServer server;
  private final List<JsonNode> requests = new CopyOnWriteArrayList<>();

  /** The reason for each rejected request. */
  private final List<String> refusals = new CopyOnWriteArrayList<>();

  OllamaServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setExecutor(Executors.newVirtualThreadPerTaskExecutor());
    server.createContext("/v1/chat/completions", this::chat);
    server.start();
  }

  String baseUrl() {
    return "http://127.0.0.1:" + server.getAddress().getPort() + "/v1";
  }

  List<JsonNode> requests() {
    return List.copyOf(requests);
  }

  List<String> refusals() {
    return List.copyOf(refusals);
  }

  @Override
  public void close() {
    server.stop(0);
  }

  private void chat(HttpExchange exchange) throws IOException {
    try (exchange) {
      JsonNode request = JSON.readTree(exchange.getRequestBody());
      requests.add(request);
      String refusal = refusal(request);
      if (!refusal.isEmpty()) {
        refusals.add(refusal);
        ObjectNode error = JSON.createObjectNode();
        error
            .putObject("error")
            .put("message", refusal)
            .put("type", "invalid_request_error")
            .putNull("param")
            .putNull("code");
        send(exchange, 400, "application/json", error.toString());
        return;
      }
      long toolResultCount =
          request
              .get("messages")
              .valueStream()
              .filter(each -> each.path("role").asString().equals("tool"))
              .count();
      boolean streams = request.path("stream").asBoolean(false);
      Consumer<ObjectNode> contentWriter =
          switch ((int) toolResultCount) {
            case 0 -> message -> addToolCall(message, "orders", "{\"customer\":\"ada\"}");
            case 1 ->
                message -> addToolCall(message, "refund", "{\"cents\":1999,\"order\":\"ada-1\"}");
            default -> message -> message.put("content", "You have your money back.");
          };
      String finishReason = toolResultCount < 2 ? "tool_calls" : "stop";
      if (streams) {
        StringBuilder events = new StringBuilder();
        events.append(event(request, message -> message.put("reasoning", "Let me see."), null));
        events.append(event(request, contentWriter, null));
        events.append(event(request, message -> {}, finishReason));
        if (request.path("stream_options").path("include_usage").asBoolean(false)) {
          ObjectNode usage = frame(request, "chat.completion.chunk");
          usage.putArray("choices");
          events.append("data: ").append(withUsage(usage)).append("\n\n");
        }
        send(exchange, 200, "text/event-stream", events + "data: [DONE]\n\n");
      } else {
        ObjectNode answer = frame(request, "chat.completion");
        ObjectNode choice = answer.putArray("choices").addObject().put("index", 0);
        contentWriter.accept(
            choice
                .putObject("message")
                .put("role", "assistant")
                .put("content", "")
                .put("reasoning", "Let me see."));
        choice.put("finish_reason", finishReason);
        send(exchange, 200, "application/json", withUsage(answer).toString());
      }
    }
  }

  private static void send(HttpExchange exchange, int status, String type, String body)
      throws IOException {
    byte[] bytes = body.getBytes(StandardCharsets.UTF_8);
    exchange.getResponseHeaders().set("Content-Type", type);
    exchange.sendResponseHeaders(status, bytes.length);
    exchange.getResponseBody().write(bytes);
  }

  private static ObjectNode frame(JsonNode request, String kind) {
    return JSON.createObjectNode()
        .put("id", "chatcmpl-417")
        .put("object", kind)
        .put("created", 1_798_000_000)
        .put("model", request.path("model").asString())
        .put("system_fingerprint", "fp_ollama");
  }

  private static ObjectNode withUsage(ObjectNode answer) {
    answer
        .putObject("usage")
        .put("prompt_tokens", 200)
        .put("completion_tokens", 20)
        .put("total_tokens", 220);
    return answer;
  }

  private static String event(
      JsonNode request, Consumer<ObjectNode> contentWriter, @Nullable String finishReason) {
    ObjectNode chunk = frame(request, "chat.completion.chunk");
    ObjectNode choice = chunk.putArray("choices").addObject().put("index", 0);
    contentWriter.accept(choice.putObject("delta").put("role", "assistant").put("content", ""));
    choice.put("finish_reason", finishReason);
    return "data: " + chunk + "\n\n";
  }

  private static void addToolCall(ObjectNode message, String tool, String arguments) {
    ObjectNode call =
        message
            .putArray("tool_calls")
            .addObject()
            .put("id", "call_" + tool)
            .put("index", 0)
            .put("type", "function");
    call.putObject("function").put("name", tool).put("arguments", arguments);
  }

  /** Returns why Ollama would reject or misread a request, or an empty string if it is valid. */
  private static String refusal(JsonNode request) {
    if (!request.path("model").isString() || request.path("messages").isEmpty()) {
      return "a model and messages are needed";
    }
    for (JsonNode message : request.get("messages")) {
      JsonNode content = message.path("content");
      boolean isTool = message.path("role").asString("").equals("tool");
      if (!content.isString() && (isTool || !content.isArray() && !message.has("tool_calls"))) {
        return "invalid message content type: " + message;
      }
      if (isTool && !message.path("tool_call_id").isString()) {
        return "nobody knows whose result this is: " + message;
      }
      for (JsonNode call : message.path("tool_calls")) {
        if (!JSON.readTree(call.path("function").path("arguments").asString("")).isObject()) {
          return "invalid tool call arguments: " + message;
        }
      }
    }
    for (JsonNode tool : request.path("tools")) {
      JsonNode parameters = tool.path("function").path("parameters");
      if (!parameters.path("type").asString("").equals("object")
          || !parameters.path("properties").isObject()) {
        return "a tool needs parameters: " + tool;
      }
    }
    String effort = request.path("reasoning_effort").asString("none");
    return List.of("high", "medium", "low", "none").contains(effort)
        ? ""
        : "invalid reasoning value: " + effort;
  }
}
