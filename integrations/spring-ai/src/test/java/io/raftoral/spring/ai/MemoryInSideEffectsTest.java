package io.raftoral.spring.ai;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import io.raftoral.workflow.internal.base.OldRules;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.chat.messages.AssistantMessage;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.UserMessage;
import org.springframework.ai.chat.metadata.ChatGenerationMetadata;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.model.ChatResponse;
import org.springframework.ai.chat.model.Generation;
import org.springframework.ai.chat.prompt.Prompt;
import reactor.core.publisher.Flux;

/** Side effects use the chat client and the memory of their workflow's constructor. */
@SuppressWarnings("removal") // ChatMemory
class MemoryInSideEffectsTest {
  private static final String ID = "talk";

  /** Answers with all the questions that it was sent. */
  private static final class Echo implements ChatModel {
    @Override
    public ChatResponse call(Prompt prompt) {
      String questions =
          prompt.getUserMessages().stream().map(UserMessage::getText).collect(joining(" "));
      return new ChatResponse(
          List.of(
              new Generation(
                  new AssistantMessage(questions),
                  ChatGenerationMetadata.builder().finishReason("stop").build())));
    }

    @Override
    public Flux<ChatResponse> stream(Prompt prompt) {
      return Flux.just(call(prompt));
    }
  }

  /** All runs use one conversation ID, as in the manual. */
  @DistributedWorkflow
  public static class Talk {
    private final ChatClient chat;
    private final ChatMemory memory;

    public Talk(ChatClient.Builder chat, ChatMemory memory) {
      this.chat = chat.defaultAdvisors(MessageChatMemoryAdvisor.builder(memory).build()).build();
      this.memory = memory;
    }

    public String run(String user, String mode) {
      if (mode.equals("side effects only")) {
        return askTwice(user, false);
      }
      ask(user + 1);
      if (mode.equals("two side effects")) {
        askTwice(user, false);
        ask(user + 4);
        return askTwice("z", false);
      }
      if (mode.equals("archive")) {
        return archive(user);
      }
      return askTwice(user, mode.equals("stream")) + " / " + ask(user + 4);
    }

    @SideEffect(timeout = "1h")
    String askTwice(String user, boolean streams) {
      ask(user + 2);
      return streams
          ? String.valueOf(prompt(user + 3).stream().content().blockLast())
          : ask(user + 3);
    }

    @SideEffect(timeout = "1m")
    String archive(String user) {
      memory.add(ID, new UserMessage(user));
      return memory.get(ID).size() + " archived";
    }

    private String ask(String question) {
      return String.valueOf(prompt(question).call().content());
    }

    private ChatClient.ChatClientRequestSpec prompt(String question) {
      return chat.prompt(question).advisors(with -> with.param(ChatMemory.CONVERSATION_ID, ID));
    }
  }

  /** Uses the memory in every way that a side effect can, with one conversation ID for all runs. */
  @DistributedWorkflow
  public static class PrivateTalk {
    private final ChatClient chat;
    private final ChatMemory memory;

    public PrivateTalk(ChatClient.Builder chat, ChatMemory memory) {
      this.chat = chat.defaultAdvisors(MessageChatMemoryAdvisor.builder(memory).build()).build();
      this.memory = memory;
    }

    public String run(String user, String mode, boolean startsInWorkflowCode) {
      if (startsInWorkflowCode) {
        memory.add(ID, new UserMessage(user + 1));
      }
      use(user + 2, mode);
      return use(user + 3, mode) + " / " + memory.get(ID).size();
    }

    @SideEffect(timeout = "1h")
    String use(String text, String mode) {
      var prompt = chat.prompt(text).advisors(with -> with.param(ChatMemory.CONVERSATION_ID, ID));
      return switch (mode) {
        case "call" -> String.valueOf(prompt.call().content());
        case "stream" -> String.valueOf(prompt.stream().content().blockLast());
        case "direct" -> add(text);
        default ->
            CompletableFuture.supplyAsync(() -> add(text), Thread::startVirtualThread).join();
      };
    }

    private String add(String text) {
      memory.add(ID, new UserMessage(text));
      return memory.get(ID).stream().map(Message::getText).collect(joining(" "));
    }
  }

  private final ChatMemory shared = MessageWindowChatMemory.builder().build();

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(talkType())
          .register(
              PrivateTalk.class,
              DurableChat.DEFAULT.clients(ChatClient.builder(new Echo())),
              new ChatArguments(DurableChat.DEFAULT)
                  .customize(PrivateTalk.class, ChatMemory.class, shared))
          .effectsMayBlock()
          .build();

  private WorkflowType<?, ?> talkType() {
    return WorkflowType.of(
        Talk.class,
        DurableChat.DEFAULT.clients(ChatClient.builder(new Echo())),
        DurableChat.DEFAULT.memory(shared));
  }

  private String talk(String user, String mode) {
    return cluster.client().start(Talk::run, user, user, mode).result();
  }

  @ParameterizedTest
  @ValueSource(strings = {"call", "stream"})
  void aPromptSeesTheConversationOfItsOwnRunOnly(String mode) {
    assertThat(List.of(talk("a", mode), talk("b", mode)))
        .containsExactly("a1 a2 a3 / a1 a4", "b1 b2 b3 / b1 b4");
    assertThat(shared.get(ID)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(strings = {"call", "stream"})
  void theConversationsThatStoredRunsUseInWorkflowCodeAreSeparateToo(String mode) {
    cluster.deploy(talkType().withOldRules(OldRules.EDITION_2));

    aPromptSeesTheConversationOfItsOwnRunOnly(mode);
  }

  @Test
  void aSideEffectSeesThePromptsOfEarlierOnes() {
    assertThat(List.of(talk("a", "two side effects"), talk("b", "two side effects")))
        .containsExactly("a1 a2 a3 a4 z2 z3", "b1 b2 b3 b4 z2 z3");
  }

  @Test
  void aStoredRunKeepsAConversationWithItsWorkflowIdInTheMemoryOfTheApplication() {
    cluster.deploy(talkType().withOldRules(OldRules.EDITION_2));

    assertThat(talk(ID, "two side effects")).isEqualTo("talk2 talk3 z2 z3");
    assertThat(shared.get(ID)).hasSize(8);
  }

  @Test
  void storedRunsStillReachTheMemoryOfTheApplication() {
    cluster.deploy(talkType().withOldRules(OldRules.EDITION_2));

    assertThat(talk("a", "archive")).isEqualTo("1 archived");
    assertThat(talk("b", "side effects only")).isEqualTo("a b2 b3");
  }

  @ParameterizedTest
  @ValueSource(strings = {"call", "stream", "direct", "other thread"})
  void runsNeverShareMessages(String mode) {
    shared.add(ID, new UserMessage("outside"));
    RaftoralClient client = cluster.client();

    assertThat(client.start(PrivateTalk::run, "a", "a", mode, true).result())
        .isEqualTo("a1 a2 a3 / 1");
    assertThat(client.start(PrivateTalk::run, "b", "b", mode, false).result())
        .isEqualTo("b2 b3 / 0");
    assertThat(client.start(PrivateTalk::run, ID, "c", mode, true).result())
        .isEqualTo("c1 c2 c3 / 1");
    assertThat(shared.get(ID)).hasSize(1);
  }
}
