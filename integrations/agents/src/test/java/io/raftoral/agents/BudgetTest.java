package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.ModelAnswer.Cost;
import io.raftoral.agents.ModelAnswer.Tokens;
import io.raftoral.agents.Prices.Price;
import io.raftoral.agents.TenantBudget.Account;
import io.raftoral.simulation.junit.Disaster;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.SimulatedRun;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.WorkflowType;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Tests that a run stops calling models when its budget is exhausted. */
class BudgetTest {
  private static final int QUESTIONS = 5;
  private static final Prices PRICES =
      new Prices(
          "EUR",
          Map.of(
              "m", new Price(BigDecimal.TEN, BigDecimal.TEN, null, null),
              "m-small", new Price(BigDecimal.ONE, BigDecimal.TWO, new BigDecimal("0.1"), null)));

  private final AtomicInteger modelCallCount = new AtomicInteger();
  private volatile Budget budget = Budget.UNLIMITED;
  private volatile Prices prices = PRICES;
  private volatile BigDecimal cost = BigDecimal.ZERO;

  private final WorkflowType<String, String> agent =
      WorkflowType.of(
          "agent",
          1,
          String.class,
          String.class,
          (context, task) -> {
            for (int i = 1; i <= QUESTIONS; i++) {
              try {
                var _ = calls().ask(List.of(), this::callModel);
              } catch (SideEffectFailedException failed) {
                if (task.equals("careful") && failed.is(BudgetExceededException.class)) {
                  return "stopped before question " + i;
                }
                throw failed;
              }
            }
            return "done";
          });

  /** Calls the model once, then continues as new. */
  private final WorkflowType<Integer, String> talk =
      WorkflowType.of(
          "talk",
          1,
          Integer.class,
          String.class,
          (context, question) -> {
            try {
              var _ = calls().ask(List.of(), this::callModel);
            } catch (SideEffectFailedException failed) {
              return failed.is(BudgetExceededException.class)
                  ? "stopped before question " + question
                  : "failed";
            }
            return context.continueAsNew(question + 1);
          });

  /** Calls the model repeatedly within one side effect. */
  private final WorkflowType<String, String> batch =
      WorkflowType.of(
          "batch",
          1,
          String.class,
          String.class,
          (context, input) -> {
            String batchResult =
                context
                    .<String>sideEffect(
                        "questions", String.class, effect -> callUntilBudgetIsExhausted())
                    .withTimeout(Duration.ofMinutes(1))
                    .call();
            try {
              var _ = calls().ask(List.of(), this::callModel);
              return batchResult + ", and one more";
            } catch (SideEffectFailedException failed) {
              return batchResult + ", and none more";
            }
          });

  @RegisterExtension
  final SimulatedCluster cluster =
      SimulatedCluster.of(3)
          .register(agent)
          .register(talk)
          .register(batch)
          .register(TenantBudget.SPENDING)
          .build();

  private ModelCalls calls() {
    return ModelCalls.DEFAULT
        .withBudgets(new Budgets(prices, budget, null))
        .withListener(answer -> cost = cost.add(Spent.of(answer).cost()));
  }

  private String callUntilBudgetIsExhausted() {
    for (int i = 1; ; i++) {
      try {
        calls().askIn(Workflow.effect()).accept(callModel());
      } catch (BudgetExceededException exceeded) {
        return "stopped before question " + i;
      }
    }
  }

  private ModelAnswer callModel() {
    modelCallCount.incrementAndGet();
    return new ModelAnswer(
        "m-small-2027-01-31", "", new Tokens(1_000, 100, 1_100, 400, 0), List.of(), Map.of());
  }

