package io.raftoral.langchain4j;

import static io.raftoral.agents.scripted.ScriptedReply.error;
import static io.raftoral.agents.scripted.ScriptedReply.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.exception.InternalServerException;
import dev.langchain4j.model.anthropic.AnthropicChatModel;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.request.ChatRequest;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.googleai.GoogleAiGeminiChatModel;
import dev.langchain4j.model.ollama.OllamaChatModel;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import io.raftoral.agents.ModelCalls;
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
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that a model's built-in retries are disabled automatically in workflow code. */
class RetriesTest {
  private static final int ATTEMPTS = 2;
  private static final DurableServices DURABLE =
      new DurableServices(
          new ModelCalls(
              new RetryPolicy(
                  ATTEMPTS, Duration.ofSeconds(1), Duration.ofSeconds(1), List.of(), List.of(), 0),
              Duration.ofMinutes(1)),
          ToolCalls.AT_MOST_ONCE);

  /** A workflow that asks the model one question. */
  @DistributedWorkflow
  public static class Asker {
    private final ChatModel model;
    private final AiServiceTest.Assistant assistant;

    public Asker(ChatModel model) {
      this.model = model;
      assistant = DurableServices.DEFAULT.builder(AiServiceTest.Assistant.class, model).build();
    }

    public String run(String question) {
      return question.equals("in an effect") ? ask(question) : assistant.answer(question);
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    String ask(String question) {
      return model.chat(question);
    }
  }

  /** An application's model wrapper, as used for logging or for a fallback provider. */
  record Fallback(List<ChatModel> models) implements ChatModel {
    @Override
    public ChatResponse doChat(ChatRequest request) {
      return models.getFirst().chat(request.messages());
    }
  }

  private volatile ScriptedReply reply = error(503);
  private final ScriptedProvider provider = ScriptedProvider.start(0, request -> reply);

  @AfterEach
  void close() {
    provider.close();
  }

  private OpenAiChatModel.OpenAiChatModelBuilder openAi() {
    return OpenAiChatModel.builder()
        .baseUrl(provider.baseUrl())
        .apiKey("none")
        .modelName("scripted");
  }

  private static String ask(ChatModel durable, String question) {
    try (VirtualCluster cluster =
        SimulatedCluster.of(3).register(Asker.class, durable).effectsMayBlock().open()) {
      return cluster.start(Asker::run, "a", question).result();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "OpenAI, streamed", "Anthropic", "Ollama", "Gemini"})
  void eachAttemptIsOneRequest(String kind) {
    String url = provider.baseUrl();
    ChatModel model =
        switch (kind) {
          case "OpenAI" -> DURABLE.model(openAi().build());
          case "Anthropic" ->
              DURABLE.model(
                  AnthropicChatModel.builder()
                      .baseUrl(url)
                      .apiKey("none")
                      .modelName("claude")
                      .build());
          case "Ollama" ->
              DURABLE.model(OllamaChatModel.builder().baseUrl(url).modelName("qwen3").build());
          case "Gemini" ->
              DURABLE.model(
                  GoogleAiGeminiChatModel.builder()
                      .baseUrl(url)
                      .apiKey("none")
                      .modelName("gemini")
                      .build());
          default ->
              DURABLE.model(
                  OpenAiStreamingChatModel.builder()
                      .baseUrl(url)
                      .apiKey("none")
                      .modelName("scripted")
                      .build());
        };
    assertThatThrownBy(() -> ask(model, "hello")).hasMessageContaining("scripted error 503");
    assertThat(provider.requests()).hasSize(ATTEMPTS);
  }

  @Test
  void theModelKeepsItsRetriesForTheRestOfTheApplication() {
    ChatModel model = openAi().maxRetries(1).build();
    assertThatThrownBy(() -> ask(DURABLE.model(model), "hello"))
        .hasMessageContaining("scripted error 503");
    provider.reset();
    assertThatThrownBy(() -> model.chat("hello")).isInstanceOf(InternalServerException.class);
    assertThat(provider.requests()).hasSize(2);
  }

  @Test
  void theModelKeepsItsRetriesInsideSideEffects() {
    reply = text("at last").after(error(503));
    assertThat(ask(DURABLE.model(openAi().build()), "in an effect")).isEqualTo("at last");
  }

  @Test
  void aWrappedModelIsRejectedUntilItsRetriesAreDisabled() {
    assertThatThrownBy(() ->
            DURABLE.model(new Fallback(List.of(openAi().maxRetries(0).build(), openAi().build()))))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContainingAll(Fallback.class.getName(), "OpenAiChatModel", "maxRetries(0)");
    assertThatThrownBy(() ->
            ask(DURABLE.model(new Fallback(List.of(openAi().maxRetries(0).build()))), "hello"))
        .hasMessageContaining("503");
    assertThat(provider.requests()).hasSize(ATTEMPTS);
  }

  /**
   * Disabling retries copies the model, and a copy would not share the subclass's mutable fields.
   */
  @Test
  void aChatModelSubclassWithBuiltInRetriesIsRejected() {
    assertThatThrownBy(() -> DURABLE.model(new OpenAiChatModel(openAi()) {}))
        .hasMessageContaining("maxRetries(0)");
  }
}
