package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.error;
import static io.raftoral.agents.scripted.ScriptedReply.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ModelRefusedException;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.ai.ollama.OllamaChatModel;
import org.springframework.ai.ollama.api.OllamaApi;
import org.springframework.ai.ollama.api.OllamaChatOptions;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.openai.OpenAiChatOptions;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.core.retry.RetryTemplate;
import org.springframework.http.client.JdkClientHttpRequestFactory;
import org.springframework.web.client.RestClient;

/** Tests that a model's built-in retries are disabled automatically in workflow code. */
class RetriesTest {
  private static final int ATTEMPTS = 2;
  private static final DurableChat DURABLE =
      new DurableChat(
          new ModelCalls(
              new RetryPolicy(
                  ATTEMPTS, Duration.ofSeconds(1), Duration.ofSeconds(1), List.of(), List.of(), 0),
              Duration.ofMinutes(1)),
          ToolCalls.AT_MOST_ONCE);

  /** Calls the model once. The input selects the API. */
  @DistributedWorkflow
  public static class Asker {
    private final ChatClient chat;
    private final ChatModel model;

    public Asker(ChatClient.Builder chat, ChatModel model) {
      this.chat = chat.build();
      this.model = model;
    }

    public String run(String way) {
      return String.valueOf(
          switch (way) {
            case "client" -> chat.prompt(way).call().content();
            case "stream" -> chat.prompt(way).stream().content().blockLast();
            case "model" -> model.call(way);
            default -> ask(way);
          });
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    String ask(String question) {
      return String.valueOf(chat.prompt(question).call().content());
    }
  }

  /** An application's model wrapper, as used for logging or for a fallback provider. */
  record Logged(ChatModel model) implements ChatModel {
    @Override
    public ChatResponse call(Prompt prompt) {
      return model.call(prompt);
    }
  }

  private volatile ScriptedReply reply = error(503);
  private final ScriptedProvider provider = ScriptedProvider.start(0, request -> reply);

  @AfterEach
  void close() {
    provider.close();
  }

  /** Returns a model with one built-in retry. */
  private ChatModel model(String kind) {
    String url = provider.baseUrl();
    return switch (kind) {
      case "OpenAI" ->
          OpenAiChatModel.builder()
              .options(
                  OpenAiChatOptions.builder()
                      .baseUrl(url)
                      .apiKey("none")
                      .model("m")
                      .maxRetries(1)
                      .build())
              .build();
      case "Anthropic" ->
          AnthropicChatModel.builder()
              .options(
                  AnthropicChatOptions.builder()
                      .baseUrl(url)
                      .apiKey("none")
                      .model("m")
                      .maxTokens(100)
                      .maxRetries(1)
                      .build())
              .build();
      default ->
          OllamaChatModel.builder()
              .ollamaApi(OllamaApi.builder().baseUrl(url).restClientBuilder(jdkClient()).build())
              .options(OllamaChatOptions.builder().model("m").build())
              .retryTemplate(
                  new RetryTemplate(
                      org.springframework.core.retry.RetryPolicy.builder()
                          .maxRetries(1)
                          .delay(Duration.ZERO)
                          .build()))
              .build();
    };
  }

  /** The AWS SDK brings Apache's client, which Spring would select and which repeats a 503. */
  private static RestClient.Builder jdkClient() {
    return RestClient.builder().requestFactory(new JdkClientHttpRequestFactory());
  }

  private static String ask(ChatModel model, String way) {
    try (VirtualCluster cluster =
        SimulatedCluster.of(3)
            .register(Asker.class, DURABLE.clients(ChatClient.builder(model)), DURABLE.model(model))
            .effectsMayBlock()
            .open()) {
      return cluster.start(Asker::run, "a", way).result();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "OpenAI,client",
    "OpenAI,stream",
    "OpenAI,model",
    "Anthropic,client",
    "Anthropic,stream",
    "Ollama,client",
    "Ollama,stream"
  })
  void eachAttemptIsOneRequest(String kind, String way) {
    assertThatThrownBy(() -> ask(model(kind), way)).hasMessageContaining("503");
    assertThat(provider.requests()).hasSize(ATTEMPTS);
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "Anthropic", "Ollama"})
  void theModelKeepsItsRetriesForTheRestOfTheApplication(String kind) {
    ChatModel model = model(kind);
    assertThatThrownBy(() -> ask(model, "client")).hasMessageContaining("503");
    provider.reset();
    assertThatThrownBy(() -> model.call("hello")).hasMessageContaining("503");
    assertThat(provider.requests()).hasSize(2);
  }

  @Test
  void theModelKeepsItsRetriesInsideSideEffects() {
    reply = text("at last").after(error(503));
    assertThat(ask(model("OpenAI"), "effect")).isEqualTo("at last");
  }

  @ParameterizedTest
  @CsvSource({"Anthropic,client", "Ollama,client", "Ollama,stream"})
  void aCallToAnUnknownModelIsNotRetried(String kind, String way) {
    reply = error(404);
    assertThatThrownBy(() -> ask(model(kind), way))
        .hasMessageContaining(ModelRefusedException.class.getName());
    assertThat(provider.requests()).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "Ollama"})
  void aWrappedModelWithRetriesIsRejected(String kind) {
    assertThatThrownBy(() -> DURABLE.clients(ChatClient.builder(new Logged(model(kind)))))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll(Logged.class.getName(), "spring.ai.openai.max-retries");
    assertThatThrownBy(() -> DURABLE.model((ChatModel) new ProxyFactory(model(kind)).getProxy()))
        .hasMessageContaining("max-retries");
    assertThat(DURABLE.model(new Logged(SupportAgentTest.model(provider))))
        .as("a wrapped model without retries is accepted")
        .isNotNull();
  }
}
