package io.raftoral.benchmarks.command;

import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Groups the benchmarks of whole clusters. */
@Command(
    name = "bench",
    mixinStandardHelpOptions = true,
    synopsisSubcommandLabel = "BENCHMARK",
    description =
        "Benchmark complete clusters, with production components, loopback TCP, RocksDB and fsync.",
    footer = {
      "",
      "Results depend on the machine, its disk and other load; compare only results from the same run.",
    },
    subcommands = {
      FeaturesCommand.class,
      CompareCommand.class,
      MemoryCommand.class,
      PartsCommand.class,
    })
public final class BenchCommand implements Runnable {
  @Spec private CommandSpec spec = CommandSpec.create();

  /** Runs the command on its own. */
  public static void main(String[] args) {
    System.exit(new CommandLine(new BenchCommand()).execute(args));
  }

  @Override
  public void run() {
    throw new ParameterException(spec.commandLine(), "Specify a benchmark.");
  }
}
