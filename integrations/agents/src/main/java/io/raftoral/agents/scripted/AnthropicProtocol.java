package io.raftoral.agents.scripted;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * Formats responses for Anthropic's Messages API. Like the real API, it requires a tool result to
 * be sent with the thinking block and signature of its call.
 */
final class AnthropicProtocol {
  /** The suffix of the request path. */
  static final String PATH = "/messages";

  private static final JsonMapper JSON = JsonMapper.shared();

  /** Thinking signatures by tool call ID. */
  private final Map<String, String> signatures = new ConcurrentHashMap<>();

  /** Returns the reason for rejecting a request, or null if the request is valid. */
  @Nullable String refusal(ScriptedRequest request) {
    for (JsonNode message : request.body().path("messages")) {
      String signature = "";
      for (JsonNode part : message.path("content")) {
        String expected = signatures.get(part.path("id").asString(""));
        if (part.path("type").asString("").equals("thinking")) {
          signature =
              part.path("thinking").asString("") + "/" + part.path("signature").asString("");
        } else if (expected != null && !expected.equals(signature)) {
          return "the call of tool "
              + part.path("name").asString("")
              + " lacks the thinking block that came before it, or has another one";
        }
      }
    }
    return null;
  }

  ObjectNode answer(ScriptedRequest request, ScriptedReply reply) {
    ObjectNode answer =
        JSON.createObjectNode()
            .put("id", "scripted-" + request.turn())
            .put("type", "message")
            .put("role", "assistant")
            .put("model", request.body().path("model").asString("scripted"))
            .put("stop_reason", reply.tools().isEmpty() ? "end_turn" : "tool_use")
            .putNull("stop_sequence");
    ArrayNode content = answer.putArray("content");
    String signature = "signed-" + Integer.toHexString(reply.thinking().hashCode());
    if (!reply.thinking().isEmpty()) {
      content
          .addObject()
          .put("type", "thinking")
          .put("thinking", reply.thinking())
          .put("signature", signature);
    }
    if (!reply.text().isEmpty()) {
      content.addObject().put("type", "text").put("text", reply.text());
    }
    for (ScriptedReply.Tool each : reply.tools()) {
      String id =
          "call-"
              + Integer.toHexString(request.body().path("messages").hashCode())
              + "-"
              + content.size();
      ObjectNode call =
          content.addObject().put("type", "tool_use").put("id", id).put("name", each.name());
      call.set("input", JSON.readTree(each.arguments()));
      if (!reply.thinking().isEmpty()) {
        signatures.put(id, reply.thinking() + "/" + signature);
      }
    }
    answer
        .putObject("usage")
        .put("input_tokens", request.tokens())
        .put("output_tokens", reply.tokens());
    return answer;
  }

  /** Formats a response word by word, as server-sent events. */
  List<String> streamed(ScriptedRequest request, ScriptedReply reply) {
    ObjectNode whole = answer(request, reply);
    List<String> events = new ArrayList<>();
    ObjectNode start = JSON.createObjectNode().put("type", "message_start");
    ObjectNode message = whole.deepCopy().putNull("stop_reason");
    message.putArray("content");
    start.set("message", message);
    events.add(event(start));
    for (int i = 0; i < whole.get("content").size(); i++) {
      JsonNode part = whole.get("content").get(i);
      ObjectNode begin = JSON.createObjectNode().put("type", "content_block_start").put("index", i);
      ObjectNode empty = begin.putObject("content_block").put("type", part.get("type").asString());
      switch (part.get("type").asString()) {
        case "thinking" -> {
          empty.put("thinking", "").put("signature", "");
          events.add(event(begin));
          events.add(delta(i, "thinking_delta", "thinking", part.get("thinking").asString()));
          events.add(delta(i, "signature_delta", "signature", part.get("signature").asString()));
        }
        case "text" -> {
          empty.put("text", "");
          events.add(event(begin));
          for (String word : part.get("text").asString().split("(?<= )", -1)) {
            events.add(delta(i, "text_delta", "text", word));
          }
        }
        default -> {
          empty
              .put("id", part.get("id").asString())
              .put("name", part.get("name").asString())
              .putObject("input");
          events.add(event(begin));
          events.add(delta(i, "input_json_delta", "partial_json", part.get("input").toString()));
        }
      }
      events.add(event(JSON.createObjectNode().put("type", "content_block_stop").put("index", i)));
    }
    ObjectNode end = JSON.createObjectNode().put("type", "message_delta");
    end.putObject("delta")
        .put("stop_reason", whole.get("stop_reason").asString())
        .putNull("stop_sequence");
    end.set("usage", whole.get("usage"));
    events.add(event(end));
    events.add(event(JSON.createObjectNode().put("type", "message_stop")));
    return events;
  }

  private static String delta(int index, String type, String field, String value) {
    ObjectNode event =
        JSON.createObjectNode().put("type", "content_block_delta").put("index", index);
    event.putObject("delta").put("type", type).put(field, value);
    return event(event);
  }

  private static String event(ObjectNode data) {
    return "event: " + data.get("type").asString() + "\ndata: " + data;
  }
}
