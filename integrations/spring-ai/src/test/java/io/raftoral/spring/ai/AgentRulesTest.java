package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.error;
import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.agents.scripted.ScriptedRequest;
import io.raftoral.simulation.junit.EffectMoment;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.spring.ai.shop.Shop;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.ChatClientRequest;
import org.springframework.ai.chat.client.ChatClientResponse;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.client.advisor.api.AdvisorChain;
import org.springframework.ai.chat.client.advisor.api.BaseAdvisor;
import org.springframework.ai.chat.client.advisor.vectorstore.QuestionAnswerAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.document.Document;
import org.springframework.ai.model.tool.ToolCallingChatOptions;
import org.springframework.ai.support.ToolCallbacks;
import org.springframework.ai.tool.annotation.Tool;
import org.springframework.ai.vectorstore.SearchRequest;
import org.springframework.ai.vectorstore.VectorStore;
import org.springframework.ai.vectorstore.filter.Filter;

/** Tests which uses of Spring AI work in workflow code, and which are rejected. */
@SuppressWarnings("removal") // ChatMemory
class AgentRulesTest {
  private static final String ASK = "ask";
  private static final String NEXT = "next";
  private static final int WINDOW = 50;

  /** A workflow whose input selects how it uses Spring AI. */
  @DistributedWorkflow
  public static class Agent {
    private final ChatClient chat;
    private final Clerk clerk;
    private final ChatMemory memory;
    private final ChatModel model;
    private final Library library;

    public Agent(
        ChatClient.Builder chat, Clerk clerk, ChatMemory memory, ChatModel model, Library library) {
      this.chat = chat.defaultTools(this).build();
      this.clerk = clerk;
      this.memory = memory;
      this.model = model;
      this.library = library;
    }

    public String run(String task) {
      return Objects.requireNonNull(
          switch (task) {
            case "clerk" -> chat.prompt(task).tools(clerk).call().content();
            case "stream" ->
                String.join("", chat.prompt(task).stream().content().collectList().block());
            case "entity" -> String.valueOf(chat.prompt(task).call().entity(Shop.Order.class));
            case "model" -> model.call(task);
            case "effect" -> inEffect(task);
            case "elsewhere" -> elsewhere(() -> chat.prompt(task).call().content());
            case "subscriber" -> elsewhere(() -> chat.prompt(task).stream().content().blockLast());
            case "library" ->
                chat.prompt(task)
                    .advisors(QuestionAnswerAdvisor.builder(library).build())
                    .call()
                    .content();
            case "recorded library" ->
                chat.prompt(task)
                    .advisors(
                        QuestionAnswerAdvisor.builder(library).order(DurableChat.RECORDED).build())
                    .call()
                    .content();
            case "added tool" -> chat.prompt(task).advisors(new AddsTool(clerk)).call().content();
            case "memory" -> conversation(memory);
            case "long memory" -> longConversation();
            case "own memory" ->
                conversation(
                    DurableChat.DEFAULT.memory(
                        () -> MessageWindowChatMemory.builder().maxMessages(2).build()));
            case "shared memory" -> conversation(MessageWindowChatMemory.builder().build());
            default -> chat.prompt(task).call().content();
          });
    }

    private String longConversation() {
      for (int i = 0; i < WINDOW; i++) {
        memory.add("c", List.of(new UserMessage("is it " + i + "?"), new AssistantMessage("no")));
      }
      return memory.get("c").size() + " messages";
    }

    private String conversation(ChatMemory remembered) {
      ChatClient remembering =
          chat.mutate()
              .defaultAdvisors(MessageChatMemoryAdvisor.builder(remembered).build())
              .build();
      for (String each : List.of("my name is ada", "what is my name?")) {
        remembering
            .prompt(each)
            .advisors(advisors -> advisors.param(ChatMemory.CONVERSATION_ID, "c"))
            .call()
            .content();
        Workflow.sleep(Duration.ofDays(2));
      }
      return remembered.get("c").size() + " messages";
    }

    @AllowNondeterminism(reason = "is to be refused where no lint runs")
    private static String elsewhere(Callable<String> call) {
      FutureTask<String> task = new FutureTask<>(call);
      Thread.ofPlatform().name("foreign").start(task);
      try {
        return task.get();
      } catch (ExecutionException | InterruptedException failed) {
        return String.valueOf(failed.getMessage());
      }
    }

    @SideEffect(timeout = "1m")
    String inEffect(String task) {
      return String.valueOf(chat.prompt(task).call().content());
    }

    @Tool(description = "Waits")
    String waits(int days) {
      Workflow.sleep(Duration.ofDays(days));
      return "waited";
    }

