package io.raftoral.cli;

import io.raftoral.benchmarks.command.BenchCommand;
import io.raftoral.cli.command.BackupCommand;
import io.raftoral.cli.command.CertsCommand;
import io.raftoral.cli.command.ClientCommands;
import io.raftoral.cli.command.CommandFailures;
import io.raftoral.cli.command.ConsoleCommand;
import io.raftoral.cli.command.DurationArgument;
import io.raftoral.cli.command.InspectCommand;
import io.raftoral.cli.command.Logging;
import io.raftoral.cli.command.NodeCommand;
import io.raftoral.cli.command.PathArgument;
import io.raftoral.cli.command.RawNodeCommand;
import io.raftoral.cli.command.RestoreCommand;
import io.raftoral.cli.demo.DemoCommand;
import io.raftoral.cli.storm.SaleCommand;
import io.raftoral.cli.storm.StormCommand;
import io.raftoral.cli.text.Screen;
import io.raftoral.simulation.cli.SimulateCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.ParseResult;

/** The whole command line, from arguments to exit code. */
public final class RaftoralCli {
  /** The minimum width at which picocli can format its help. */
  private static final int MIN_HELP_WIDTH = 55;

  private final Screen screen;
  private final Map<String, String> environment;

  /**
   * Creates the command line.
   *
   * @param environment the environment variables
   */
  public RaftoralCli(Screen screen, Map<String, String> environment) {
    this.screen = screen;
    this.environment = environment;
  }

  /** Runs one command, and returns its {@link io.raftoral.cli.command.ExitCode}. */
  public int run(String... args) {
    return commandLine().execute(args);
  }

  /** Builds the command tree and its shared settings. */
  CommandLine commandLine() {
    CommandFailures failures = new CommandFailures(screen);
    return new CommandLine(new Root())
        .addSubcommand(new DemoCommand(screen))
        .addSubcommand(new NodeCommand(screen))
        .addSubcommand(new StormCommand(screen))
        .addSubcommand(new SaleCommand(screen))
        .addSubcommand(ClientCommands.workflow(screen, environment))
        .addSubcommand(ClientCommands.schedule(screen, environment))
        .addSubcommand(ClientCommands.queue(screen, environment))
        .addSubcommand(ClientCommands.task(screen, environment))
        .addSubcommand(ClientCommands.cluster(screen, environment))
        .addSubcommand(new ConsoleCommand(screen, environment))
        .addSubcommand(new CertsCommand(screen))
        .addSubcommand(new InspectCommand(screen))
        .addSubcommand(new BackupCommand(screen, environment))
        .addSubcommand(new RestoreCommand(screen))
        .addSubcommand(new RawNodeCommand(screen))
        .addSubcommand(new SimulateCommand())
        .addSubcommand(new BenchCommand())
        .registerConverter(Path.class, new PathArgument())
        .registerConverter(Duration.class, new DurationArgument())
        .setExecutionStrategy(RaftoralCli::execute)
        .setOut(screen.out())
        .setErr(screen.err())
        .setColorScheme(CommandLine.Help.defaultColorScheme(screen.colour() ? Ansi.ON : Ansi.OFF))
        .setUsageHelpWidth(Math.max(MIN_HELP_WIDTH, screen.width()))
        .setExpandAtFiles(false)
        .setParameterExceptionHandler(failures::onParameters)
        .setExecutionExceptionHandler(failures::onExecution);
  }

  /** Runs a command, and suppresses the expected log noise of simulated and killed nodes. */
  private static int execute(ParseResult parsed) {
    if (parsed.hasSubcommand() && isLoud(parsed.subcommand().commandSpec().userObject())) {
      Logging.quiet();
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  private static boolean isLoud(Object command) {
    return command instanceof SimulateCommand || command instanceof BenchCommand;
  }

  @Command(
      name = "raftoral",
      description = "Durable workflows for Java, replicated with Raft.",
      mixinStandardHelpOptions = true,
      versionProvider = Version.class,
      synopsisSubcommandLabel = "COMMAND",
      footer = {
        "",
        "Exit codes: 0 success, 1 failure, 2 invalid usage or input, 3 rejected, 4 outcome unknown.",
        "The simulate command has its own exit codes: see simulate --help.",
        "To get started, run: raftoral demo"
      })
  private static final class Root extends ClientCommands.Group {}

  /**
   * Where the version comes from: the jar's manifest, or the build's own number for classes in a
   * directory.
   */
  static final class Version implements CommandLine.IVersionProvider {
    private static final String UNPACKAGED = "0.5.0-SNAPSHOT";

    @Override
    public String[] getVersion() {
      String packaged = RaftoralCli.class.getPackage().getImplementationVersion();
      return new String[] {
        "raftoral " + (packaged == null ? UNPACKAGED : packaged) + " on Java " + Runtime.version()
      };
    }
  }
}
