package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.annotation.AllowNondeterminism;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Stream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.client.advisor.MessageChatMemoryAdvisor;
import org.springframework.ai.chat.client.advisor.SafeGuardAdvisor;
import org.springframework.ai.chat.client.advisor.SimpleLoggerAdvisor;
import org.springframework.ai.chat.client.advisor.StructuredOutputValidationAdvisor;
import org.springframework.ai.chat.client.advisor.api.Advisor;
import org.springframework.ai.chat.client.advisor.vectorstore.QuestionAnswerAdvisor;
import org.springframework.ai.chat.client.advisor.vectorstore.VectorStoreChatMemoryAdvisor;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.memory.MessageWindowChatMemory;
import org.springframework.ai.document.Document;
import org.springframework.ai.rag.advisor.RetrievalAugmentationAdvisor;

/**
 * Verifies the table in {@code docs/agents.md}: which advisors of Spring AI work in workflows, need
 * a setting, or are refused.
 */
@SuppressWarnings("removal") // ChatMemory
class AdvisorsTest {
  /** Creates an advisor from the workflow's chat memory. */
  @FunctionalInterface
  interface AdvisorFactory extends Function<ChatMemory, Advisor> {}

  /** A workflow that asks the model one question. */
  @DistributedWorkflow
  public static class Agent {
    private final ChatClient chat;

    @AllowNondeterminism(reason = "the factory only constructs an advisor", rules = "io")
    public Agent(ChatClient.Builder chat, ChatMemory memory, AdvisorFactory kind) {
      this.chat = chat.defaultAdvisors(kind.apply(memory)).build();
    }

    public String run(String question) {
      return String.valueOf(
          chat.prompt(question)
              .advisors(advisors -> advisors.param(ChatMemory.CONVERSATION_ID, "c"))
              .call()
              .content());
    }
  }

  private static final AgentRulesTest.Library LIBRARY = new AgentRulesTest.Library();

  private static Arguments advisor(String name, AdvisorFactory kind, int calls, String outcome) {
    return arguments(name, kind, calls, outcome);
  }

  private static RetrievalAugmentationAdvisor.Builder augmentation() {
    return RetrievalAugmentationAdvisor.builder()
        .documentRetriever(query -> List.of(new Document("returns take 30 days")));
  }

  static Stream<Arguments> advisors() {
    return Stream.of(
        advisor("logs", memory -> new SimpleLoggerAdvisor(), 1, "hello"),
        advisor(
            "forbidden words",
            memory ->
                SafeGuardAdvisor.builder()
                    .sensitiveWords(List.of("hi"))
                    .failureResponse("no")
                    .build(),
            0,
            "no"),
        advisor(
            "validation",
            memory ->
                StructuredOutputValidationAdvisor.builder()
                    .outputType(Integer.class)
                    .maxRepeatAttempts(2)
                    .build(),
            3,
            "hello"),
        advisor("memory", memory -> MessageChatMemoryAdvisor.builder(memory).build(), 1, "hello"),
        advisor(
            "shared memory",
            memory ->
                MessageChatMemoryAdvisor.builder(MessageWindowChatMemory.builder().build()).build(),
            0,
            "failed: inject the ChatMemory"),
        advisor(
            "documents",
            memory -> QuestionAnswerAdvisor.builder(LIBRARY).order(DurableChat.RECORDED).build(),
            1,
            "hello"),
        advisor(
            "documents on every node",
            memory -> QuestionAnswerAdvisor.builder(LIBRARY).build(),
            0,
            "failed: order(DurableChat.RECORDED)"),
        advisor(
            "augmentation",
            memory -> augmentation().order(DurableChat.RECORDED).build(),
            1,
            "hello"),
        advisor(
            "augmentation on every node",
            memory -> augmentation().build(),
            0,
            "failed: order(DurableChat.RECORDED)"),
        advisor(
            "memory in a store",
            memory ->
                VectorStoreChatMemoryAdvisor.builder(LIBRARY).order(DurableChat.RECORDED).build(),
            1,
            "hello"),
        advisor(
            "memory in a store on every node",
            memory -> VectorStoreChatMemoryAdvisor.builder(LIBRARY).build(),
            0,
            "failed: order(DurableChat.RECORDED)"));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("advisors")
  void eachAdvisorWorksOrIsRejectedAsDocumented(
      String name, AdvisorFactory kind, int calls, String outcome) {
    try (ScriptedProvider provider = ScriptedProvider.start(text("hello"));
        VirtualCluster cluster =
            SimulatedCluster.of(3)
                .register(
                    Agent.class,
                    DurableChat.DEFAULT.clients(
                        ChatClient.builder(SupportAgentTest.model(provider))),
                    DurableChat.DEFAULT.memory(),
                    kind)
                .effectsMayBlock()
                .open()) {
      SimulatedRun<String> run = cluster.start(Agent::run, "a", "hi");
      if (outcome.startsWith("failed: ")) {
        assertThatThrownBy(run::result)
            .hasMessageContaining(outcome.substring("failed: ".length()));
      } else {
        assertThat(run.result()).isEqualTo(outcome);
      }
      assertThat(provider.requests()).as("calls of the model, on three nodes").hasSize(calls);
    }
  }
}
