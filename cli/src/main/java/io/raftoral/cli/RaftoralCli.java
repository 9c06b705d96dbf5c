package io.raftoral.cli;

import io.raftoral.cli.command.BackupCommand;
import io.raftoral.cli.command.CertsCommand;
import io.raftoral.cli.command.ClientCommands;
import io.raftoral.cli.command.CommandFailures;
import io.raftoral.cli.command.CommandGroup;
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
import java.util.ArrayList;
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
    if (args.length == 1 && args[0].equals("--version")) {
      // Needs no command tree.
      screen.out().println(new Version().getVersion()[0]);
      screen.out().flush();
      return ExitCode.OK;
    }
    if (args.length > 0 && omittedCommands().contains(args[0])) {
      screen
          .err()
          .printf(
              "raftoral: %s is not in the operator distribution; run it from the full distribution"
                  + " (raftoral-%s.tar.gz), or with ./raftoral in a checkout%n",
              args[0], Version.number());
      screen.err().flush();
      return ExitCode.USAGE;
    }
    return commandLine(args).execute(args);
  }

  /** Builds the part of the command tree that the arguments need, and its shared settings. */
  CommandLine commandLine(String... args) {
    CommandFailures failures = new CommandFailures(screen);
    CommandLine root = new Root().tree(List.of(args));
    root.getCommandSpec().usageMessage().footer("", EXIT_CODES, hints(omittedCommands()));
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

  private List<String> omittedCommands() {
    return providers.iterator().hasNext() ? List.of() : DEVELOPMENT_COMMANDS;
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
  private final class Root extends CommandGroup {
    @Override
    protected List<Object> subcommands() {
      List<Object> commands = new ArrayList<>(new ClientCommands(screen, environment).groups());
      commands.add(new ConsoleCommand(screen, environment));
      commands.add(new CertsCommand(screen));
      commands.add(new InspectCommand(screen));
      commands.add(new BackupCommand(screen, environment));
      commands.add(new RestoreCommand(screen));
      commands.add(new RecoveryCommands(screen, environment));
      providers.forEach(provider -> commands.addAll(provider.commands(screen)));
      return commands;
    }
  }

  /** Reads the version from the jar's manifest, or uses a constant if there is none. */
  static final class Version implements CommandLine.IVersionProvider {
    private static final String UNPACKAGED = "0.11.0";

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
