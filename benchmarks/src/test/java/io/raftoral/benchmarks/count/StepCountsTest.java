package io.raftoral.benchmarks.count;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.benchmarks.command.BenchCommand;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** Compares the costs per step with the checked-in baseline. */
@NullMarked
class StepCountsTest {
  private final StringWriter out = new StringWriter();

  private int bench(String... args) {
    return new CommandLine(new BenchCommand())
        .setOut(new PrintWriter(out))
        .setErr(new PrintWriter(out))
        .execute(args);
  }

  @Test
  @Tag("long")
  void stepCostsAreWithinToleranceOfTheBaseline() {
    int code = bench("parts", "--check");
    assertThat(code)
        .as(
            "If the higher costs are intended, update the baseline: ./raftoral bench parts --check --accept\n%s",
            out)
        .isZero();
    assertThat(out.toString()).contains("lone-effect", "wake-ups", "Nothing has grown");
  }

  @Test
  void growthAboveTenPercentIsReported() {
    Counts before =
        Counts.parse(
            List.of(
                "signal\tsyncs\t6.00", "lone-effect\tcopies\t7.00", "lone-effect\tsyncs\t3.00"));
    Counts after =
        Counts.parse(
            List.of(
                "signal\tsyncs\t9.00", "lone-effect\tcopies\t7.60", "lone-effect\tsyncs\t1.00"));
    assertThat(after.regressionsSince(before)).containsExactly("signal: syncs 9.0 instead of 6.0");
    assertThat(before.regressionsSince(after))
        .containsExactly("lone-effect: syncs 3.0 instead of 1.0");
  }

  @Test
  void timingDependentCountsAreExcluded() {
    Counts counts =
        Counts.parse(
            List.of(
                "many-effects\tcopies\t22.00", "many-effects\tsyncs\t0.27", "signal\tsyncs\t6.00"));
    assertThat(counts.reproducible().lines())
        .containsExactly("many-effects\tcopies\t22.00", "signal\tsyncs\t6.00");
  }

  @Test
  void theCheckOptionCanBeCombinedOnlyWithTheAcceptOption() {
    assertThat(bench("parts", "--accept")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(bench("parts", "--check", "CoreBenchmark")).isEqualTo(CommandLine.ExitCode.USAGE);
    assertThat(out.toString()).contains("--check can be combined only with --accept");
  }
}
