package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedRequest;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.spring.ai.shop.Shop;
import io.raftoral.spring.ai.shop.SupportAgent;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.openai.OpenAiChatOptions;

class SupportAgentTest {
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          tool("orders", "{\"customer\": \"ada\"}"),
          tool("refund", "{\"order\": \"ada-1\", \"cents\": 1999}"),
          text("You have your money back."));

  private final Shop shop = new Shop();
  private final ChatModel model = model(provider);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              SupportAgent.class, DurableChat.DEFAULT.clients(ChatClient.builder(model)), shop)
          .reset(provider::reset)
          .effectsMayBlock()
          .build();

  static ChatModel model(ScriptedProvider provider) {
    return OpenAiChatModel.builder()
        .options(
            OpenAiChatOptions.builder()
                .baseUrl(provider.baseUrl())
                .apiKey("none")
                .model("scripted")
                .maxRetries(0)
                .build())
        .build();
  }

  @AfterEach
  void close() {
    provider.close();
  }

  @Test
  void aToolAwaitsApprovalForDaysAndSurvivesAFullClusterCrash() {
    SimulatedRun<String> run = cluster.start(SupportAgent::run, "s", "I want my money back");
    cluster.advance(Duration.ofDays(2));
    assertThat(provider.requests())
        .extracting(ScriptedRequest::lastMessage)
        .containsExactly(
            "I want my money back",
            "[{\"id\":\"ada-1\",\"cents\":1999},{\"id\":\"ada-2\",\"cents\":500}]");
    cluster.restartAll();
    cluster.client().handle("s", String.class).signal("approve", "ada-1");
    assertThat(run.result()).isEqualTo("You have your money back.");
    assertThat(provider.requests()).hasSize(3);
    assertThat(shop.refunds()).isEqualTo(Map.of("refund-ada-1", 1_999));
  }

  @Test
  void noRefundIsPaidWithoutApproval() {
    assertThat(cluster.start(SupportAgent::run, "s", "I want my money back").result())
        .isEqualTo("You have your money back.");
    assertThat(provider.requests().getLast().lastMessage()).contains("refused");
    assertThat(shop.refunds()).isEmpty();
  }
}
