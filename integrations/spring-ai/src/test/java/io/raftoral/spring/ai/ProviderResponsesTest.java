package io.raftoral.spring.ai;

import static io.raftoral.spring.ai.MockProvider.bedrock;
import static io.raftoral.spring.ai.MockProvider.events;
import static io.raftoral.spring.ai.MockProvider.gemini;
import static io.raftoral.spring.ai.MockProvider.openAi;
import static io.raftoral.spring.ai.MockProvider.openAiChunk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.genai.Client;
import com.google.genai.types.HttpOptions;
import com.google.genai.types.HttpRetryOptions;
import io.raftoral.agents.Budget;
import io.raftoral.agents.Budgets;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.Prices;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.Prompt;
import org.springframework.ai.google.genai.GoogleGenAiChatModel;
import org.springframework.ai.google.genai.GoogleGenAiChatOptions;
import org.springframework.ai.ollama.OllamaChatModel;
import org.springframework.ai.ollama.api.OllamaApi;
import org.springframework.ai.ollama.api.OllamaChatOptions;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.openai.OpenAiChatOptions;

/**
 * Budgets, incomplete responses, reasoning and timeouts, with the providers' own clients against a
 * loopback server.
 */
class ProviderResponsesTest {
  private static final int ATTEMPTS = 2;
  private static final String USAGE =
      "{'prompt_tokens':1000,'completion_tokens':8000,'total_tokens':9000}";
  private static final String GEMINI_USAGE =
      "'promptTokenCount':1000,'candidatesTokenCount':10,'thoughtsTokenCount':7990,'totalTokenCount':9000";
  private static final String BEDROCK_USAGE =
      "'inputTokens':1000,'outputTokens':8000,'totalTokens':9000";
  private static final String PARTIAL = openAiChunk("'content':'We will refund 1'", "null");
  private static final String STOP = openAiChunk("", "'stop'");

  /** 1,000 input and 8,000 output tokens cost 0.081. */
  private static final Prices PRICES =
      new Prices(
          "USD",
          Map.of(
              "m", new Prices.Price(BigDecimal.ONE, BigDecimal.TEN, new BigDecimal("0.1"), null)));

  /** Holds a conversation of several turns, and returns the last answer. */
  @DistributedWorkflow
  public static class Conversation {
    private final ChatClient chat;
    private final ChatModel model;

    public Conversation(ChatClient.Builder chat, ChatModel model) {
      this.chat = chat.build();
      this.model = model;
    }

    public String run(String api, int turns) {
      List<Message> messages = new ArrayList<>();
      for (int i = 0; i < turns; i++) {
        messages.add(new UserMessage("question"));
        Prompt prompt = new Prompt(List.copyOf(messages));
        ChatResponse response =
            switch (api) {
              case "client" -> chat.prompt(prompt).call().chatResponse();
              case "stream" -> chat.prompt(prompt).stream().chatResponse().blockLast();
              case "model" -> model.call(prompt);
              case "model stream" -> model.stream(prompt).blockLast();
              default ->
                  new ChatResponse(List.of(new Generation(new AssistantMessage(streamInEffect()))));
            };
        messages.add(Objects.requireNonNull(response).getResults().getFirst().getOutput());
        messages = new ArrayList<>(Transcript.of(messages).messages());
      }
      return String.valueOf(messages.getLast().getText());
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    String streamInEffect() {
      return String.join(
          "",
          Objects.requireNonNull(chat.prompt("question").stream().content().collectList().block()));
    }
  }

  private final MockProvider provider = new MockProvider();
  private final List<ModelAnswer> charged = new CopyOnWriteArrayList<>();
  private Budget budget = Budget.UNLIMITED;
  private Duration clientTimeout = Duration.ofMinutes(1);

  @AfterEach
  void close() {
    provider.close();
  }

  private ChatModel model(String kind) {
    return model(kind, provider.url());
  }

