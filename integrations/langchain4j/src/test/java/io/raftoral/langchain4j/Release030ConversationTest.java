package io.raftoral.langchain4j;

import static io.raftoral.langchain4j.MockProvider.events;
import static io.raftoral.langchain4j.MockProvider.openAiChunk;
import static org.assertj.core.api.Assertions.assertThat;

import dev.langchain4j.agent.tool.Tool;
import dev.langchain4j.memory.chat.MessageWindowChatMemory;
import dev.langchain4j.model.chat.ChatModel;
import dev.langchain4j.model.openai.OpenAiStreamingChatModel;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.NodeBuilder;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * A conversation that release 0.3.0 recorded still replays and finishes, although its truncated
 * stream would be rejected today.
 */
class Release030ConversationTest {
  private static final Path BACKUP = Path.of("src/test/resources/conversation-0.3.0.backup");
  private static final CountDownLatch WAITING = new CountDownLatch(1);

  interface Assistant {
    String answer(String question);
  }

  /** Answers one question with a tool, then waits for a second question. */
  @DistributedWorkflow
  public static class Support {
    private final Assistant assistant;

    @SuppressWarnings("this-escape")
    public Support(ChatModel model) {
      assistant =
          DurableServices.DEFAULT
              .builder(Assistant.class, model, this)
              .chatMemory(MessageWindowChatMemory.withMaxMessages(20))
              .build();
    }

    public String run() {
      String first = assistant.answer("I want my money back");
      announce();
      String question =
          Workflow.receive("ask", String.class, Duration.ofDays(36_500)).orElseThrow();
      return first + " / " + assistant.answer(question);
    }

    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    void announce() {
      WAITING.countDown();
    }

    @Tool("Lists the orders")
    @SideEffect(timeout = "1m", retry = @Retry(attempts = 1))
    String orders() {
      return "order-1";
    }
  }

  private static NodeBuilder node(
      Path directory, MockProvider provider, UnaryOperator<WorkflowType<?, ?>> declaration) {
    String address = "127.0.0.1:" + FreePorts.next();
    ChatModel model =
        DurableServices.DEFAULT.model(
            OpenAiStreamingChatModel.builder()
                .baseUrl(provider.url())
                .apiKey("dummy")
                .modelName("m")
                .build());
    return Raftoral.node("n1")
        .listen(address)
        .peers("n1=" + address)
        .dataDir(directory)
        .register(declaration.apply(WorkflowType.of(Support.class, model)));
  }

  /**
   * Records the backup. Run it in the module's directory with the jars of release 0.3.0 in place of
   * the current classes.
   */
  public static void main(String[] args) throws Exception {
    try (MockProvider provider = new MockProvider();
        RaftoralNode node =
            node(Files.createTempDirectory("conversation"), provider, UnaryOperator.identity())
                .start()) {
      provider.respond(
          events(
              openAiChunk(
                  "'tool_calls':[{'index':0,'id':'t','type':'function','function':{'name':'orders','arguments':'{}'}}]",
                  "null"),
              openAiChunk("", "'tool_calls'"),
              "[DONE]"),
          events(openAiChunk("'content':'We will refund 1'", "null")));
      node.client().start(Support::run, "open");
      WAITING.await();
      node.client().backup(BACKUP, false);
    }
  }

  @Test
  void anOpenConversationResumesWithoutRepeatingItsCalls(@TempDir Path directory) {
    try (MockProvider provider = new MockProvider()) {
      provider.respond(
          events(
              openAiChunk("'content':'You are welcome'", "null"),
              openAiChunk("", "'stop'"),
              "[DONE]"));
      NodeBuilder builder = node(directory, provider, WorkflowType::withDefaultRetriesAccepted);
      builder.restoreId("test").restore(BACKUP);
      try (RaftoralNode node = builder.start()) {
        node.client().recovery().resumeExcept(List.of());
        node.client().handle("open", String.class).signal("ask", "Thank you");
        assertThat(node.client().handle("open", String.class).result())
            .isEqualTo("We will refund 1 / You are welcome");
      }
      assertThat(provider.requests)
          .singleElement()
          .asString()
          .contains("order-1", "We will refund 1", "Thank you");
    }
  }
}
