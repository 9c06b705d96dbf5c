package io.raftoral.benchmarks.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
class ComparisonReportTest {
  private static RoundResult result(String name, int outstanding, double perSecond) {
    return new RoundResult(
        SystemSetup.named(name),
        new Figures(outstanding, perSecond, 1_000, 2_000, 3, 4, 1.5, 0, 77, 65, perSecond < 1_000));
  }

  private static final List<RoundResult> RESULTS =
      List.of(
          result("raftoral", 256, 300),
          result("aeron", 256, 90),
          result("raftoral", 256, 200),
          result("aeron", 256, 100),
          result("raftoral", 256, 1_000),
          result("restate", 256, 50));

  @Test
  void tablesShowTheMedianTheRangeAndTheRatioToRaftoral() {
    List<String> lines = new ComparisonReport(RESULTS).tables();
    assertThat(lines)
        .anySatisfy(line ->
            assertThat(line)
                .contains("Raftoral", " 300 ", "200-1,000", "1.00", " 77 ", " 65 ", "2/3"))
        .anySatisfy(line -> assertThat(line).contains("Aeron Cluster", " 95 ", "90-100", "0.32"))
        .anySatisfy(line -> assertThat(line).contains("Workflow steps/s"))
        .anySatisfy(line -> assertThat(line).contains("Restate: 1 node"));
  }

  @Test
  void plansAndResultsRoundTripThroughTheirTextFormats() {
    TrialPlan plan = new TrialPlan("", Path.of("/tmp/a b"), 256, 100, true, 10, 240, 0.5, 5, 16);
    assertThat(TrialPlan.parse(plan.arguments().toArray(String[]::new))).isEqualTo(plan);

    Figures figures = new Figures(16, 1234.5, 1, 2, 3, 4, 1.9, 0.1, 600, 95, true);
    assertThat(Figures.isLine(figures.line())).isTrue();
    assertThat(Figures.parse(figures.line())).isEqualTo(figures);
  }
}
