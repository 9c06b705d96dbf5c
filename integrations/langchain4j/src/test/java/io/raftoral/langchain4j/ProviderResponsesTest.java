package io.raftoral.langchain4j;

import static io.raftoral.langchain4j.MockProvider.bedrock;
import static io.raftoral.langchain4j.MockProvider.events;
import static io.raftoral.langchain4j.MockProvider.gemini;
import static io.raftoral.langchain4j.MockProvider.openAi;
import static io.raftoral.langchain4j.MockProvider.openAiChunk;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessage;
import dev.langchain4j.data.message.UserMessage;
import dev.langchain4j.http.client.HttpClientBuilder;
import dev.langchain4j.http.client.jdk.JdkHttpClient;
import dev.langchain4j.model.anthropic.AnthropicChatModel;
import dev.langchain4j.model.bedrock.BedrockChatModel;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.googleai.GoogleAiGeminiChatModel;
import dev.langchain4j.model.googleai.GoogleAiGeminiStreamingChatModel;
import dev.langchain4j.model.ollama.OllamaChatModel;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import io.raftoral.agents.Budget;
import io.raftoral.agents.Budgets;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.Prices;
import io.raftoral.agents.ToolCalls;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.math.BigDecimal;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.awscore.defaultsmode.DefaultsMode;
import software.amazon.awssdk.http.apache5.Apache5HttpClient;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.services.bedrockruntime.BedrockRuntimeClient;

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
  private static final String IN_EFFECT = "in a side effect";

  /** 1,000 input and 8,000 output tokens cost 0.081. */
  private static final Prices PRICES =
      new Prices(
          "USD",
          Map.of(
              "m", new Prices.Price(BigDecimal.ONE, BigDecimal.TEN, new BigDecimal("0.1"), null)));

  /** Holds a conversation of several turns, and returns the last answer. */
  @DistributedWorkflow
  public static class Conversation {
    private final ChatModel model;

    public Conversation(ChatModel model) {
      this.model = model;
    }

    @AllowNondeterminism(reason = "the model is recorded")
    public String run(String question, int turns) {
      List<ChatMessage> messages = new ArrayList<>();
      for (int i = 0; i < turns; i++) {
        messages.add(UserMessage.from(question));
        messages.add(
            question.equals(IN_EFFECT)
                ? AiMessage.from(ask(question))
                : model.chat(messages).aiMessage());
        messages = new ArrayList<>(DurableServices.DEFAULT.log(messages).messages());
      }
      return ((AiMessage) messages.getLast()).text();
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    String ask(String question) {
      return model.chat(question);
    }
  }

  private final MockProvider provider = new MockProvider();
  private final List<ModelAnswer> charged = new CopyOnWriteArrayList<>();
  private Budget budget = Budget.UNLIMITED;
  private Duration clientTimeout = Duration.ofMinutes(1);
  private String question = "question";
  private @Nullable Integer tokenLimit;

  @AfterEach
  void close() {
    provider.close();
  }

  private ChatModel bedrockModel() {
    BedrockRuntimeClient client =
        BedrockRuntimeClient.builder()
            .endpointOverride(URI.create(provider.url()))
            .region(Region.US_EAST_1)
            .defaultsMode(DefaultsMode.LEGACY)
            .credentialsProvider(
                StaticCredentialsProvider.create(AwsBasicCredentials.create("dummy", "dummy")))
            .httpClientBuilder(Apache5HttpClient.builder().socketTimeout(clientTimeout))
            .overrideConfiguration(config -> config.apiCallTimeout(clientTimeout))
            .build();
    return BedrockChatModel.builder()
        .client(client)
        .region(Region.US_EAST_1)
        .modelId("m")
        .returnThinking(true)
        .sendThinking(true)
        .build();
  }

  private ChatModel model(DurableServices durable, String kind) {
    String url = provider.url();
    HttpClientBuilder http = JdkHttpClient.builder().readTimeout(clientTimeout);
    return switch (kind) {
      case "OpenAI" ->
          durable.model(
              OpenAiChatModel.builder()
                  .httpClientBuilder(http)
                  .baseUrl(url)
                  .apiKey("dummy")
                  .modelName("m")
                  .returnThinking(true)
                  .sendThinking(true)
                  .logResponses(true)
                  .maxCompletionTokens(tokenLimit)
                  .build());
      case "OpenAI stream" ->
          durable.model(
              OpenAiStreamingChatModel.builder()
                  .httpClientBuilder(http)
                  .baseUrl(url)
                  .apiKey("dummy")
                  .modelName("m")
                  .returnThinking(true)
                  .sendThinking(true)
                  .build());
      case "Gemini" ->
          durable.model(
              GoogleAiGeminiChatModel.builder()
                  .httpClientBuilder(http)
                  .baseUrl(url)
                  .apiKey("dummy")
                  .modelName("m")
                  .build());
      case "Gemini stream" ->
          durable.model(
              GoogleAiGeminiStreamingChatModel.builder()
                  .httpClientBuilder(http)
                  .baseUrl(url)
                  .apiKey("dummy")
                  .modelName("m")
                  .build());
      case "Anthropic" ->
          durable.model(
              AnthropicChatModel.builder()
                  .maxTokens(tokenLimit)
                  .httpClientBuilder(http)
                  .baseUrl(url)
                  .apiKey("dummy")
                  .modelName("m")
                  .build());
      case "Ollama" ->
          durable.model(
              OllamaChatModel.builder()
                  .httpClientBuilder(http)
                  .baseUrl(url)
                  .modelName("m")
                  .build());
      default -> durable.model(bedrockModel());
    };
  }

  /** Returns a complete response that costs 0.081. */
  private static String complete(String kind) {
    return switch (kind) {
      case "OpenAI" -> openAi("'content':'ok'", "stop", USAGE).replace("'model':'m',", "");
      case "OpenAI stream" ->
          events(
              openAiChunk("'content':'ok'", "null"),
              STOP,
              "{'choices':[],'usage':" + USAGE + "}",
              "[DONE]");
      case "Gemini" -> gemini("{'text':'ok'}", "STOP", GEMINI_USAGE);
      case "Gemini stream" -> events(complete("Gemini"));
      case "Anthropic" ->
          "{'id':'a','model':'m','content':[{'type':'text','text':'ok'}],'stop_reason':'end_turn','usage':{'input_tokens':1000,'output_tokens':8000}}";
      case "Ollama" ->
          "{'model':'m','message':{'role':'assistant','content':'ok'},'done':true,'done_reason':'stop','prompt_eval_count':1000,'eval_count':8000}";
      default -> bedrock("{'text':'ok'}", "end_turn", BEDROCK_USAGE);
    };
  }

  private String run(String kind, int turns) {
    RetryPolicy retry =
        new RetryPolicy(
            ATTEMPTS, Duration.ofSeconds(1), Duration.ofSeconds(1), List.of(), List.of(), 0);
    ModelCalls calls =
        new ModelCalls(retry, Duration.ofMinutes(10))
            .withBudgets(new Budgets(PRICES, budget, null))
            .withListener(charged::add);
    ChatModel model = model(new DurableServices(calls, ToolCalls.AT_MOST_ONCE), kind);
    try (VirtualCluster cluster =
        SimulatedCluster.of(3).register(Conversation.class, model).effectsMayBlock().open()) {
      return cluster.start(Conversation::run, "a", question, turns).result();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "OpenAI stream", "Gemini", "Gemini stream", "Bedrock"})
  void aCostBudgetStopsEveryProviderAfterTheSameNumberOfCalls(String kind) {
    provider.respond(complete(kind));
    budget = new Budget(0, 0, new BigDecimal("0.10"));
    assertThatThrownBy(() -> run(kind, 30))
        .hasMessageContaining("2 calls, 18000 tokens and 0.162 USD");
    assertThat(provider.requests).hasSize(2);
  }

  @Test
  void aResponseWithoutAModelNameIsPricedInsideASideEffect() {
    provider.respond(complete("OpenAI"));
    question = IN_EFFECT;
    budget = new Budget(0, 0, new BigDecimal("0.10"));
    assertThatThrownBy(() -> run("OpenAI", 30)).hasMessageContaining("0.162 of 0.10");
  }

  @ParameterizedTest
  @ValueSource(strings = {"Gemini", "Bedrock"})
  void cacheReadsHaveTheirOwnPrice(String kind) {
    provider.respond(
        kind.equals("Gemini")
            ? gemini(
                "{'text':'ok'}",
                "STOP",
                "'promptTokenCount':51000,'cachedContentTokenCount':50000,'candidatesTokenCount':100,'totalTokenCount':51100")
            : bedrock(
                "{'text':'ok'}",
                "end_turn",
                "'inputTokens':1000,'outputTokens':100,'cacheReadInputTokens':50000,'totalTokens':51100"));
    run(kind, 1);
    assertThat(charged)
        .extracting(ModelAnswer::cost)
        .containsExactly(new ModelAnswer.Cost(new BigDecimal("0.007"), "USD"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "OpenAI stream"})
  void aResponseWithoutUsageIsNotFree(String kind) {
    provider.respond(
        kind.equals("OpenAI")
            ? openAi("'content':'ok'", "stop", "")
            : events(PARTIAL, STOP, "[DONE]"));
    budget = new Budget(0, 1_000_000, null);
    assertThatThrownBy(() -> run(kind, 30)).hasMessageContaining("without token usage");
    assertThat(provider.requests).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI stream", "Gemini stream"})
  void aStreamWithoutAFinishReasonIsAFailedAttempt(String kind) {
    provider.respond(
        events(
            kind.equals("OpenAI stream")
                ? PARTIAL
                : gemini("{'text':'We will refund 1'}", "", GEMINI_USAGE)),
        complete(kind));
    assertThat(run(kind, 1)).isEqualTo("ok");
    assertThat(provider.requests).hasSize(2);
  }

  @Test
  void aTruncatedStreamFailsInsideASideEffect() {
    provider.respond(events(PARTIAL));
    question = IN_EFFECT;
    assertThatThrownBy(() -> run("OpenAI stream", 1))
        .hasMessageContaining("without a finish reason");
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "OpenAI stream"})
  void aResponseWithoutChoicesIsAFailedAttempt(String kind) {
    String empty = "{'id':'a','model':'m','choices':[]}";
    provider.respond(kind.equals("OpenAI") ? empty : events(empty, "[DONE]"), complete(kind));
    assertThat(run(kind, 1)).isEqualTo("ok");
  }

  @Test
  void aMalformedFunctionCallIsAFailedAttemptThatIsCharged() {
    provider.respond(gemini("", "MALFORMED_FUNCTION_CALL", GEMINI_USAGE), complete("Gemini"));
    assertThat(run("Gemini", 1)).isEqualTo("ok");
    assertThat(charged).hasSize(2);
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "OpenAI stream", "Bedrock"})
  void aToolCallThatWasCutOffFailsWithoutARetry(String kind) {
    String call =
        "'tool_calls':[{'index':0,'id':'t','type':'function','function':{'name':'refund','arguments':'{'}}]";
    provider.respond(
        switch (kind) {
          case "OpenAI" -> openAi(call, "length", USAGE);
          case "OpenAI stream" ->
              events(openAiChunk(call, "null"), openAiChunk("", "'length'"), "[DONE]");
          default ->
              bedrock(
                  "{'toolUse':{'toolUseId':'t','name':'refund','input':{}}}",
                  "max_tokens",
                  BEDROCK_USAGE);
        });
    assertThatThrownBy(() -> run(kind, 1)).hasMessageContaining("while it requested tool refund");
    assertThat(provider.requests).hasSize(1);
  }

  @ParameterizedTest
  @CsvSource({"OpenAI,question", "Anthropic,question", "OpenAI," + IN_EFFECT})
  void textThatWasCutOffIsAcceptedOnlyAtTheCallersTokenLimit(String kind, String asked) {
    question = asked;
    provider.respond(
        complete(kind).replace("end_turn", "max_tokens").replace("'stop'", "'length'"));
    assertThatThrownBy(() -> run(kind, 1)).hasMessageContaining("was cut off");
    assertThat(provider.requests).hasSize(1);

    tokenLimit = 1;
    assertThat(run(kind, 1)).isEqualTo("ok");
  }

  /** LangChain4j calls DeepSeek through its OpenAI models. */
  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "OpenAI stream"})
  void deepSeekReasoningIsSentBack(String kind) {
    String message = "'content':'ok','reasoning_content':'two orders'";
    provider.respond(
        kind.equals("OpenAI")
            ? openAi(message, "stop", USAGE)
            : events(openAiChunk(message, "null"), STOP, "[DONE]"));
    run(kind, 2);
    assertThat(provider.requests.getLast()).contains("reasoning_content", "two orders");
  }

  @Test
  void bedrockReasoningIsSentBack() {
    provider.respond(
        bedrock(
            "{'reasoningContent':{'reasoningText':{'text':'two orders','signature':'signed'}}},{'text':'ok'}",
            "end_turn",
            BEDROCK_USAGE));
    run("Bedrock", 2);
    assertThat(provider.requests.getLast()).contains("two orders", "signed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"OpenAI", "OpenAI stream", "Gemini", "Anthropic", "Ollama", "Bedrock"})
  @Tag("long")
  void theAttemptTimeoutReplacesAShorterClientTimeout(String kind) {
    clientTimeout = Duration.ofMillis(200);
    provider.latency = clientTimeout.multipliedBy(3);
    provider.respond(complete(kind));
    assertThat(run(kind, 1)).isEqualTo("ok");
    assertThat(provider.requests).hasSize(1);
  }

  @Test
  void theAwsClientSendsOneRequestPerAttempt() {
    provider.status = 503;
    assertThatThrownBy(() -> run("Bedrock", 1)).hasMessageContaining("503");
    assertThat(provider.requests).hasSize(ATTEMPTS);
  }
}
