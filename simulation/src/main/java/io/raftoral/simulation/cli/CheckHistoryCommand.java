package io.raftoral.simulation.cli;

import io.raftoral.simulation.jepsen.JepsenHistory;
import io.raftoral.simulation.jepsen.JepsenHistory.CasRegister;
import io.raftoral.simulation.linearizability.LinearizabilityChecker;
import io.raftoral.simulation.linearizability.LinearizabilityChecker.CheckResult;
import io.raftoral.simulation.linearizability.Model.Operation;
import io.raftoral.workflow.internal.base.Texts;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Checks whether register histories in Jepsen's format are linearizable. */
@Command(
    name = "check-history",
    mixinStandardHelpOptions = true,
    exitCodeOnInvalidInput = ExitCodes.USAGE,
    description =
        "Check whether register histories in Jepsen's EDN or log format are linearizable.",
    footer = {
      "Exit codes: 0 all are linearizable, 1 at least one is not, 2 at least one is undecided within the budget,",
      "5 invalid usage or history file. All files are checked; the precedence of exit codes is 1, 5, 2."
    })
public final class CheckHistoryCommand implements Callable<Integer> {
  /** Exit codes in order of precedence, for combining the results of several files. */
  private static final List<Integer> BY_PRECEDENCE =
      List.of(ExitCodes.SAFETY, ExitCodes.USAGE, ExitCodes.LIVENESS, ExitCodes.OK);

  @Parameters(arity = "1..*", paramLabel = "FILE", description = "Files with one history each.")
  private List<Path> files = List.of();

  @Option(
      names = "--budget",
      defaultValue = "" + LinearizabilityChecker.DEFAULT_BUDGET_STEPS,
      description = "Maximum search steps per history (default: ${DEFAULT-VALUE}).")
  private long budget = LinearizabilityChecker.DEFAULT_BUDGET_STEPS;

  @Option(
      names = "--initial",
      defaultValue = "nil",
      description = "Initial value of the registers (default: nil).")
  private String initial = "nil";

  private final PrintStream console;

  /** Creates a command that prints to standard output. */
  public CheckHistoryCommand() {
    this(System.out);
  }

  CheckHistoryCommand(PrintStream console) {
    this.console = console;
  }

  @Override
  public Integer call() {
    int worst = ExitCodes.OK;
    for (Path file : files) {
      int code = check(file);
      worst = BY_PRECEDENCE.indexOf(code) < BY_PRECEDENCE.indexOf(worst) ? code : worst;
    }
    return worst;
  }

  private int check(Path file) {
    try {
      List<Operation<CasRegister.Call, String>> operations =
          JepsenHistory.read(Texts.fromUtf8(Files.readAllBytes(file)));
      CheckResult result =
          new LinearizabilityChecker(budget).check(new CasRegister(initial), operations);
      console.println(
          file
              + ": "
              + result.verdict()
              + " ("
              + operations.size()
              + " operations, "
              + result.steps()
              + " steps)");
      return switch (result.verdict()) {
        case LINEARIZABLE -> ExitCodes.OK;
        case UNKNOWN -> ExitCodes.LIVENESS;
        case ILLEGAL -> {
          console.print(result.explained());
          yield ExitCodes.SAFETY;
        }
      };
    } catch (IOException e) {
      console.println("check-history: cannot read " + file + ": " + e);
    } catch (IllegalArgumentException e) {
      console.println("check-history: " + file + " is not a valid history: " + e.getMessage());
    }
    return ExitCodes.USAGE;
  }
}
