package io.raftoral.cli.command;

import io.raftoral.cli.text.Screen;
import io.raftoral.workflow.BranchFailedException;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.OutcomeUnknownException;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RecordedException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.UpdateFailedException;
import io.raftoral.workflow.WorkflowCancelledException;
import io.raftoral.workflow.WorkflowFailedException;
import io.raftoral.workflow.internal.wire.Answer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;
import tools.jackson.databind.node.ObjectNode;

/**
 * Reports a failure as a one-line message and an exit code, and also as JSON with {@code --json}.
 */
public final class CommandFailures {
  private final Screen screen;

  /** Reports to {@code screen}. */
  public CommandFailures(Screen screen) {
    this.screen = screen;
  }

  /** Handles invalid arguments. */
  public int onParameters(ParameterException e, String[] args) {
    CommandLine command = e.getCommandLine();
    screen.err().println("raftoral: " + usageError(e));
    if (command.getSubcommands().isEmpty()) {
      screen.err().println("Try: raftoral" + path(command) + " --help");
    } else {
      command.usage(screen.err());
    }
    screen.err().flush();
    return command.getCommandSpec().exitCodeOnInvalidInput();
  }

  private static String usageError(ParameterException e) {
    boolean unknownCommand =
        e instanceof UnmatchedArgumentException unmatched
            && !unmatched.isUnknownOption()
            && !e.getCommandLine().getSubcommands().isEmpty();
    return unknownCommand
        ? "unknown command "
            + oneLine(String.join(" ", ((UnmatchedArgumentException) e).getUnmatched()))
        : oneLine(e.getMessage());
  }

  /** Handles an exception from a command. */
  public int onExecution(Exception e, CommandLine command, ParseResult parsed) {
    int exitCode = exitCode(e);
    String message =
        e instanceof RaftoralException || e instanceof UsageException
            ? e.getMessage() + rootCause(e)
            : e.toString();
    if (e instanceof RefusedException refused
        && refused.code() == RefusedException.Code.NO_LEADER) {
      message += "; raftoral cluster status shows which nodes are unreachable";
    }
    var requestId = command.getCommandSpec().findOption(RequestIdOption.NAME);
    if (exitCode == ExitCode.UNKNOWN
        && requestId != null
        && !command.getParseResult().hasMatchedOption(requestId)
        && requestId.getValue() instanceof String generated) {
      message += "; repeat this command only with " + RequestIdOption.NAME + " " + generated;
    }
    if (exitCode == ExitCode.FAILED && !(e instanceof RaftoralException)) {
      // An unexpected exception is a bug, so log its stack trace.
      Logger log = LoggerFactory.getLogger(CommandFailures.class);
      log.error("{} failed", command.getCommandName(), e);
    }
    if (command.getParseResult().hasMatchedOption("--json")) {
      screen.line(Json.text(json(e, oneLine(message))));
    }
    screen.err().println("raftoral: " + oneLine(message));
    screen.err().flush();
    return exitCode;
  }

  /** Describes the root cause of a workflow failure, if it has one. */
  private static String rootCause(Exception e) {
    Throwable root =
        e.getCause() instanceof RecordedException recorded ? recorded.getCause() : null;
    while (root != null && root.getCause() != null) {
      root = root.getCause();
    }
    return root == null ? "" : "; caused by " + root;
  }

  static int exitCode(Exception e) {
    return switch (e) {
      case UsageException usage -> ExitCode.USAGE;
      case RaftoralException known -> exitCode(known);
      default -> ExitCode.FAILED;
    };
  }

  private static int exitCode(RaftoralException e) {
    return switch (e) {
      case ConfigurationException configuration -> ExitCode.USAGE;
      case LimitExceededException limit -> ExitCode.USAGE;
      case PayloadException payload -> ExitCode.USAGE;
      case RefusedException refused -> ExitCode.REFUSED;
      case NodeStoppedException stopped -> ExitCode.REFUSED;
      case RequestOutcomeUnknownException unknown -> ExitCode.UNKNOWN;
      case OutcomeUnknownException unknown -> ExitCode.FAILED;
      case SideEffectFailedException failed -> ExitCode.FAILED;
      case WorkflowFailedException failed -> ExitCode.FAILED;
      case UpdateFailedException failed -> ExitCode.FAILED;
      case BranchFailedException failed -> ExitCode.FAILED;
      case WorkflowCancelledException cancelled -> ExitCode.FAILED;
    };
  }

  private static ObjectNode json(Exception e, String message) {
    ObjectNode error = Json.object().put("error", kind(exitCode(e)));
    if (e instanceof RefusedException refused) {
      error.put("code", refused.code().name()).put("retryable", refused.retryable());
    }
    if (e instanceof WorkflowFailedException failed) {
      error.put("failureType", failed.failureType()).put("failureMessage", failed.failureMessage());
    }
    return error.put("message", message);
  }

  private static String kind(int exitCode) {
    return switch (exitCode) {
      case ExitCode.USAGE -> "usage";
      case ExitCode.REFUSED -> "refused";
      case ExitCode.UNKNOWN -> "unknown";
      default -> "failed";
    };
  }

  private static String path(CommandLine command) {
    CommandLine parent = command.getParent();
    return parent == null ? "" : path(parent) + " " + command.getCommandName();
  }

  static String oneLine(@Nullable String message) {
    return Answer.Refused.elide(String.valueOf(message))
        .strip()
        .replaceAll("\\s*[\\r\\n]+\\s*", "; ");
  }
}
