package io.raftoral.simulation.cli;

import io.raftoral.simulation.cli.SeedRunner.SeedRange;
import io.raftoral.simulation.mutation.MutantReport;
import io.raftoral.simulation.plan.SimPlan.Profile;
import java.io.PrintStream;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Mutates production code, one change at a time, and reports the mutants that no seed detects. */
@Command(
    name = "mutants",
    mixinStandardHelpOptions = true,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    description =
        "Run mutation testing: mutate production classes, and list the mutants that no simulation seed detects.",
    footer = {
      "A surviving mutant is either equivalent to the original code, or a kind of bug that the simulator",
      "would miss. Exit codes: 0 finished, 5 invalid usage."
    })
public final class MutantsCommand implements Callable<Integer> {
  @Parameters(
      arity = "1..*",
      paramLabel = "CLASS|PACKAGE",
      description = "Classes or packages to mutate, such as raft.log or raft.Leader.")
  private List<String> names = List.of();

  @Option(
      names = "--seeds",
      defaultValue = "1..30",
      description = "Seeds to run against each mutant (default: ${DEFAULT-VALUE}).")
  private String seeds = "1..30";

  @Option(
      names = "--profile",
      defaultValue = "swarm",
      description = "Fault profile (default: ${DEFAULT-VALUE}).")
  private String profile = "swarm";

  @Option(
      names = "--sample",
      defaultValue = "100",
      description = "Number of mutants to test (default: ${DEFAULT-VALUE}).")
  private int sample = 100;

  @Option(
      names = "--draw",
      defaultValue = "1",
      description = "Random seed for sampling the mutants (default: 1).")
  private long sampleSeed = 1;

  @Option(
      names = "--patience",
      defaultValue = "60s",
      description = "Timeout after which a mutant counts as non-terminating.")
  private String timeout = "60s";

  @Option(
      names = "--time-limit",
      description = "Stop after this wall-clock time, such as 90s or 10m.")
  private @Nullable String timeLimit;

  private final PrintStream console;

  /** Creates a command that prints to standard output. */
  public MutantsCommand() {
    this(System.out);
  }

  MutantsCommand(PrintStream console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    try {
      SeedRange range = SeedRange.parse(seeds);
      String limit = timeLimit;
      new MutantReport(
              console,
              Profile.parse(profile),
              range.first(),
              range.last(),
              SimulateCommand.positive(timeout))
          .run(
              names,
              sample,
              sampleSeed,
              limit == null ? Duration.ofDays(365) : SimulateCommand.positive(limit));
      return ExitCodes.OK;
    } catch (IllegalArgumentException e) {
      console.println("mutants: " + e.getMessage());
      return ExitCodes.USAGE;
    }
  }
}