  private ChatModel model(String kind, String url) {
    return switch (kind) {
      case "OpenAI" ->
          OpenAiChatModel.builder()
              .options(
                  OpenAiChatOptions.builder()
                      .baseUrl(url)
                      .apiKey("dummy")
                      .model("m")
                      .timeout(clientTimeout)
                      .build())
              .build();
      case "Anthropic" ->
          AnthropicChatModel.builder()
              .options(
                  AnthropicChatOptions.builder()
                      .baseUrl(url)
                      .apiKey("dummy")
                      .model("m")
                      .maxTokens(100)
                      .timeout(clientTimeout)
                      .build())
              .build();
      case "Gemini" -> {
        HttpOptions http =
            HttpOptions.builder()
                .baseUrl(url)
                .timeout((int) clientTimeout.toMillis())
                .retryOptions(HttpRetryOptions.builder().initialDelay(0.0))
                .build();
        yield GoogleGenAiChatModel.builder()
            .genAiClient(Client.builder().vertexAI(false).apiKey("dummy").httpOptions(http).build())
            .options(GoogleGenAiChatOptions.builder().model("m").build())
            .build();
      }
      case "Ollama" ->
          OllamaChatModel.builder()
              .ollamaApi(OllamaApi.builder().baseUrl(url).build())
              .options(OllamaChatOptions.builder().model("m").build())
              .build();
      default -> new BedrockModel(url);
    };
  }

  private String run(ChatModel model, String api, int turns) {
    RetryPolicy retry =
        new RetryPolicy(
            ATTEMPTS, Duration.ofSeconds(1), Duration.ofSeconds(1), List.of(), List.of(), 0);
    ModelCalls calls =
        new ModelCalls(retry, Duration.ofMinutes(10))
            .withBudgets(new Budgets(PRICES, budget, null))
            .withListener(charged::add);
    DurableChat durable = new DurableChat(calls, ToolCalls.AT_MOST_ONCE);
    try (VirtualCluster cluster =
        SimulatedCluster.of(3)
            .register(
                Conversation.class,
                durable.clients(ChatClient.builder(model)),
                durable.model(model))
            .effectsMayBlock()
            .open()) {
      return cluster.start(Conversation::run, "a", api, turns).result();
    }
  }

  @ParameterizedTest
  @CsvSource({"OpenAI,client", "Gemini,client", "Gemini,stream", "Bedrock,client", "Bedrock,model"})
  void aCostBudgetStopsEveryProviderAfterTheSameNumberOfCalls(String kind, String api) {
    String gemini = gemini("{'text':'ok'}", "STOP", GEMINI_USAGE);
    provider.respond(
        switch (kind) {
          case "OpenAI" -> openAi("'content':'ok'", "stop", USAGE);
          case "Gemini" -> api.equals("stream") ? events(gemini) : gemini;
          default -> bedrock("{'text':'ok'}", "end_turn", BEDROCK_USAGE);
        });
    budget = new Budget(0, 0, new BigDecimal("0.10"));
    assertThatThrownBy(() -> run(model(kind), api, 30))
        .hasMessageContaining("2 calls, 18000 tokens and 0.162 USD");
    assertThat(provider.requests).hasSize(2);
  }

  @Test
  void bedrockCacheReadsArePricedInAdditionToTheInput() {
    provider.respond(
        bedrock(
            "{'text':'ok'}",
            "end_turn",
            "'inputTokens':1000,'outputTokens':100,'cacheReadInputTokens':50000,'totalTokens':51100"));
    run(model("Bedrock"), "client", 1);
    assertThat(charged)
        .extracting(ModelAnswer::cost)
        .containsExactly(new ModelAnswer.Cost(new BigDecimal("0.007"), "USD"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"client", "stream", "stream in effect"})
  void aResponseWithoutUsageIsNotFree(String api) {
    provider.respond(
        api.equals("client")
            ? openAi("'content':'ok'", "stop", "")
            : events(PARTIAL, STOP, "[DONE]"));
    budget = new Budget(0, 0, BigDecimal.ONE);
    assertThatThrownBy(() -> run(model("OpenAI"), api, 30))
        .hasMessageContaining("without token usage");
    assertThat(provider.requests).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "OpenAI,stream",
    "OpenAI,model stream",
    "Gemini,stream",
    "Anthropic,stream",
    "Ollama,stream"
  })
  void aStreamWithoutAFinishReasonIsAFailedAttempt(String kind, String api) {
    provider.respond(
        switch (kind) {
          case "OpenAI" -> events(PARTIAL);
          case "Gemini" -> events(gemini("{'text':'We will refund 1'}", "", GEMINI_USAGE));
          case "Anthropic" -> MockProvider.truncatedAnthropicStream("We will refund 1");
          default ->
              "{'model':'m','message':{'role':'assistant','content':'We will refund 1'},'done':false}\n";
        });
    assertThatThrownBy(() -> run(model(kind), api, 1))
        .hasMessageContaining("without a finish reason");
    assertThat(provider.requests).hasSize(ATTEMPTS);
  }

