package io.raftoral.agents.scripted;

import java.util.ArrayList;
import java.util.List;
import tools.jackson.databind.json.JsonMapper;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** Formats responses for OpenAI's Chat Completions API. */
final class OpenAiProtocol {
  private static final JsonMapper JSON = JsonMapper.shared();

  private static final String DATA = "data: ";

  private OpenAiProtocol() {}

  static ObjectNode answer(ScriptedRequest request, ScriptedReply reply) {
    ObjectNode answer = frame(request, "chat.completion");
    ObjectNode choice = answer.putArray("choices").addObject().put("index", 0).putNull("logprobs");
    ObjectNode message = choice.putObject("message").put("role", "assistant").putNull("refusal");
    message.put("content", reply.text());
    addTools(message, request, reply);
    choice.put("finish_reason", reply.tools().isEmpty() ? "stop" : "tool_calls");
    addUsage(answer, request, reply);
    return answer;
  }

  private static ObjectNode frame(ScriptedRequest request, String kind) {
    return JSON.createObjectNode()
        .put("id", "scripted-" + request.turn())
        .put("object", kind)
        .put("created", 0)
        .put("model", request.body().path("model").asString("scripted"));
  }

  private static void addTools(ObjectNode message, ScriptedRequest request, ScriptedReply reply) {
    if (reply.tools().isEmpty()) {
      return;
    }
    ArrayNode calls = message.putArray("tool_calls");
    for (ScriptedReply.Tool each : reply.tools()) {
      ObjectNode call = calls.addObject().put("index", calls.size() - 1);
      call.put("id", "call-" + request.turn() + "-" + calls.size()).put("type", "function");
      call.putObject("function").put("name", each.name()).put("arguments", each.arguments());
    }
  }

  private static void addUsage(ObjectNode answer, ScriptedRequest request, ScriptedReply reply) {
    int in = request.tokens();
    int out = reply.tokens();
    answer
        .putObject("usage")
        .put("prompt_tokens", in)
        .put("completion_tokens", out)
        .put("total_tokens", in + out);
  }

  /** Formats a response word by word, as server-sent events. */
  static List<String> streamed(ScriptedRequest request, ScriptedReply reply) {
    List<String> events = new ArrayList<>();
    for (String word : reply.text().split("(?<= )", -1)) {
      ObjectNode chunk = frame(request, "chat.completion.chunk");
      ObjectNode choice =
          chunk.putArray("choices").addObject().put("index", 0).putNull("finish_reason");
      choice.putObject("delta").put("role", "assistant").put("content", word);
      events.add(DATA + chunk);
    }
    ObjectNode last = frame(request, "chat.completion.chunk");
    ObjectNode choice = last.putArray("choices").addObject().put("index", 0);
    addTools(choice.putObject("delta"), request, reply);
    choice.put("finish_reason", reply.tools().isEmpty() ? "stop" : "tool_calls");
    events.add(DATA + last);
    ObjectNode usage = frame(request, "chat.completion.chunk");
    usage.putArray("choices");
    addUsage(usage, request, reply);
    events.add(DATA + usage);
    events.add(DATA + "[DONE]");
    return events;
  }
}
