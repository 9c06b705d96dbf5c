package io.raftoral.simulation.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.simulation.generator.PlanGenerator;
import io.raftoral.simulation.generator.PlanJson;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.run.Simulation;
import java.io.ByteArrayOutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

class SimulateCommandTest {
  private final ByteArrayOutputStream printed = new ByteArrayOutputStream();

  private int run(String... arguments) {
    PrintStream out = new PrintStream(printed, true, StandardCharsets.UTF_8);
    return new CommandLine(new SimulateCommand(out))
        .setErr(new PrintWriter(new StringWriter(), true))
        .execute(arguments);
  }

  private String printed() {
    return printed.toString(StandardCharsets.UTF_8);
  }

  @Test
  void passingSeedsReportOk() {
    assertThat(
            run(
                "--seeds",
                "1..3",
                "--nodes",
                "3",
                "--profile",
                "election",
                "--jobs",
                "2",
                "--stats"))
        .isZero();
    assertThat(printed())
        .contains("simulate: ok (3 of 3 seeds")
        .contains("events/s")
        .contains("LEADER_ELECTED");
  }

  @Test
  void deterministicSeedsPassWhenRunTwice() {
    assertThat(run("--seeds", "1..2", "--nodes", "3", "--twice")).isZero();
  }

  @Test
  void aFailureIsShownBeforeItIsShrunk(@TempDir Path directory) {
    int exitCode = reportUnfinishedWorkflows(directory, new AtomicBoolean());

    assertThat(exitCode).isEqualTo(2);
    assertThat(printed())
        .containsSubsequence(
            "seed 1 failed: I11", "expected", "shrinking", "run 5: ", "FAILED seed 1", "replay:");
  }

  @Test
  void anInterruptEndsTheShrinkingAndStillReportsTheFailure(@TempDir Path directory) {
    int exitCode = reportUnfinishedWorkflows(directory, new AtomicBoolean(true));

    assertThat(exitCode).isEqualTo(2);
    assertThat(printed()).contains("FAILED seed 1", "replay:").doesNotContain("run 5: ");
  }

  /** Reports a plan whose retention period is longer than the time in which it must converge. */
  private int reportUnfinishedWorkflows(Path directory, AtomicBoolean interrupted) {
    SimPlan calm = SimPlan.calm(1, 3, 2_000);
    SimPlan plan = calm.withWorkload(calm.workload().withWorkflows(1).withRetentionMs(86_400_000));
    SimulateCommand command =
        new SimulateCommand(new PrintStream(printed, true, StandardCharsets.UTF_8));
    new CommandLine(command).parseArgs("--shrink-runs", "5", "--out", directory.toString());
    return command.reportFailure("seed 1 failed", Simulation.run(plan), interrupted);
  }

  @Test
  void planFileIsReplayed(@TempDir Path directory) {
    Path file = directory.resolve("plan.json");
    PlanJson.write(file, SimPlan.calm(9, 3, 2_000));
    assertThat(run("--plan", file.toString())).isZero();
    assertThat(printed()).contains("seed 9:").contains("simulate: ok");
  }

  @Test
  void loggedPlanCanBeRunTwice(@TempDir Path directory) {
    Path file = directory.resolve("plan.json");
    PlanJson.write(file, SimPlan.calm(9, 3, 2_000));
    assertThat(run("--plan", file.toString(), "--log", "full", "--twice")).isZero();
    assertThat(printed()).containsPattern("events, hash (\\w+)\\Rsecond run: hash \\1");
  }

  @Test
  void planCannotBeCombinedWithAPlantedBug() {
    assertThat(run("--planted", "no-fence", "--plan", "plan.json")).isEqualTo(5);
    assertThat(printed()).contains("cannot be combined with --plan");
  }

  /** By default, every node owns workflows with seed 4, and only the leader does with seed 1. */
  @Test
  @Tag("long")
  void ownersOptionOverridesTheSeed() {
    assertThat(logOfWorkflows("--seeds", "4")).contains("owners change");
    assertThat(logOfWorkflows("--seeds", "4", "--owners", "leader"))
        .doesNotContain("owners change");
    assertThat(logOfWorkflows("--seeds", "1")).doesNotContain("owners change");
    assertThat(logOfWorkflows("--seeds", "1", "--owners", "every-node")).contains("owners change");
  }

  @Test
  void planFileKeepsTheOwnerPolicyOfItsSeed(@TempDir Path directory) {
    SimPlan drawn = PlanGenerator.generate(1, Profile.WORKFLOW, 0);
    Path file = directory.resolve("plan.json");
    PlanJson.write(file, drawn.withWorkload(drawn.workload().withOwners(OwnerPolicy.EVERY_NODE)));
    assertThat(logOfWorkflows("--plan", file.toString()))
        .isEqualTo(logOfWorkflows("--seeds", "1", "--owners", "every-node"));
  }

  private String logOfWorkflows(String... arguments) {
    printed.reset();
    String[] all =
        Stream.concat(Stream.of("--profile", "workflow", "--log", "full"), Stream.of(arguments))
            .toArray(String[]::new);
    assertThat(run(all)).isZero();
    return printed();
  }

  @Test
  void fullLogShowsTheElection() {
    assertThat(run("--seeds", "1", "--nodes", "3", "--profile", "crash", "--log", "full")).isZero();
    assertThat(printed()).contains("leads term");
  }

  @Test
  void invalidUsagePrintsOneLineAndExitsWithFive(@TempDir Path directory) {
    assertThat(run("--seeds", "ten")).isEqualTo(5);
    assertThat(run("--seeds", "5..1")).isEqualTo(5);
    assertThat(run("--profile", "chaos")).isEqualTo(5);
    assertThat(run("--profile", "workflow", "--owners", "some")).isEqualTo(5);
    assertThat(run("--profile", "owners", "--owners", "leader")).isEqualTo(5);
    assertThat(run("--nodes", "99")).isEqualTo(5);
    assertThat(run("--jobs", "0")).isEqualTo(5);
    assertThat(run("--time-limit", "soon")).isEqualTo(5);
    assertThat(run("--log", "some")).isEqualTo(5);
    assertThat(run("--seeds", "1..2", "--log", "full")).isEqualTo(5);
    assertThat(run("--plan", directory.resolve("none.json").toString())).isEqualTo(5);
    assertThat(run("--no-such-option")).isEqualTo(5);
    assertThat(printed()).contains("unknown profile: chaos").doesNotContain("\tat ");
  }

  @Test
  void timeLimitEndsTheRun() {
    assertThat(run("--seeds", "1..1000000", "--nodes", "3", "--time-limit", "1s")).isZero();
  }
}
