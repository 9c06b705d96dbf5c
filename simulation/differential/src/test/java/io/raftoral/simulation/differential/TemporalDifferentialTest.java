package io.raftoral.simulation.differential;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.laws.Programs;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each scenario on both Temporal and Raftoral, and compares the results. A difference must be
 * declared, with both results, and listed in the manual.
 */
class TemporalDifferentialTest {
  private static final Path MANUAL = Path.of("../../docs/compare-api.md");

  /** {@code -Dscenario=REGEX} selects scenarios by a part of their name. */
  static Stream<Scenario> scenarios() {
    String selected = ".*(" + System.getProperty("scenario", "") + ").*";
    return Stream.of(
            MessageScenarios.signals(),
            MessageScenarios.waitingHandlers(),
            MessageScenarios.updates(),
            MessageScenarios.queries(),
            MessageScenarios.continueAsNew(),
            ControlFlowScenarios.branches(),
            ControlFlowScenarios.sagas(),
            ControlFlowScenarios.cancellation(),
            ChildScenarios.results(),
            ChildScenarios.cancellation(),
            ChildScenarios.messages(),
            Programs.seeds("1..25").stream().flatMap(GeneratedScenarios::of).toList())
        .flatMap(List::stream)
        .filter(scenario -> scenario.toString().matches(selected));
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("scenarios")
  @Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  void enginesAgreeOrTheDifferenceIsDocumented(Scenario scenario) {
    String temporal = scenario.run(TemporalEngine::new);
    String raftoral = scenario.run(RaftoralEngine::new);
    assertThat(temporal).as("every workflow ends").doesNotContain("=running");
    Scenario.Difference difference = scenario.difference();
    if (difference == null) {
      assertThat(raftoral).as("Raftoral, compared with Temporal: %s", scenario).isEqualTo(temporal);
    } else {
      assertThat(temporal).as("Temporal: %s", scenario).isEqualTo(difference.temporal());
      assertThat(raftoral)
          .as("Raftoral: %s", scenario)
          .isEqualTo(difference.raftoral())
          .isNotEqualTo(temporal);
      assertThat(MANUAL).content().contains("| " + difference.topic() + " |");
    }
  }
}
