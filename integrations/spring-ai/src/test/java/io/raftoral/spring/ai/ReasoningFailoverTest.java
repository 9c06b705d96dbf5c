package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.spring.ai.shop.Shop;
import io.raftoral.spring.ai.shop.SupportAgent;
import java.time.Duration;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.anthropic.AnthropicChatModel;
import org.springframework.ai.anthropic.AnthropicChatOptions;
import org.springframework.ai.chat.client.ChatClient;

/**
 * Tests that reasoning survives a failover during a tool call. The provider rejects requests that
 * omit earlier reasoning.
 */
class ReasoningFailoverTest {
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reasoningAndSignaturesSurviveAFullClusterCrash(boolean streaming) {
    try (ScriptedProvider provider =
        ScriptedProvider.start(
            tool("orders", "{\"customer\": \"ada\"}").withThinking("I need her orders"),
            tool("refund", "{\"order\": \"ada-1\", \"cents\": 5}")
                .withThinking("The first one is broken"),
            text("done").withThinking("That is all"))) {
      AnthropicChatOptions options =
          AnthropicChatOptions.builder()
              .baseUrl(provider.baseUrl())
              .apiKey("none")
              .model("claude")
              .maxTokens(100)
              .maxRetries(0)
              .build();
      ChatClient.Builder clients =
          ChatClient.builder(AnthropicChatModel.builder().options(options).build());
      DurableChat durable = new DurableChat(ModelCalls.DEFAULT, ToolCalls.AT_MOST_ONCE, streaming);
      try (VirtualCluster cluster =
          SimulatedCluster.of(3)
              .register(SupportAgent.class, durable.clients(clients), new Shop())
              .effectsMayBlock()
              .open()) {
        var run = cluster.start(SupportAgent::run, "s", "my money, please");
        cluster.advance(Duration.ofDays(1));
        cluster.restartAll();
        cluster.client().handle("s", String.class).signal("approve", "ada-1");
        assertThat(run.result()).isEqualTo("done");
        assertThat(provider.requests())
            .hasSize(3)
            .allMatch(request -> request.body().path("stream").asBoolean(false) == streaming);
      }
    }
  }
}
