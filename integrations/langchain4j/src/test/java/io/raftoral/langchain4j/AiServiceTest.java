package io.raftoral.langchain4j;

import static io.raftoral.agents.scripted.ScriptedReply.error;
import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.data.message.AiMessage;
import dev.langchain4j.data.message.ChatMessageDeserializer;
import dev.langchain4j.data.message.ChatMessageSerializer;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.chat.StreamingChatModel;
import dev.langchain4j.model.chat.listener.ChatModelListener;
import dev.langchain4j.model.chat.listener.ChatModelResponseContext;
import dev.langchain4j.model.chat.response.ChatResponse;
import dev.langchain4j.model.openai.OpenAiChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import dev.langchain4j.model.openai.OpenAiTokenUsage;
import dev.langchain4j.model.output.TokenUsage;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.agents.scripted.ScriptedRequest;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.ReplicatedList;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowInterceptor;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.annotation.Signal;
import io.raftoral.workflow.lint.LintPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests LangChain4j AI services that run in a workflow through {@link DurableServices}. */
class AiServiceTest {
  /** The interface that LangChain4j implements. */
  interface Assistant {
    String answer(String question);
  }

  /** Answers customers, and pays refunds after human approval. */
  @DistributedWorkflow
  public static class SupportAgent {
    private final Assistant assistant;
    private final Shop shop;
    private final ReplicatedList<String> approved = new ReplicatedList<>("approved");

    @SuppressWarnings("this-escape") // its methods are called when a run asks the assistant
    public SupportAgent(ChatModel model, Shop shop) {
      this.shop = shop;
      assistant =
          new DurableServices(ModelCalls.DEFAULT, new ToolCalls(Set.of("orders")))
              .builder(Assistant.class, model, this, shop)
              .chatMemory(MessageWindowChatMemory.withMaxMessages(20))
              .build();
    }

    public String run(String question) {
      return assistant.answer(question);
    }

    @Signal
    public void approve(String order) {
      approved.add(order);
    }

    @Tool("Pays money back")
    String refund(String order, int cents) {
      return Workflow.await(() -> approved.contains(order), Duration.ofDays(3))
          ? pay(order, cents)
          : "refused";
    }

    @Tool("Begins anew")
    String again(String question) {
      return Workflow.continueAsNew(question);
    }

    @SideEffect(timeout = "1m")
    String pay(String order, int cents) {
      return shop.refund(order, cents);
    }
  }

  /** A tool class that does not depend on Raftoral. */
  static class Shop {
    final Map<String, Integer> refunds = new ConcurrentHashMap<>();

    String refund(String order, int cents) {
      refunds.putIfAbsent(order, cents);
      return "refunded";
    }

    @Tool("Writes to somebody")
    String write(String to) {
      return "wrote to " + to;
    }

    @Tool("The customer's orders")
    List<String> orders(String customer) {
      return List.of(customer + "-1", customer + "-2");
    }
  }

  /** Lets the library call tools on threads of its own. */
  @DistributedWorkflow
  public static class Hasty {
    private final Assistant assistant;

    public Hasty(ChatModel model, Shop shop) {
      assistant =
          DurableServices.DEFAULT
              .builder(Assistant.class, model, shop)
              .executeToolsConcurrently()
              .build();
    }

    public String run(String question) {
      return assistant.answer(question);
    }
  }

