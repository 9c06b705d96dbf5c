package io.raftoral.spring.ai;

import static io.raftoral.agents.scripted.ScriptedReply.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.Budget;
import io.raftoral.agents.BudgetExceededException;
import io.raftoral.agents.Budgets;
import io.raftoral.agents.ModelAnswer;
import io.raftoral.agents.ModelCalls;
import io.raftoral.agents.Prices;
import io.raftoral.agents.Prices.Price;
import io.raftoral.agents.ToolCalls;
import io.raftoral.agents.scripted.ScriptedProvider;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.ai.chat.client.ChatClient;
import org.springframework.ai.chat.model.ChatModel;
import org.springframework.ai.chat.prompt.Prompt;

/** Tests that model calls inside side effects count against the budget. */
class CountedCallsTest {
  private static final int MAX_CALLS = 3;

  /** Calls the model until the budget is exhausted. The input selects the API. */
  @DistributedWorkflow
  public static class Asker {
    private final ChatClient chat;
    private final ChatModel model;

    public Asker(ChatClient.Builder chat, ChatModel model) {
      this.chat = chat.build();
      this.model = model;
    }

    public String run(String way) {
      ask(way);
      return ask(way) + summarize(way) + ask(way);
    }

    private String ask(String way) {
      return way.startsWith("effects")
          ? summarize(way)
          : String.valueOf(chat.prompt(way).call().content());
    }

    @SideEffect(timeout = "1m", notOn = BudgetExceededException.class)
    String summarize(String way) {
      return Objects.requireNonNull(
          switch (way) {
            case "client" -> chat.prompt(way).call().content();
            case "stream" ->
                String.join("", chat.prompt(way).stream().content().collectList().block());
            case "model" -> model.call(way);
            default -> String.valueOf(model.stream(new Prompt(way)).blockLast());
          });
    }
  }

  private final ScriptedProvider provider = ScriptedProvider.start(text("yes"));
  private final List<ModelAnswer> countedAnswers = new CopyOnWriteArrayList<>();
  private final ChatModel model = SupportAgentTest.model(provider);
  private final DurableChat chat =
      new DurableChat(
          ModelCalls.DEFAULT
              .withBudgets(
                  new Budgets(
                      new Prices(
                          "USD",
                          Map.of(
                              "scripted", new Price(BigDecimal.ONE, BigDecimal.ONE, null, null))),
                      new Budget(MAX_CALLS, 0, BigDecimal.TEN),
                      null))
              .withListener(countedAnswers::add),
          ToolCalls.AT_MOST_ONCE);

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(Asker.class, chat.clients(ChatClient.builder(model)), chat.model(model))
          .effectsMayBlock()
          .build();

  @AfterEach
  void close() {
    provider.close();
  }

  @ParameterizedTest
  @ValueSource(strings = {"client", "stream", "model", "effects"})
  void callsWithinSideEffectsUseUpTheBudget(String way) {
    var run = cluster.start(Asker::run, "a", way);
    assertThatThrownBy(run::result)
        .hasMessageContaining("workflow a has exhausted its model budget (3 of 3 calls)");
    assertThat(provider.requests()).hasSize(MAX_CALLS);
    assertThat(countedAnswers)
        .hasSize(MAX_CALLS)
        .allSatisfy(
            answer -> assertThat(Objects.requireNonNull(answer.cost()).amount()).isPositive());
  }
}
