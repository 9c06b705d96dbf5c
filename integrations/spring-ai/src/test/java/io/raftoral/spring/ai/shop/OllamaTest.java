package io.raftoral.spring.ai.shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.spring.boot.test.AutoConfigureRaftoral;
import io.raftoral.workflow.RaftoralClient;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.test.context.DynamicPropertyRegistry;
import org.springframework.test.context.DynamicPropertySource;

/** Tests an agent that reaches Ollama through the OpenAI client, configured by one property. */
class OllamaTest {
  private static final OllamaServer OLLAMA = start();

  private static OllamaServer start() {
    try {
      return new OllamaServer();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @AfterAll
  static void close() {
    OLLAMA.close();
  }

  static void settings(DynamicPropertyRegistry properties, boolean streams) {
    properties.add("spring.ai.openai.base-url", OLLAMA::baseUrl);
    properties.add("spring.ai.openai.api-key", () -> "none");
    properties.add("spring.ai.openai.chat.model", () -> "qwen3");
    properties.add("raftoral.ai.stream", () -> streams);
    properties.add("raftoral.ai.budget.run.tokens", () -> 200_000);
  }

  private static void assertConversationCompletes(
      RaftoralClient client, Shop shop, boolean streams) {
    var run = client.start(SupportAgent::run, "q-1", "my money, please");
    run.signal(SupportAgent::approve, "ada-1");
    assertThat(run.result()).isEqualTo("You have your money back.");
    assertThat(shop.refunds()).isEqualTo(Map.of("refund-ada-1", 1_999));
    assertThat(OLLAMA.refusals()).isEmpty();
    assertThat(client.history("q-1").filter(each -> each.name().equals("model")))
        .as("tokens, which budgets need")
        .hasSize(3)
        .allMatch(each -> each.value().contains("\"input\":200"));
    assertThat(
            OLLAMA.requests().stream()
                .filter(each -> each.path("stream").asBoolean(false) == streams))
        .hasSize(3);
  }

  @Nested
  @SpringBootTest(classes = SpringServiceTest.Service.class)
  @AutoConfigureRaftoral
  class Streaming {
    @Autowired private RaftoralClient client;
    @Autowired private Shop shop;

    @DynamicPropertySource
    static void provider(DynamicPropertyRegistry properties) {
      settings(properties, true);
    }

    @Test
    void anAgentCompletesAConversationWithOllama() {
      assertConversationCompletes(client, shop, true);
    }
  }

  @Nested
  @SpringBootTest(classes = SpringServiceTest.Service.class)
  @AutoConfigureRaftoral
  class NonStreaming {
    @Autowired private RaftoralClient client;
    @Autowired private Shop shop;

    @DynamicPropertySource
    static void provider(DynamicPropertyRegistry properties) {
      settings(properties, false);
    }

    @Test
    void anAgentCompletesAConversationWithOllama() {
      assertConversationCompletes(client, shop, false);
    }
  }
}
