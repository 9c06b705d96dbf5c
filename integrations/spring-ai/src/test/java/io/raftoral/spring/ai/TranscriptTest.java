package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.internal.payload.Payloads;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.SystemMessage;
import org.springframework.ai.chat.messages.ToolResponseMessage;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.content.Media;
import org.springframework.util.MimeType;
import org.springframework.util.MimeTypeUtils;

/** Tests carrying a conversation over to the next run. */
@SuppressWarnings("removal") // ChatMemory
class TranscriptTest {
  private static final String ID = "case";

  /** Answers one question per run, and passes the transcript to the next run. */
  @DistributedWorkflow
  public static class Talk {
    private final ChatClient chat;
    private final ChatMemory memory;

    public Talk(ChatClient.Builder chat, ChatMemory memory) {
      this.chat = chat.defaultAdvisors(MessageChatMemoryAdvisor.builder(memory).build()).build();
      this.memory = memory;
    }

    public int run(Transcript before) {
      memory.add(ID, before.messages());
      Optional<String> question = Workflow.receive("ask", String.class, Duration.ofDays(30));
      if (question.isEmpty()) {
        return memory.get(ID).size();
      }
      chat.prompt(question.get())
          .advisors(advisors -> advisors.param(ChatMemory.CONVERSATION_ID, ID))
          .call()
          .content();
      return Workflow.continueAsNew(Transcript.of(memory.get(ID)));
    }
  }

  private final ScriptedProvider provider =
      ScriptedProvider.start(text("first").withThinking("I thought"), text("next"));

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              Talk.class,
              DurableChat.DEFAULT.clients(
                  ChatClient.builder(
                      AnthropicChatModel.builder()
                          .options(
                              AnthropicChatOptions.builder()
                                  .baseUrl(provider.baseUrl())
                                  .apiKey("none")
                                  .model("claude")
                                  .maxTokens(100)
                                  .maxRetries(0)
                                  .build())
                          .build())),
              DurableChat.DEFAULT.memory())
          .effectsMayBlock()
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  @Test
  void theNextRunReceivesTheEarlierConversation() {
    SimulatedRun<Integer> talk = cluster.start(Talk::run, "t", Transcript.EMPTY);
    for (int i = 1; i <= 3; i++) {
      // Starts are idempotent, so the caller need not know whether the conversation exists.
      cluster.start(Talk::run, "t", Transcript.EMPTY);
      cluster.client().handle("t", Integer.class).signal("ask", "question " + i);
      cluster.advance(Duration.ofDays(1));
    }
    assertThat(talk.result()).as("three questions and three answers").isEqualTo(6);
    assertThat(provider.requests()).hasSize(3);
    assertThat(provider.requests().getLast().body().toString())
        .contains("question 1", "I thought", "first", "question 2", "next", "question 3");
  }

  @Test
  void messagesOfAllKindsSurviveARoundTrip() {
    Media image =
        Media.builder()
            .mimeType(MimeTypeUtils.IMAGE_PNG)
            .data(new byte[] {1, -2})
            .id("i")
            .name("cat")
            .build();
    // Large media are passed by reference.
    Media reference =
        Media.builder()
            .mimeType(MimeTypeUtils.IMAGE_PNG)
            .data(URI.create("https://example.com/cat.png"))
            .id("r")
            .name("far")
            .build();
    List<Message> messages =
        List.of(
            UserMessage.builder().text("and this?").media(reference).build(),
            SystemMessage.builder().text("be kind").metadata(Map.of("n", 5L)).build(),
            UserMessage.builder()
                .text("what is it?")
                .media(image)
                .metadata(Map.of("from", "ada"))
                .build(),
            AssistantMessage.builder()
                .content("")
                .properties(Map.of("signature", "s"))
                .toolCalls(List.of(new AssistantMessage.ToolCall("c1", "function", "look", "{}")))
                .build(),
            ToolResponseMessage.builder()
                .responses(List.of(new ToolResponseMessage.ToolResponse("c1", "look", "a cat")))
                .build(),
            new AssistantMessage("a cat"));
    Payloads journal = Payloads.ofRequests();
    byte[] json = journal.encode("the test's input", Transcript.class, Transcript.of(messages));
    Transcript read =
        (Transcript)
            Objects.requireNonNull(journal.decode("the test's input", Transcript.class, json));
    assertThat(read.messages())
        .usingRecursiveComparison()
        .withEqualsForType(MimeType::equals, MimeType.class)
        .isEqualTo(messages);
  }
}
