package io.raftoral.agents;

import static io.raftoral.agents.scripted.ScriptedReply.error;
import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedRequest;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import tools.jackson.databind.JsonNode;
import tools.jackson.databind.json.JsonMapper;

class ScriptedProviderTest {
  private static final String FIRST =
      "{\"model\": \"m\", \"messages\": [{\"role\": \"user\", \"content\": [{\"type\": \"text\", \"text\": \"hi\"}]}]}";
  private static final String SECOND =
      "{\"model\": \"m\", \"messages\": [{\"role\": \"user\", \"content\": \"hi\"}, {\"role\": \"assistant\"}, {\"role\": \"tool\", \"content\": \"2\"}]}";

  @Test
  void followsTheScriptAndInjectsEachFaultOnce() throws Exception {
    try (ScriptedProvider provider =
            ScriptedProvider.start(
                tool("orders", "{}"),
                text("two").after(error(429).withRetryAfter(Duration.ofSeconds(7))));
        HttpClient client = HttpClient.newHttpClient()) {
      assertThat(ask(client, provider, FIRST).body()).contains("\"name\":\"orders\"", "tool_calls");
      HttpResponse<String> busy = ask(client, provider, SECOND);
      assertThat(busy.statusCode()).isEqualTo(429);
      assertThat(busy.headers().firstValue("Retry-After")).contains("7");
      assertThat(ask(client, provider, SECOND).body()).contains("two");
      assertThat(ask(client, provider, "no JSON").statusCode()).isEqualTo(400);
      assertThat(provider.requests())
          .extracting(ScriptedRequest::lastMessage)
          .containsExactly("hi", "2", "2");
      assertThat(ask(client, provider, SECOND.replaceFirst("\\{", "{\"stream\": true, ")).body())
          .contains("data: {")
          .endsWith("[DONE]\n\n");
    }
  }

  /**
   * The real Anthropic API has the same requirement, so that the model can resume its reasoning.
   */
  @Test
  void aToolResultMustIncludeTheReasoningThatPrecededItsCall() throws Exception {
    try (ScriptedProvider provider =
            ScriptedProvider.start(
                tool("orders", "{}").withThinking("she has orders"), text("two"));
        HttpClient client = HttpClient.newHttpClient()) {
      HttpResponse<String> first = ask(client, provider, "/messages", FIRST);
      JsonNode responseContent = JsonMapper.shared().readTree(first.body()).get("content");
      assertThat(responseContent.valueStream().map(part -> part.get("type").asString()))
          .containsExactly("thinking", "tool_use");
      String next =
          "{\"messages\": [{\"role\": \"user\", \"content\": \"hi\"}, {\"role\": \"assistant\", \"content\": %s},"
              + " {\"role\": \"user\", \"content\": [{\"type\": \"tool_result\", \"content\": \"2\"}]}]}";
      assertThat(ask(client, provider, "/messages", next.formatted(responseContent)).body())
          .contains("end_turn", "two");
      assertThat(
              ask(client, provider, "/messages", next.formatted("[" + responseContent.get(1) + "]"))
                  .body())
          .contains("tool orders lacks the thinking");
      assertThat(
              ask(
                      client,
                      provider,
                      "/messages",
                      next.formatted(responseContent).replace("she", "he"))
                  .statusCode())
          .isEqualTo(400);
      assertThat(provider.requests())
          .extracting(ScriptedRequest::lastMessage)
          .containsExactly("hi", "2");
    }
  }

  private static HttpResponse<String> ask(HttpClient client, ScriptedProvider provider, String body)
      throws Exception {
    return ask(client, provider, "/chat/completions", body);
  }

  private static HttpResponse<String> ask(
      HttpClient client, ScriptedProvider provider, String path, String body) throws Exception {
    URI uri = URI.create(provider.baseUrl() + path);
    return client.send(
        HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.ofString(body)).build(),
        HttpResponse.BodyHandlers.ofString());
  }
}
