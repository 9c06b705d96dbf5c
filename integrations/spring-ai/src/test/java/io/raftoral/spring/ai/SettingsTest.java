package io.raftoral.spring.ai;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.agents.Budget;
import io.raftoral.agents.Budgets;
import io.raftoral.agents.LargeMedia;
import io.raftoral.agents.MediaException;
import io.raftoral.agents.MediaStore;
import io.raftoral.agents.Prices.Price;
import io.raftoral.agents.TenantBudget;
import io.raftoral.agents.TenantBudget.Period;
import io.raftoral.agents.ToolCalls;
import io.raftoral.simulation.junit.SimulatedCluster;
import io.raftoral.simulation.junit.VirtualCluster;
import io.raftoral.workflow.WorkflowType;
import java.io.IOException;
import java.math.BigDecimal;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.springframework.boot.autoconfigure.AutoConfigurations;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;

/** Tests the {@code raftoral.ai} configuration properties. */
class SettingsTest {
  private final ApplicationContextRunner context =
      new ApplicationContextRunner()
          .withConfiguration(AutoConfigurations.of(RaftoralAiAutoConfiguration.class));

  @Test
  void thereAreNoBudgetsByDefault() {
    context.run(started -> {
      assertThat(started.getBean(DurableChat.class).models().budgets().run())
          .isEqualTo(Budget.UNLIMITED);
      assertThat(started.getBean(DurableChat.class).models().budgets().tenant()).isNull();
      assertThat(started).doesNotHaveBean(WorkflowType.class);
    });
  }

  @Test
  void pricesAndBudgetsAreRead() {
    context
        .withPropertyValues(
            "raftoral.ai.prices.gpt-4.1.input=2",
            "raftoral.ai.prices.gpt-4.1.output=8",
            "raftoral.ai.prices[gpt-4.1].cacheRead=0.5",
            "raftoral.ai.prices[openai/gpt-5].input=0",
            "raftoral.ai.prices[openai/gpt-5].output=0",
            "raftoral.ai.currency=EUR",
            "raftoral.ai.budget.run.cost=1.50",
            "raftoral.ai.budget.tenant.tokens=7",
            "raftoral.ai.budget.tenant.period=day")
        .run(started -> {
          Budgets budgets = started.getBean(DurableChat.class).models().budgets();
          assertThat(budgets.prices().currency()).isEqualTo("EUR");
          assertThat(budgets.prices().models())
              .containsEntry(
                  "openai/gpt-5", new Price(BigDecimal.ZERO, BigDecimal.ZERO, null, null))
              .containsEntry(
                  "gpt-4.1",
                  new Price(new BigDecimal("2"), new BigDecimal("8"), new BigDecimal("0.5"), null));
          assertThat(budgets.run()).isEqualTo(new Budget(0, 0, new BigDecimal("1.50")));
          assertThat(Objects.requireNonNull(budgets.tenant()).period()).isEqualTo(Period.DAY);
          assertThat(started.getBean(WorkflowType.class)).isSameAs(TenantBudget.SPENDING);
        });
  }

  @Test
  void mediaGoToTheApplicationsStoreOrElseToTheDirectory(@TempDir Path directory)
      throws IOException {
    Files.createDirectory(directory.resolve("named"));
    Files.createDirectory(directory.resolve("own"));
    ApplicationContextRunner withDirectoryProperty =
        context.withPropertyValues("raftoral.ai.media.directory=" + directory.resolve("named"));
    withDirectoryProperty
        .withBean(MediaStore.class, () -> MediaStore.directory(directory.resolve("own")))
        .run(started -> started.getBean(LargeMedia.class).put(new byte[1]));
    assertThat(directory.resolve("own")).isNotEmptyDirectory();
    assertThat(directory.resolve("named")).isEmptyDirectory();
    withDirectoryProperty.run(started -> started.getBean(LargeMedia.class).put(new byte[1]));
    assertThat(directory.resolve("named")).isNotEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource({
    "raftoral.ai.prices.gpt-5.inputs=2, the name must end with .input",
    "raftoral.ai.prices.input=2, the name must end with .input",
    "raftoral.ai.prices.gpt-5.input=free, must be a number",
    "raftoral.ai.prices.gpt-5.input=2, raftoral.ai.prices.gpt-5 needs both input and output",
    "raftoral.ai.budget.run.cost=0, budget limits must not be negative",
    "raftoral.ai.budget.run.calls=-1, budget limits must not be negative",
    "raftoral.ai.budget.tenant.period=week, period"
  })
  void invalidSettingsFailStartup(String property, String expectedMessage) {
    context
        .withPropertyValues(property)
        .run(failed ->
            assertThat(failed.getStartupFailure()).hasStackTraceContaining(expectedMessage));
  }

  @ParameterizedTest
  @CsvSource({
    "256KB, 400000, true",
    "16KB, 20000, true",
    "1MB, 400000, false",
    "4MB, 2000000, false"
  })
  void aTextGoesToTheStoreIfItExceedsTheLimitForPayloads(
      String limit, int chars, boolean isStored, @TempDir Path directory) {
    context
        .withPropertyValues(
            "raftoral.ai.media.directory=" + directory, "raftoral.limits.payload=" + limit)
        .run(started -> {
          LargeMedia media = started.getBean(LargeMedia.class);
          WorkflowType<Integer, Boolean> reader =
              WorkflowType.of(
                  "reader",
                  1,
                  Integer.class,
                  Boolean.class,
                  (run, length) -> {
                    try {
                      return LargeMedia.isReference(
                          (String)
                              ToolCalls.AT_MOST_ONCE.call(
                                  "read", "{}", media, () -> ".".repeat(length)));
                    } catch (MediaException beyondTheLimitOfSimulatedNodes) {
                      return false;
                    }
                  });
          try (VirtualCluster cluster =
              SimulatedCluster.of(1).register(reader).effectsMayBlock().open()) {
            assertThat(cluster.start(reader, "r", chars).result()).isEqualTo(isStored);
          }
        });
  }
}