  @Test
  void aTruncatedStreamFailsInsideASideEffect() {
    provider.respond(events(PARTIAL));
    assertThatThrownBy(() -> run(model("OpenAI"), "stream in effect", 1))
        .hasStackTraceContaining("without a finish reason");
  }

  @Test
  void theRetryOfATruncatedStreamIsRecordedEvenIfAChunkFollowsTheFinishReason() {
    provider.respond(
        events(PARTIAL),
        events(
            PARTIAL,
            openAiChunk("'content':'9.99'", "null"),
            STOP,
            openAiChunk("", "null"),
            "[DONE]"));
    budget = new Budget(0, 0, BigDecimal.ONE);
    assertThat(run(model("OpenAI"), "stream", 1)).isEqualTo("We will refund 19.99");
  }

  @Test
  void everyPartOfAGeminiChunkIsKept() {
    provider.respond(
        events(
            gemini("{'text':'We will '}", "", GEMINI_USAGE),
            gemini("{'text':'refund 1'},{'text':'9.99'}", "STOP", GEMINI_USAGE)));
    assertThat(run(model("Gemini"), "stream", 1)).isEqualTo("We will refund 19.99");
  }

  @ParameterizedTest
  @CsvSource({"OpenAI,client", "OpenAI,model", "Gemini,client"})
  void aResponseWithoutChoicesIsAFailedAttempt(String kind, String api) {
    provider.respond(
        kind.equals("OpenAI")
            ? "{'id':'a','created':0,'model':'m','choices':[]}"
            : "{'modelVersion':'m','candidates':[]}");
    assertThatThrownBy(() -> run(model(kind), api, 1)).hasMessageContaining("has no choices");
    assertThat(provider.requests).hasSize(ATTEMPTS);
  }