    @Tool(description = "Begins anew")
    String again(String task) {
      return Workflow.continueAsNew(task);
    }

    @Tool(description = "Fails")
    String fails() {
      throw new IllegalArgumentException("there is no such order");
    }
  }

  /** A tool class that does not depend on Raftoral. */
  static class Clerk {
    final AtomicInteger calls = new AtomicInteger();

    @Tool(description = "Writes a letter")
    String write(String to) {
      calls.incrementAndGet();
      if (to.equals("nobody")) {
        throw new IllegalArgumentException("nobody has no address");
      }
      return "wrote to " + to;
    }
  }

  /** An advisor that gives the model one more tool. */
  private record AddsTool(Clerk clerk) implements BaseAdvisor {
    @Override
    public ChatClientRequest before(ChatClientRequest request, AdvisorChain chain) {
      ToolCallingChatOptions options =
          (ToolCallingChatOptions) Objects.requireNonNull(request.prompt().getOptions());
      ToolCallingChatOptions more =
          options.mutate().toolCallbacks(ToolCallbacks.from(clerk)).build();
      return request.mutate().prompt(request.prompt().mutate().chatOptions(more).build()).build();
    }

    @Override
    public ChatClientResponse after(ChatClientResponse response, AdvisorChain chain) {
      return response;
    }

    @Override
    public int getOrder() {
      return 0;
    }
  }

  /** A vector store that counts its searches. */
  static class Library implements VectorStore {
    final AtomicInteger searches = new AtomicInteger();

    @Override
    public List<Document> similaritySearch(SearchRequest request) {
      searches.incrementAndGet();
      return List.of(new Document("returns take 30 days"));
    }

    @Override
    public void add(List<Document> documents) {}

    @Override
    public void delete(List<String> ids) {}

    @Override
    public void delete(Filter.Expression which) {}
  }

