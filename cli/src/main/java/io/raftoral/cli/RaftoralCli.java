package io.raftoral.cli;

import io.raftoral.cli.command.BackupCommand;
import io.raftoral.cli.command.CertsCommand;
import io.raftoral.cli.command.ClientCommands;
import io.raftoral.cli.command.CommandFailures;
import io.raftoral.cli.command.ConsoleCommand;
import io.raftoral.cli.command.DurationArgument;
import io.raftoral.cli.command.ExitCode;
import io.raftoral.cli.command.InspectCommand;
import io.raftoral.cli.command.Logging;
import io.raftoral.cli.command.PathArgument;
import io.raftoral.cli.command.RecoveryCommands;
import io.raftoral.cli.command.RestoreCommand;
import io.raftoral.cli.text.Screen;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.Set;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.ParseResult;

/** Parses the arguments, runs the selected command and returns its exit code. */
public final class RaftoralCli {
  /** The minimum width at which picocli can format its help. */
  private static final int MIN_HELP_WIDTH = 55;

  /** The commands that the operator distribution omits. */
  private static final List<String> DEVELOPMENT_COMMANDS =
      List.of("demo", "node", "storm", "sale", "raw-node", "simulate", "bench");

  private static final Set<String> NOISY_COMMANDS = Set.of("simulate", "bench");

  private static final String EXIT_CODES =
      "Exit codes: 0 success, 1 failure, 2 invalid usage or input, 3 rejected, 4 outcome unknown.";

  private final Screen screen;
  private final Map<String, String> environment;
  private final Iterable<CommandProvider> providers;

  /**
   * Creates the command line.
   *
   * @param environment the environment variables
   */
  public RaftoralCli(Screen screen, Map<String, String> environment) {
    this(
        screen,
        environment,
        ServiceLoader.load(CommandProvider.class, RaftoralCli.class.getClassLoader()));
  }

  RaftoralCli(Screen screen, Map<String, String> environment, Iterable<CommandProvider> providers) {
    this.screen = screen;
    this.environment = environment;
    this.providers = providers;
  }

  /** Runs one command, and returns its {@link ExitCode}. */
  public int run(String... args) {
    CommandLine root = commandLine();
    if (args.length > 0 && omittedCommands(root).contains(args[0])) {
      screen
          .err()
          .printf(
              "raftoral: %s is not in the operator distribution; run it from the full distribution"
                  + " (raftoral-%s.tar.gz), or with ./raftoral in a checkout%n",
              args[0], Version.number());
      screen.err().flush();
      return ExitCode.USAGE;
    }
    return root.execute(args);
  }

  /** Builds the command tree and its shared settings. */
  CommandLine commandLine() {
    CommandFailures failures = new CommandFailures(screen);
    CommandLine root =
        new CommandLine(new Root())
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
            .addSubcommand(new RecoveryCommands(screen, environment).tree());
    for (CommandProvider provider : providers) {
      provider.commands(screen).forEach(root::addSubcommand);
    }
    root.getCommandSpec().usageMessage().footer("", EXIT_CODES, hints(omittedCommands(root)));
    // These settings apply only to the subcommands that have already been added.
    return root.registerConverter(Path.class, new PathArgument())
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

  private static List<String> omittedCommands(CommandLine root) {
    return DEVELOPMENT_COMMANDS.stream()
        .filter(name -> !root.getSubcommands().containsKey(name))
        .toList();
  }

  private static String hints(List<String> omittedCommands) {
    return omittedCommands.isEmpty()
        ? "The simulate command has its own exit codes: see simulate --help.%n"
            + "To get started, run: raftoral demo"
        : "The full distribution adds: " + String.join(", ", omittedCommands);
  }

  /** Runs a command, and suppresses the expected log noise of simulated and killed nodes. */
  private static int execute(ParseResult parsed) {
    if (parsed.hasSubcommand()
        && NOISY_COMMANDS.contains(parsed.subcommand().commandSpec().name())) {
      Logging.quiet();
    }
    return new CommandLine.RunLast().execute(parsed);
  }

  @Command(
      name = "raftoral",
      description = "Durable workflows for Java, replicated with Raft.",
      mixinStandardHelpOptions = true,
      versionProvider = Version.class,
      synopsisSubcommandLabel = "COMMAND")
  private static final class Root extends ClientCommands.Group {}

  /** Reads the version from the jar's manifest, or uses a constant if there is none. */
  static final class Version implements CommandLine.IVersionProvider {
    private static final String UNPACKAGED = "0.11.0-SNAPSHOT";

    static String number() {
      String packaged = RaftoralCli.class.getPackage().getImplementationVersion();
      return packaged == null ? UNPACKAGED : packaged;
    }

    @Override
    public String[] getVersion() {
      return new String[] {"raftoral " + number() + " on Java " + Runtime.version()};
    }
  }
}
