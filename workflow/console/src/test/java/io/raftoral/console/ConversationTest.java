package io.raftoral.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import tools.jackson.databind.JsonNode;

/** Tests that an agent's journal is presented as a conversation. */
@Timeout(60)
@AllowNondeterminism(reason = "the recorded inputs are only displayed", rules = "unordered")
class ConversationTest {
  private static final CountDownLatch MODEL_MAY_RESPOND = new CountDownLatch(1);

  /** Looks up orders, and then waits for a model that is slow. */
  private static final WorkflowType<String, String> AGENT =
      WorkflowType.of(
          "agent",
          1,
          String.class,
          String.class,
          (context, question) -> {
            Object prompt =
                List.of(
                    Map.of("role", "system", "text", "be kind"),
                    Map.of("role", "user", "text", question));
            callModel(context, prompt, 1, modelResponse("", "orders", "{\"customer\": \"ada\"}"));
            var _ =
                context
                    .sideEffect("tool orders", String.class, effect -> "[\"o-1\"]")
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
            callModel(
                context,
                List.of(Map.of("role", "tool", "tool", "orders", "id", "c1", "text", "[\"o-1\"]")),
                0,
                modelResponse("one order", "", ""));
            context.sleep(Duration.ofMillis(1));
            callModel(context, List.of(Map.of("role", "user", "text", "sure?")), 0, Map.of());
            return "done";
          });

  private static Map<String, Object> modelResponse(String text, String tool, String arguments) {
    return Map.of(
        "model",
        "m-1",
        "id",
        "a",
        "metadata",
        Map.of(),
        "tokens",
        Map.of("input", 10, "output", 5, "total", 15, "cacheRead", 4, "cacheWritten", 0),
        "cost",
        Map.of("amount", 0.0025, "currency", "USD"),
        "messages",
        List.of(
            Map.of(
                "text",
                text,
                "tools",
                tool.isEmpty()
                    ? List.of()
                    : List.of(
                        Map.of(
                            "id",
                            "c1",
                            "type",
                            "function",
                            "name",
                            tool,
                            "arguments",
                            arguments)))));
  }

  private static void callModel(
      WorkflowContext context,
      Object newMessages,
      int failingAttempts,
      Map<String, Object> answer) {
    var _ =
        context
            .sideEffect(
                "model",
                Object.class,
                effect -> {
                  if (effect.attempt() <= failingAttempts) {
                    throw new IllegalStateException("busy");
                  }
                  if (answer.isEmpty()) {
                    effect.progress().report(Map.of("call", "c", "from", 7, "text", "I am"));
                    MODEL_MAY_RESPOND.await();
                  }
                  return answer;
                })
            .withTimeout(Duration.ofMinutes(1))
            .withRecordedInput(newMessages)
            .withRetry(RetryPolicy.exponential(3, Duration.ofMillis(1)))
            .call();
  }

  @Test
  void callsAreShownWithTheirToolsTokensAndCost(@TempDir Path directory) {
    try (TestConsole console = TestConsole.open(directory, List.of(AGENT))) {
      console.client().start(AGENT, "a/1", "my orders?");
      String path = "/runs/a%2F1/conversation";
      await()
          .until(() -> console.get(path).json().at("/turns/2/state").asString("").equals("open"));
      await()
          .until(() -> console.get(path).json().at("/turns/2/said").asString("").equals("…I am"));
      JsonNode conversation = console.get(path).json();
      JsonNode first = conversation.at("/turns/0");
      assertThat(first.get("attempts").asInt()).isEqualTo(2);
      assertThat(first.get("error").isNull()).isTrue();
      assertThat(
              first
                  .get("told")
                  .valueStream()
                  .map(each -> each.get("role").asString() + ": " + each.get("text").asString()))
          .containsExactly("system: be kind", "user: my orders?");
      assertThat(first.at("/tools/0/result").asString()).isEqualTo("[\"o-1\"]");
      assertThat(conversation.at("/turns/1/said").asString()).isEqualTo("one order");
      assertThat(conversation.at("/turns/1/told")).isEmpty();
      assertThat(conversation.get("total").asInt()).isEqualTo(3);
      assertThat(conversation.at("/tokens/input").asInt()).isEqualTo(20);
      assertThat(conversation.at("/cost/amount").asDouble()).isEqualTo(0.005);

      JsonNode older = console.get(path + "?limit=1&before=2&textChars=3").json();
      assertThat(older.get("turns")).hasSize(1);
      assertThat(older.at("/turns/0/tools/0/arguments").asString()).isEqualTo("{\"c");
      assertThat(older.get("total").asInt()).isEqualTo(3);
      assertThat(console.get(path + "?before=0").status()).isEqualTo(400);
      assertThat(console.get("/runs/nobody/conversation").status()).isEqualTo(404);

      MODEL_MAY_RESPOND.countDown();
      assertThat(console.client().handle("a/1", String.class).result()).isEqualTo("done");
      assertThat(console.get(path).json().at("/turns/2/state").asString()).isEqualTo("done");
    }
  }

  @Test
  void costsInDifferentCurrenciesHaveNoTotal(@TempDir Path directory) {
    WorkflowType<String, String> agent =
        WorkflowType.of(
            "agent",
            1,
            String.class,
            String.class,
            (context, question) -> {
              for (String currency : List.of("USD", "EUR", "USD", "USD")) {
                Map<String, Object> response = new HashMap<>(modelResponse("yes", "", ""));
                response.put("cost", Map.of("amount", 1, "currency", currency));
                callModel(context, List.of(Map.of("role", "user", "text", question)), 0, response);
              }
              return "done";
            });
    try (TestConsole console = TestConsole.open(directory, List.of(agent))) {
      assertThat(console.client().start(agent, "a", "sure?").result()).isEqualTo("done");
      JsonNode conversation = console.get("/runs/a/conversation").json();
      assertThat(conversation.at("/turns/1/cost/currency").asString()).isEqualTo("EUR");
      assertThat(conversation.get("cost").isNull()).isTrue();
    }
  }
}
