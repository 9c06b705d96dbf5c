package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static io.raftoral.agents.scripted.ScriptedReply.tool;
import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.agents.scripted.ScriptedReply;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.spring.ai.shop.Shop;
import io.raftoral.spring.ai.shop.SupportAgent;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.openai.OpenAiChatModel;
import org.springframework.ai.openai.OpenAiChatOptions;

/** Tests that each model call is observed once, although three nodes run the agent's code. */
class ObservationsTest {
  private static final String GREETING = "hello";
  private static final String CALL = "gen_ai.client.operation";
  private static final String ADVISOR = "spring.ai.advisor";

  private final List<String> observed = new CopyOnWriteArrayList<>();
  private final ObservationRegistry registry = registry();
  private final ScriptedReply[] script = {
    tool("orders", "{\"customer\": \"ada\"}"),
    tool("refund", "{\"order\": \"ada-1\", \"cents\": 5}"),
    text("done")
  };
  private final ScriptedProvider provider =
      ScriptedProvider.start(
          0,
          request ->
              request.lastMessage().equals(GREETING) ? text(GREETING) : script[request.turn()]);
  private final ChatModel model =
      OpenAiChatModel.builder()
          .options(
              OpenAiChatOptions.builder()
                  .baseUrl(provider.baseUrl())
                  .apiKey("none")
                  .model("scripted")
                  .maxRetries(0)
                  .build())
          .observationRegistry(registry)
          .build();
  private final ChatClient.Builder clients = ChatClient.builder(model, registry, null, null);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(SupportAgent.class, DurableChat.DEFAULT.clients(clients), new Shop())
          .effectsMayBlock()
          .build();

  private ObservationRegistry registry() {
    ObservationRegistry newRegistry = ObservationRegistry.create();
    newRegistry
        .observationConfig()
        .observationPredicate(new WorkflowObservations())
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public void onStop(Observation.Context context) {
                String name = String.valueOf(context.getName());
                if (name.contains("ai.")) {
                  observed.add(name);
                }
              }

              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }
            });
    return newRegistry;
  }

  @AfterEach
  void close() {
    provider.close();
  }

  @Test
  void eachModelCallIsObservedOnceDespiteNodeFailures() {
    SimulatedRun<String> run = cluster.start(SupportAgent::run, "s", "my money, please");
    cluster.advance(Duration.ofDays(1));
    cluster.restartAll();
    assertThat(run.result()).isEqualTo("done");
    assertThat(provider.requests()).hasSize(3);
    // The only observed advisor is the last in the chain, which calls the model.
    assertThat(observed).containsExactly(CALL, ADVISOR, CALL, ADVISOR, CALL, ADVISOR);
  }

  @Test
  void everyCallOutsideWorkflowsIsObserved() {
    assertThat(clients.build().prompt(GREETING).call().content()).isEqualTo(GREETING);
    assertThat(observed).contains(CALL, "spring.ai.chat.client");
  }
}