  @Test
  void failedAttemptsThatReportUsageAreCharged() {
    provider.respond(
        gemini("", "MALFORMED_FUNCTION_CALL", GEMINI_USAGE),
        gemini("{'text':'ok'}", "STOP", GEMINI_USAGE));
    budget = new Budget(0, 0, new BigDecimal("0.10"));
    assertThatThrownBy(() -> run(model("Gemini"), "client", 2))
        .hasMessageContaining("0.162 of 0.10");
    assertThat(provider.requests).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"length", "content_filter"})
  void aToolCallThatWasCutOffFailsWithoutARetry(String finish) {
    provider.respond(
        openAi(
            "'tool_calls':[{'id':'t','type':'function','function':{'name':'refund','arguments':'{'}}]",
            finish,
            USAGE));
    assertThatThrownBy(() -> run(model("OpenAI"), "client", 1))
        .hasMessageContaining("while it requested tool refund");
    assertThat(provider.requests).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({
    "length,client",
    "length,model",
    "length,stream",
    "length,side effect",
    "content_filter,client"
  })
  void textThatWasCutOffFailsWithoutARetry(String finish, String api) {
    provider.respond(
        api.equals("client") || api.equals("model")
            ? openAi("'content':'Yes'", finish, USAGE)
            : events(PARTIAL, openAiChunk("", "'" + finish + "'"), "[DONE]"));
    assertThatThrownBy(() -> run(model("OpenAI"), api, 1)).hasMessageContaining("was cut off");
    assertThat(provider.requests).hasSize(1);
  }

  @Test
  void aLibrarysDefaultTokenLimitIsNotTheCallers() {
    provider.respond(
        "{'id':'a','type':'message','role':'assistant','model':'m','content':[{'type':'text','text':'Yes'}],'stop_reason':'max_tokens','usage':{'input_tokens':1,'output_tokens':2}}");
    AnthropicChatOptions options =
        AnthropicChatOptions.builder().baseUrl(provider.url()).apiKey("dummy").model("m").build();
    assertThatThrownBy(
            () -> run(AnthropicChatModel.builder().options(options).build(), "client", 1))
        .hasMessageContaining("was cut off");
    assertThat(run(model("Anthropic"), "model", 1)).isEqualTo("Yes");
  }

  @Test
  void textThatReachedTheCallersTokenLimitIsRecordedWithItsFinishReason() {
    provider.respond(openAi("'content':'Yes'", "length", USAGE));
    OpenAiChatOptions options =
        OpenAiChatOptions.builder()
            .baseUrl(provider.url())
            .apiKey("dummy")
            .model("m")
            .maxCompletionTokens(1)
            .build();
    assertThat(run(OpenAiChatModel.builder().options(options).build(), "client", 1))
        .isEqualTo("Yes");
    assertThat(charged)
        .singleElement()
        .satisfies(answer -> assertThat(answer.messages().getFirst().finish()).isEqualTo("LENGTH"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"client", "model"})
  void reasoningInAMessageSubclassIsSentBack(String api) {
    String reasoning =
        "{'reasoningContent':{'reasoningText':{'text':'two orders','signature':'signed'}}},{'reasoningContent':{'redactedContent':'c2VjcmV0'}}";
    provider.respond(bedrock(reasoning + ",{'text':'ok'}", "end_turn", BEDROCK_USAGE));
    run(model("Bedrock"), api, 2);
    assertThat(provider.requests.getLast()).contains("two orders", "signed", "c2VjcmV0");
  }

  @ParameterizedTest
  @ValueSource(strings = {"client", "stream"})
  void geminiThoughtsAndTextSignaturesAreSentBack(String api) {
    String answer =
        gemini(
            "{'text':'two orders','thought':true},{'text':'ok','thoughtSignature':'c2lnbmVk'}",
            "STOP",
            GEMINI_USAGE);
    provider.respond(api.equals("stream") ? events(answer) : answer);
    assertThat(run(model("Gemini"), api, 2)).isEqualTo("ok");
    assertThat(provider.requests.getLast()).contains("two orders", "c2lnbmVk");
  }

  @Test
  void streamedOllamaReasoningIsJoined() {
    provider.respond(
        """
        {'model':'m','message':{'role':'assistant','content':'','thinking':'two '},'done':false}
        {'model':'m','message':{'role':'assistant','content':'','thinking':'orders'},'done':false}
        {'model':'m','message':{'role':'assistant','content':'ok'},'done':true,'done_reason':'stop','eval_count':3}
        """);
    assertThat(run(model("Ollama"), "stream", 1)).isEqualTo("ok");
    assertThat(charged.getFirst().messages().getFirst().metadata())
        .containsEntry("thinking", "two orders");
  }

  private static final class OpaqueMessage extends AssistantMessage {
    @SuppressWarnings("UnusedVariable") // read by reflection
    final Map<String, Object> state = Map.of("session", new Object());

    OpaqueMessage() {
      super("ok");
    }
  }

  @Test
  void aMessageSubclassThatCannotBeRecordedIsRejected() {
    assertThatThrownBy(() ->
            run(
                prompt -> new ChatResponse(List.of(new Generation(new OpaqueMessage()))),
                "client",
                1))
        .hasMessageContainingAll(
            "ModelRefusedException", OpaqueMessage.class.getName(), "field state");
  }

  @ParameterizedTest
  @CsvSource({
    "OpenAI,client",
    "OpenAI,stream",
    "OpenAI,model",
    "Anthropic,client",
    "Anthropic,stream"
  })
  @Tag("long")
  void theAttemptTimeoutReplacesAShorterRequestTimeout(String kind, String api) {
    clientTimeout = Duration.ofMillis(200);
    try (ScriptedProvider slow =
        ScriptedProvider.start(ScriptedReply.text("ok").withDelay(clientTimeout.multipliedBy(3)))) {
      assertThat(run(model(kind, slow.baseUrl()), api, 1)).isEqualTo("ok");
      assertThat(slow.requests()).hasSize(1);
    }
  }

  @Test
  void theAttemptTimeoutReplacesTheTimeoutOfGooglesClient() {
    clientTimeout = Duration.ofMillis(200);
    provider.latency = clientTimeout.multipliedBy(3);
    provider.respond(gemini("{'text':'ok'}", "STOP", GEMINI_USAGE));
    assertThat(run(model("Gemini"), "client", 1)).isEqualTo("ok");
    assertThat(provider.requests).hasSize(1);
  }

  @Test
  void googlesClientRetriesOnlyOutsideWorkflows() {
    provider.status = 503;
    ChatModel model = model("Gemini");
    assertThatThrownBy(() -> run(model, "client", 1))
        .hasMessageContaining("Failed to generate content");
    assertThat(provider.requests).hasSize(ATTEMPTS);
    provider.requests.clear();
    assertThatThrownBy(() -> model.call("question")).hasStackTraceContaining("503");
    assertThat(provider.requests).hasSize(5);
  }
}
