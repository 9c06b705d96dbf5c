package io.raftoral.agents;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.agents.ModelAnswer.Tokens;
import io.raftoral.agents.Prices.Price;
import io.raftoral.transport.testing.FreePorts;
import io.raftoral.workflow.Raftoral;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralNode;
import io.raftoral.workflow.StartOptions;
import io.raftoral.workflow.WorkflowType;
import java.math.BigDecimal;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Answers that cannot be priced never count as free for a tenant, even if each run makes only one
 * call.
 */
class MissingUsageTest {
  private static final Prices PRICES =
      new Prices(
          "USD",
          Map.of(
              "paid",
              new Price(BigDecimal.ONE, BigDecimal.ONE, null, null),
              "free",
              new Price(BigDecimal.ZERO, BigDecimal.ZERO, null, null)));
  private static final Tokens ONE_DOLLAR = new Tokens(1_000_000, 0, 1_000_000, 0, 0);

  private final TenantBudget tenant =
      new TenantBudget(
          new Budget(0, 0, BigDecimal.valueOf(3)),
          TenantBudget.Period.MONTH,
          "tenant",
          this::client);
  private final ModelCalls calls =
      ModelCalls.DEFAULT.withBudgets(new Budgets(PRICES, Budget.UNLIMITED, tenant));
  private final WorkflowType<ModelAnswer, String> agent =
      WorkflowType.of(
          "agent",
          1,
          ModelAnswer.class,
          String.class,
          (context, answer) -> calls.ask(List.of(), () -> answer).model());

  private RaftoralNode node;
  private int runs;

  @BeforeEach
  void start(@TempDir Path directory) {
    String address = "127.0.0.1:" + FreePorts.next();
    node =
        Raftoral.node("n1")
            .listen(address)
            .peers("n1=" + address)
            .dataDir(directory)
            .register(agent)
            .register(TenantBudget.SPENDING)
            .start();
  }

  @AfterEach
  void close() {
    node.close();
  }

  private RaftoralClient client() {
    return node.client();
  }

  private String ask(String model, Tokens tokens) {
    ModelAnswer answer = new ModelAnswer(model, "", tokens, List.of(), Map.of());
    return client()
        .with(StartOptions.DEFAULT.withHeader("tenant", "acme"))
        .start(agent, "run-" + runs++, answer)
        .result();
  }

  @Test
  void anAnswerWithoutUsageIsChargedAsTheTenantsAverageCall() {
    ask("paid", ONE_DOLLAR);
    ask("paid", Tokens.NONE);
    ask("paid", Tokens.NONE);
    assertThatThrownBy(() -> ask("paid", ONE_DOLLAR))
        .hasMessageContaining("3 calls, 3000000 tokens and 3 USD");
  }

  @Test
  void withoutAnAverageTheTenantIsBlocked() {
    ask("paid", Tokens.NONE);
    assertThatThrownBy(() -> ask("paid", ONE_DOLLAR))
        .hasMessageContaining("tenant acme received a model response without token usage");
  }

  @Test
  @Tag("long")
  void anAnswerWithoutAModelNameIsUnpriced() {
    ask("", ONE_DOLLAR);
    assertThatThrownBy(() -> ask("paid", ONE_DOLLAR))
        .hasMessageContaining("model (unnamed), whose price is not known");
  }

  @Test
  @Tag("long")
  void aFreeModelNeedsNoUsage() {
    ask("free", Tokens.NONE);
    assertThat(ask("free", Tokens.NONE)).isEqualTo("free");
  }
}
