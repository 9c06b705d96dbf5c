package io.raftoral.cli.storm;

import io.raftoral.cli.command.ExitCode;
import io.raftoral.cli.command.Logging;
import io.raftoral.cli.command.UsageException;
import io.raftoral.cli.process.Workspace;
import io.raftoral.cli.text.EventLog;
import io.raftoral.cli.text.Screen;
import io.raftoral.cli.text.Tone;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import tools.jackson.databind.json.JsonMapper;

/**
 * A command that kills node processes under load, and reports violated guarantees.
 *
 * @param <R> the result type
 */
abstract class ChaosTestCommand<R> implements Callable<Integer> {
  final Screen screen;
  private final String name;

  @Option(
      names = "--seed",
      paramLabel = "N",
      description = "Random seed (default: ${DEFAULT-VALUE}).")
  long seed = 1;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description =
          "Directory for the nodes' data and logs (default: a temporary directory, removed on success).")
  private @Nullable Path data;

  @Option(names = "--json", description = "Print the result as one line of JSON.")
  private boolean json;

  ChaosTestCommand(Screen screen, String name) {
    this.screen = screen;
    this.name = name;
  }

  /** Validates the options. */
  abstract void checkOptions();

  abstract R run(Path directory, EventLog events) throws IOException, InterruptedException;

  abstract void print(R result);

  /** Returns some or all violations; empty if there were none. */
  abstract List<String> faults(R result);

  @Override
  public Integer call() throws InterruptedException {
    checkOptions();
    Logging.quiet();
    EventLog events =
        new EventLog(
            json ? new Screen(screen.err(), screen.err(), false, false, screen.width()) : screen);
    try (Workspace workspace = Workspace.open(name, data, screen)) {
      R result;
      try {
        result = run(workspace.directory(), events);
      } catch (IllegalStateException | CompletionException e) {
        screen.line(name + ": failed: " + e.getMessage(), Tone.BAD);
        printDataLocation(workspace);
        return ExitCode.FAILED;
      }
      boolean ok = faults(result).isEmpty();
      if (json) {
        screen.line(JsonMapper.shared().writeValueAsString(result));
      } else {
        screen.line("");
        print(result);
        faults(result).stream()
            .limit(Reconciliation.MAX_FAULTS)
            .forEach(fault -> screen.line("  - " + fault, Tone.BAD));
        screen.line("");
        screen.line(name + (ok ? ": ok" : ": failed"), ok ? Tone.GOOD : Tone.BAD);
        if (!ok) {
          printDataLocation(workspace);
        }
      }
      if (ok) {
        workspace.deleteOnClose();
      }
      return ok ? ExitCode.OK : ExitCode.FAILED;
    } catch (IOException e) {
      throw new UsageException(name + ": " + e);
    }
  }

  private void printDataLocation(Workspace workspace) {
    screen.err().println("raftoral: data and logs are in " + workspace.directory());
  }

  static void check(String option, long value, long min, long max) {
    if (value < min || value > max) {
      throw new UsageException(option + " must be " + min + " to " + max + ", but is " + value);
    }
  }
}
