package io.raftoral.spring.ai.manual;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.ai.DurableChat;
import io.raftoral.spring.ai.Transcript;
import io.raftoral.spring.ai.manual.AgentsPage.Talk;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.client.ChatClient;

/** Runs the conversation of docs/agents.md. */
class TalkTest {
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
  void answersEveryQuestionOfABurstOnceAndInOrder() {
    var talk = cluster.start(Talk::run, "t", Transcript.EMPTY);
    talk.signal(Talk::ask, "question 1");
    talk.signal(Talk::ask, "question 2");
    cluster.advance(Duration.ofDays(1));
    talk.signal(Talk::ask, "question 3");

    assertThat(talk.result()).isEqualTo("over");
    assertThat(provider.requests()).hasSize(3);
    assertThat(provider.requests().getLast().body().toString())
        .containsSubsequence("question 1", "first", "question 2", "next", "question 3");
  }
}
