package io.raftoral.agents.scripted;

import tools.jackson.databind.JsonNode;

/**
 * A request that a {@link ScriptedProvider} received.
 *
 * @param turn the number of earlier model responses in the conversation
 * @param lastMessage the text of the newest message
 * @param body the complete JSON body of the request
 */
public record ScriptedRequest(int turn, String lastMessage, JsonNode body) {
  static ScriptedRequest of(JsonNode body) {
    int turn = 0;
    String last = "";
    for (JsonNode message : body.path("messages")) {
      turn += message.path("role").asString("").equals("assistant") ? 1 : 0;
      last = text(message.path("content"));
    }
    return new ScriptedRequest(turn, last, body);
  }

  int tokens() {
    return body.path("messages").toString().length() / ScriptedReply.TOKEN_CHARS;
  }

  /** Extracts the text from a string, or from a list of text parts and tool results. */
  private static String text(JsonNode content) {
    if (!content.isArray()) {
      return content.asString("");
    }
    StringBuilder all = new StringBuilder();
    content.forEach(part ->
        all.append(part.has("text") ? part.path("text").asString("") : text(part.path("content"))));
    return all.toString();
  }
}