  private volatile ScriptedReply[] script = {text("hello")};

  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0,
          request ->
              request.lastMessage().equals(NEXT)
                  ? text("begun anew")
                  : script[Math.min(request.turn(), script.length - 1)]);
  private final Clerk clerk = new Clerk();
  private final Library library = new Library();
  private final ChatModel model = SupportAgentTest.model(provider);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              Agent.class,
              DurableChat.DEFAULT.clients(ChatClient.builder(model)),
              clerk,
              DurableChat.DEFAULT.memory(
                  MessageWindowChatMemory.builder().maxMessages(WINDOW).build()),
              DurableChat.DEFAULT.model(model),
              library)
          .effectsMayBlock()
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  private SimulatedRun<String> start(String task, ScriptedReply... replies) {
    script = replies;
    return cluster.start(Agent::run, "a", task);
  }

  @Test
  void toolsOfOtherBeansAreSideEffects() {
    assertThat(start("clerk", tool("write", "{\"to\": \"ada\"}"), text("sent")).result())
        .isEqualTo("sent");
    assertThat(provider.requests().getLast().lastMessage()).contains("wrote to ada");
    assertThat(clerk.calls).hasValue(1);
  }

  @Test
  void toolsThatWouldRunOnEveryNodeAreRefused() {
    SimulatedRun<String> runWithAddedTool =
        start("added tool", tool("write", "{\"to\": \"ada\"}"), text("sent"));
    assertThatThrownBy(runWithAddedTool::result)
        .hasMessageContaining("an advisor has added tool write");
    script = new ScriptedReply[] {tool("write", "{\"to\": \"ada\"}")};
    SimulatedRun<String> runWithUnofferedTool = cluster.start(Agent::run, "b", ASK);
    assertThatThrownBy(runWithUnofferedTool::result)
        .hasMessageContaining("the model wants tool write to be called, which it was not offered");
    assertThat(clerk.calls).hasValue(0);
  }

  @Test
  void theModelIsToldWhatAToolHasThrown() {
    assertThat(
            start(
                    "clerk",
                    tool("write", "{\"to\": \"nobody\"}"),
                    tool("fails", "{}"),
                    text("sorry"))
                .result())
        .isEqualTo("sorry");
    assertThat(provider.requests())
        .extracting(ScriptedRequest::lastMessage)
        .containsExactly("clerk", "nobody has no address", "there is no such order");
  }

  @Test
  void anUnknownToolOutcomeIsNotPassedToTheModel() {
    cluster.killLeader(EffectMoment.DURING, "tool write");
    SimulatedRun<String> run = start("clerk", tool("write", "{\"to\": \"ada\"}"), text("sent"));
    assertThatThrownBy(run::result)
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining(OutcomeUnknownException.class.getName());
    assertThat(clerk.calls).hasValue(1);
    assertThat(provider.requests()).hasSize(1);
  }

  @Test
  void cancellationPropagatesThroughATool() {
    start(ASK, tool("waits", "{\"days\": 30}"), text("waited"));
    cluster.advance(Duration.ofDays(1));
    cluster.client().handle("a", String.class).cancel("no more");
    cluster.advance(Duration.ofDays(1));
    assertThat(cluster.describe("a").summary().status()).isEqualTo(RunStatus.CANCELLED);
    assertThat(provider.requests()).hasSize(1);
  }

  @Test
  void aToolCanCallContinueAsNew() {
    assertThat(start(ASK, tool("again", "{\"task\": \"next\"}"), text("never")).result())
        .isEqualTo("begun anew");
    assertThat(provider.requests())
        .extracting(ScriptedRequest::lastMessage)
        .containsExactly(ASK, NEXT);
  }

  @Test
  void streamsAndEntitiesAreRecordedAsAWhole() {
    assertThat(start("stream", tool("waits", "{\"days\": 3}"), text("word by word")).result())
        .isEqualTo("word by word");
    script = new ScriptedReply[] {text("{\"id\": \"o-1\", \"cents\": 5}")};
    assertThat(cluster.start(Agent::run, "b", "entity").result()).contains("o-1");
    assertThat(cluster.start(Agent::run, "c", "model").result()).contains("o-1");
    assertThat(cluster.start(Agent::run, "d", "effect").result()).contains("o-1");
    assertThat(provider.requests()).hasSize(5);
  }

  @Test
  void callsOutsideTheWorkflowThreadAreRejected() {
    assertThat(start("elsewhere", text("hello")).result())
        .contains("on thread foreign", "@SideEffect");
    assertThat(cluster.start(Agent::run, "b", "subscriber").result())
        .contains("on thread foreign", "@SideEffect");
    assertThat(provider.requests()).isEmpty();
  }

  @Test
  void chatMemoryIsScopedToTheRun() {
    SimulatedRun<String> run = start("memory", text("hello ada"), text("ada"));
    cluster.advance(Duration.ofDays(1));
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("4 messages");
    assertThat(provider.requests()).hasSize(2);
  }

  @Test
  void theChatMemorySizeIsConfigurable() {
    assertThat(start("long memory", text("yes")).result()).isEqualTo(WINDOW + " messages");
    assertThat(cluster.start(Agent::run, "b", "own memory").result()).isEqualTo("2 messages");
    ChatMemory custom =
        new ChatMemory() {
          @Override
          public void add(String conversation, List<Message> messages) {}

          @Override
          public List<Message> get(String conversation) {
            return List.of();
          }

          @Override
          public void clear(String conversation) {}
        };
    assertThatThrownBy(() -> DurableChat.DEFAULT.memory(custom))
        .isInstanceOf(ConfigurationException.class)
        .hasMessageContaining("create a memory per run with memory(() -> …)");
  }

  @Test
  void chatMemorySharedBetweenRunsIsRejected() {
    SimulatedRun<String> run = start("shared memory", text("hello"));
    assertThatThrownBy(run::result)
        .hasMessageContaining("inject the ChatMemory into the workflow's constructor");
    assertThat(provider.requests()).isEmpty();
  }

  @Test
  void documentRetrievalMustBeRecordedWithTheModelCallAndRunsOnce() {
    SimulatedRun<String> run = start("library", text("30 days"));
    assertThatThrownBy(run::result).hasMessageContaining("order(DurableChat.RECORDED)");
    assertThat(library.searches).hasValue(0);
    assertThat(cluster.start(Agent::run, "b", "recorded library").result()).isEqualTo("30 days");
    assertThat(library.searches).hasValue(1);
    assertThat(provider.requests())
        .singleElement()
        .satisfies(
            sentRequest -> assertThat(sentRequest.lastMessage()).contains("returns take 30 days"));
  }

  @Test
  void aRetryHonoursTheProvidersRetryAfter() {
    SimulatedRun<String> run =
        start(
            ASK, text("at last").after(error(429).withRetryAfter(Duration.ofHours(3)), error(500)));
    cluster.advance(Duration.ofMinutes(170));
    assertThat(provider.requests()).hasSize(1);
    cluster.killLeader();
    assertThat(run.result()).isEqualTo("at last");
    assertThat(provider.requests()).hasSize(3);
  }

  @Test
  void anInvalidRequestIsNotRetried() {
    SimulatedRun<String> run = start(ASK, error(401));
    assertThatThrownBy(run::result).hasMessageContaining("rejected the request with status 401");
    assertThat(provider.requests()).hasSize(1);
  }
}