  private final ScriptedReply orders = tool("orders", "{\"customer\": \"ada\"}");
  private final ScriptedReply refund = tool("refund", "{\"order\": \"ada-1\", \"cents\": 1999}");
  private volatile ScriptedReply[] script = {orders, refund, text("You have your money back.")};
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0,
          request ->
              request.lastMessage().equals("next")
                  ? text("begun anew")
                  : script[Math.min(request.turn(), script.length - 1)]);
  private final Shop shop = new Shop();
  private final AtomicInteger listenerResponses = new AtomicInteger();
  private final ChatModelListener listener =
      new ChatModelListener() {
        @Override
        public void onResponse(ChatModelResponseContext answered) {
          listenerResponses.incrementAndGet();
        }
      };

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              SupportAgent.class,
              OpenAiChatModel.builder()
                  .baseUrl(provider.baseUrl())
                  .apiKey("none")
                  .modelName("scripted")
                  .maxRetries(0)
                  .listeners(listener)
                  .build(),
              shop)
          .reset(provider::reset)
          .effectsMayBlock()
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  @Test
  @Tag("long")
  void onlyTheInFlightModelCallIsRepeatedAfterACrash() {
    cluster
        .everyStepOf(SupportAgent::run, "s", "my money, please")
        .withRequests(client -> client.handle("s", String.class).signal("approve", "yes", "ada-1"))
        .withCheck(run ->
            assertThat(provider.requests())
                .extracting(ScriptedRequest::turn)
                .contains(0, 1, 2)
                .hasSizeBetween(3, 4))
        .survives(Disaster.COLD_RESTART);
    assertThat(shop.refunds).isEqualTo(Map.of("ada-1", 1_999));
  }

  @Test
  void cancellationPropagatesThroughATool() {
    cluster.start(SupportAgent::run, "s", "my money, please");
    cluster.advance(Duration.ofDays(1));
    cluster.client().handle("s", String.class).cancel("no more");
    cluster.advance(Duration.ofDays(1));
    assertThat(cluster.describe("s").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(provider.requests()).hasSize(2);
  }

  @Test
  void toolsOnOtherThreadsAreRefused() {
    script =
        new ScriptedReply[] {
          tool("write", "{\"to\": \"ada\"}").andTool("orders", "{\"customer\": \"ada\"}"),
          text("done")
        };
    ChatModel model =
        OpenAiChatModel.builder()
            .baseUrl(provider.baseUrl())
            .apiKey("none")
            .modelName("scripted")
            .maxRetries(0)
            .build();
    try (VirtualCluster hasty =
        SimulatedCluster.of(3).register(Hasty.class, model, shop).effectsMayBlock().open()) {
      SimulatedRun<String> run = hasty.start(Hasty::run, "h", "write to me");
      assertThatThrownBy(run::result).hasStackTraceContaining("which is not a workflow thread");
    }
    assertThat(provider.requests()).hasSize(1);
  }

  @Test
  void theManualsAgentPassesTheStrictestLint() {
    ChatModel model =
        OpenAiChatModel.builder()
            .baseUrl(provider.baseUrl())
            .apiKey("none")
            .modelName("scripted")
            .build();
    assertThatCode(() ->
            Raftoral.node("n1")
                .lint(LintPolicy.parse("error"))
                .register(SupportAgent.class, model, shop))
        .doesNotThrowAnyException();
  }

  @Test
  void aToolCanCallContinueAsNew() {
    script = new ScriptedReply[] {tool("again", "{\"question\": \"next\"}"), text("never")};
    assertThat(cluster.start(SupportAgent::run, "s", "first").result()).isEqualTo("begun anew");
    assertThat(provider.requests())
        .extracting(ScriptedRequest::lastMessage)
        .containsExactly("first", "next");
  }

  @Test
  void anUnknownToolOutcomeIsNotPassedToTheModel() {
    script = new ScriptedReply[] {tool("write", "{\"to\": \"ada\"}"), text("done")};
    cluster.killLeader(EffectMoment.DURING, "tool write");
    SimulatedRun<String> run = cluster.start(SupportAgent::run, "s", "write to me");
    assertThatThrownBy(run::result).hasMessageContaining(OutcomeUnknownException.class.getName());
    assertThat(provider.requests()).hasSize(1);
  }

  @Test
  void theModelIsToldThatItsArgumentsAreWrong() {
    script =
        new ScriptedReply[] {
          tool("refund", "{\"order\": \"ada-1\", \"cents\": \"many\"}"),
          tool("orders", "no JSON"),
          text("sorry")
        };
    assertThat(cluster.start(SupportAgent::run, "s", "my money, please").result())
        .isEqualTo("sorry");
    assertThat(provider.requests().get(1).lastMessage()).contains("cents");
    assertThat(shop.refunds).isEmpty();
  }

  @Test
  void aCallToABusyProviderIsRetried() {
    script = new ScriptedReply[] {text("at last").after(error(429), error(503))};
    assertThat(cluster.start(SupportAgent::run, "s", "hello").result()).isEqualTo("at last");
    assertThat(provider.requests()).hasSize(3);
    assertThat(listenerResponses)
        .as("responses passed to the model's listener, summed over all three nodes")
        .hasValue(1);
  }

  @Test
  void aStreamingModelPublishesChunksAndTheWorkflowGetsTheFullResponse() {
    List<String> chunks = new CopyOnWriteArrayList<>();
    StreamingChatModel plain =
        OpenAiStreamingChatModel.builder()
            .baseUrl(provider.baseUrl())
            .apiKey("none")
            .modelName("scripted")
            .build();
    try (VirtualCluster other =
        SimulatedCluster.of(3)
            .register(SupportAgent.class, DurableServices.DEFAULT.model(plain), shop)
            .effectsMayBlock()
            .interceptor(
                new WorkflowInterceptor() {
                  @Override
                  public <T extends @Nullable Object> T effect(
                      EffectContext effect, Callable<T> attempt) throws Exception {
                    T outcome = attempt.call();
                    effect
                        .progress()
                        .last(Object.class)
                        .ifPresent(aiMessage -> chunks.add(aiMessage.toString()));
                    return outcome;
                  }
                })
            .open()) {
      script = new ScriptedReply[] {orders, text("You have two orders.").after(error(503))};
      assertThat(other.start(SupportAgent::run, "s", "my orders?").result())
          .isEqualTo("You have two orders.");
    }
    assertThat(provider.requests())
        .hasSize(3)
        .allMatch(asked -> asked.body().path("stream").asBoolean(false));
    assertThat(chunks).singleElement().asString().contains("You have two orders.");
  }

  /** Reports cached tokens separately, like the Anthropic and Bedrock modules. */
  public static class UsageWithCacheTokens extends TokenUsage {
    UsageWithCacheTokens() {
      super(10, 5);
    }

    public Integer cacheReadInputTokens() {
      return 100;
    }

    public Integer cacheCreationInputTokens() {
      return 40;
    }
  }

  @Test
  void cachedTokensAreCounted() {
    AiMessage aiMessage = AiMessage.from("two");
    TokenUsage openAiUsage =
        OpenAiTokenUsage.builder()
            .inputTokenCount(150)
            .inputTokensDetails(
                OpenAiTokenUsage.InputTokensDetails.builder().cachedTokens(100).build())
            .outputTokenCount(5)
            .totalTokenCount(155)
            .build();
    ModelAnswer openAi =
        RecordedModel.write(
            ChatResponse.builder().aiMessage(aiMessage).tokenUsage(openAiUsage).build(), null);
    assertThat(openAi.tokens()).isEqualTo(new ModelAnswer.Tokens(150, 5, 155, 100, 0));
    assertThat(RecordedModel.read(openAi).tokenUsage()).isEqualTo(new TokenUsage(150, 5, 155));
    ModelAnswer anthropic =
        RecordedModel.write(
            ChatResponse.builder()
                .aiMessage(aiMessage)
                .tokenUsage(new UsageWithCacheTokens())
                .build(),
            null);
    assertThat(anthropic.tokens()).isEqualTo(new ModelAnswer.Tokens(150, 5, 15, 100, 40));
    assertThat(RecordedModel.read(anthropic).tokenUsage()).isEqualTo(new TokenUsage(10, 5, 15));
  }

  @Test
  void reasoningAndSignaturesArePreserved() {
    AiMessage aiMessage =
        AiMessage.builder()
            .text("two")
            .thinking("she has two")
            .attributes(Map.of("thinking_signature", "c2ln", "n", 5L))
            .build();
    ChatResponse response =
        ChatResponse.builder().aiMessage(aiMessage).modelName("m").id("a").build();
    assertThat(RecordedModel.read(RecordedModel.write(response, null)).aiMessage())
        .isEqualTo(aiMessage);
    // Messages are also serialized as the input of a run that continues the conversation.
    AiMessage signed =
        aiMessage.toBuilder().attributes(Map.of("thinking_signature", "c2ln")).build();
    assertThat(
            ChatMessageDeserializer.messagesFromJson(
                ChatMessageSerializer.messagesToJson(List.of(signed))))
        .containsExactly(signed);
  }
}