  @Test
  void anExhaustedBudgetFailsTheRunWhichCanRestartWithALargerOne() {
    budget = new Budget(3, 0, null);
    assertThatThrownBy(() -> cluster.start(agent, "a", "").result())
        .isInstanceOf(WorkflowFailedException.class)
        .hasMessageContaining(
            "workflow a has exhausted its model budget (3 of 3 calls): it used 3 calls, 3300 tokens and 0.00252 EUR")
        .hasMessageContaining("Raise raftoral.ai.budget.run and restart the run");
    assertThat(modelCallCount).hasValue(3);
    budget = new Budget(0, 0, new BigDecimal("1"));
    cluster.client().restart("a", cluster.client().restartPoint("a"));
    assertThat(cluster.client().handle("a", String.class).result()).isEqualTo("done");
    assertThat(modelCallCount)
        .as("answers that are recorded are not asked for again")
        .hasValue(QUESTIONS);
  }

  @Test
  void theBudgetIsEnforcedAcrossCrashes() {
    budget = new Budget(0, 2_500, null);
    cluster.everyStepOf(agent, "a", "careful").survives(Disaster.LEADER_CRASH);
    assertThat(cluster.start(agent, "b", "careful").result())
        .isEqualTo("stopped before question 4");
  }

  @Test
  @Tag("long")
  void theBudgetIsEnforcedAcrossContinueAsNew() {
    budget = new Budget(3, 0, null);
    assertThat(cluster.start(talk, "t", 1).result()).isEqualTo("stopped before question 4");
    budget = new Budget(0, 0, new BigDecimal("0.0042"));
    cluster
        .everyStepOf(talk, "u", 1)
        .withCheck(run -> assertThat(run.result()).contains("stopped before question 6"))
        .survives(Disaster.LEADER_CRASH);
  }

  @Test
  void callsInSideEffectsCountToo() {
    budget = new Budget(0, 4_400, null);
    assertThat(cluster.start(batch, "b", "").result())
        .isEqualTo("stopped before question 5, and none more");
    assertThat(modelCallCount).hasValue(4);
    assertThat(cost).as("total cost reported to the listener").isEqualByComparingTo("0.00336");
  }

  @Test
  void costIsCountedOnlyIfThePriceIsKnown() {
    budget = new Budget(0, 0, new BigDecimal("0.002"));
    assertThat(cluster.start(agent, "a", "careful").result())
        .isEqualTo("stopped before question 4");
    prices = Prices.NONE;
    assertThatThrownBy(() -> cluster.start(agent, "b", "").result())
        .hasMessageContaining("model m-small-2027-01-31, whose price is not known");
  }

  @Test
  void tenantUsageAccumulatesUntilThePeriodEnds() {
    Account account = new Account(Spent.NOTHING, cluster.now().plus(Duration.ofDays(30)));
    SimulatedRun<Spent> run = cluster.start(TenantBudget.SPENDING, "acme", account);
    Spent call = new Spent(2_000, 10, new BigDecimal("0.1"), "");
    for (int i = 1; i <= 4; i++) {
      assertThat(
              cluster.client().handle("acme", Spent.class).update("add", Spent.class, call).calls())
          .isEqualTo(i * 2_000L);
      cluster.advance(Duration.ofDays(1));
      cluster.restartAll();
    }
    assertThat(cluster.describe("acme").previous())
        .as("previous run number: the workflow continues as new to bound its journal")
        .isPositive();
    assertThat(run.result()).isEqualTo(new Spent(8_000, 40, new BigDecimal("0.4"), ""));
  }

  @Test
  void theLongestMatchingModelNameDeterminesThePrice() {
    assertThat(PRICES.of(callModel())).isEqualTo(new Cost(new BigDecimal("0.00084"), "EUR"));
    assertThat(
            PRICES.of(
                new ModelAnswer("m2", "", new Tokens(1_000_000, 0, 0, 0, 0), List.of(), Map.of())))
        .isEqualTo(new Cost(BigDecimal.TEN, "EUR"));
    assertThat(PRICES.of(new ModelAnswer("other", "", Tokens.NONE, List.of(), Map.of()))).isNull();
    assertThatThrownBy(() -> new Price(BigDecimal.ONE, new BigDecimal("-1"), null, null))
        .isInstanceOf(ConfigurationException.class);
    assertThatThrownBy(() -> new Budget(-1, 0, null)).isInstanceOf(ConfigurationException.class);
  }
}
