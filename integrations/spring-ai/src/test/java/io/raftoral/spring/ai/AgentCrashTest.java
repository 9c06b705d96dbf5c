package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.agents.scripted.ScriptedRequest;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.spring.ai.shop.Shop;
import io.raftoral.spring.ai.shop.SupportAgent;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.model.ChatModel;

/**
 * Crashes the leader at each step of an agent that calls a model fourteen times, with tool calls in
 * between.
 */
class AgentCrashTest {
  private static final int CALLS = 14;

  private final ScriptedProvider provider = ScriptedProvider.start(script());
  private final Shop shop = new Shop();
  private final ChatModel model = SupportAgentTest.model(provider);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(
              SupportAgent.class, DurableChat.DEFAULT.clients(ChatClient.builder(model)), shop)
          .reset(this::reset)
          .effectsMayBlock()
          .build();

  private static ScriptedReply[] script() {
    ScriptedReply[] replies = new ScriptedReply[CALLS];
    Arrays.setAll(
        replies,
        turn ->
            text("thinking about step " + turn)
                .andTool("orders", "{\"customer\": \"c" + turn + "\"}"));
    replies[5] = tool("refund", "{\"order\": \"ada-1\", \"cents\": 1999}");
    // The model repeats a tool call, as real models do.
    replies[9] = tool("refund", "{\"order\": \"ada-1\", \"cents\": 1999}");
    replies[CALLS - 1] = text("done");
    return replies;
  }

  private void reset() {
    provider.reset();
    shop.refunds().clear();
  }

  @AfterEach
  void close() {
    provider.close();
  }

  @Test
  @Tag("long")
  void onlyTheInFlightCallIsRepeatedAfterACrash() {
    cluster
        .everyStepOf(SupportAgent::run, "s", "my money, please")
        .withRequests(client -> client.handle("s", String.class).signal("approve", "yes", "ada-1"))
        .withCheck(run -> {
          Map<Integer, Long> calls =
              provider.requests().stream()
                  .collect(
                      Collectors.groupingBy(
                          ScriptedRequest::turn, TreeMap::new, Collectors.counting()));
          assertThat(calls.keySet()).hasSize(CALLS);
          assertThat(calls.values().stream().mapToLong(each -> each - 1).sum())
              .as("repeated calls")
              .isLessThanOrEqualTo(1);
          assertThat(shop.refunds()).isEqualTo(Map.of("refund-ada-1", 1_999));
        })
        .survives(Disaster.LEADER_CRASH);
  }
}
