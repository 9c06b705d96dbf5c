package io.raftoral.cli.command;

import io.raftoral.proto.v1.ClientProto.InboxPage;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.LimitExceededException;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.client.ProtocolRecovery;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The {@code recovery resolve} command. Each step can be repeated, and resuming comes last. */
@Command(
    name = "resolve",
    description = "End the hold of reviewed workflows that lost steps. This cannot be undone.")
final class ResolveCommand extends ClientCommand {
  static final String TOO_LARGE =
      "is too large for --redo: its journal and pending messages exceed the 3 MiB that a restart can copy."
          + " Undo nothing, and neither resume nor restart it. Use recovery resolve --terminate, then do its"
          + " remaining work, and any step that you have already undone, by hand or in a new workflow";

  @Parameters(paramLabel = "ID", description = "Held workflows.")
  private List<String> ids = new ArrayList<>();

  @Option(
      names = "--ids",
      paramLabel = "FILE",
      description = "Workflow IDs, one per line. Those that are no longer held are ignored.")
  private @Nullable Path file;

  @Option(
      names = "--redo",
      description =
          "Execute the lost steps again, with new operation keys. First undo those that no business key deduplicates.")
  private boolean redo;

  @Option(
      names = "--skip",
      paramLabel = "REQUEST-ID",
      description =
          "Discard a pending message that was processed before the disaster, and continue with new operation keys. Repeatable; 'recovery messages' lists them.")
  private List<String> skipped = new ArrayList<>();

  @Option(names = "--terminate", description = "End the run without executing any code.")
  private boolean terminate;

  @Override
  public Integer call() {
    if ((redo ? 1 : 0) + (skipped.isEmpty() ? 0 : 1) + (terminate ? 1 : 0) != 1) {
      throw new UsageException("give one of --redo, --skip and --terminate");
    }
    if (ids.isEmpty() == (file == null) || !skipped.isEmpty() && ids.size() != 1) {
      throw new UsageException("give either workflow IDs or --ids FILE; --skip applies to one ID");
    }
    try (RaftoralClient cluster = client.connect()) {
      ProtocolRecovery recovery = (ProtocolRecovery) cluster.recovery();
      var status = recovery.status();
      if (status.allHeld()) {
        throw new UsageException(
            "all workflows are held: first run recovery resume --except held.txt");
      }
      List<String> selected = select(cluster, recovery.heldIds().collect(Collectors.toSet()));
      if (!skipped.isEmpty()) {
        String id = selected.getFirst();
        if (isTooLarge(cluster, RecoveryCommands.findRun(cluster, id), status.firstLostRun())
            && recovery.exceedsRestartLimit(id, false)) {
          print(id, "still held: it " + TOO_LARGE);
          return ExitCode.REFUSED;
        }
        skip(recovery, id);
      }
      int exitCode = ExitCode.OK;
      for (String id : selected) {
        String outcome;
        try {
          outcome = resolve(cluster, id, status.firstLostRun());
        } catch (RefusedException | LimitExceededException refused) {
          if (refused instanceof RefusedException outage && outage.retryable()) {
            throw refused;
          }
          outcome = "still held: " + refused.getMessage();
          exitCode = ExitCode.REFUSED;
        }
        print(id, outcome);
      }
      return exitCode;
    }
  }

  private void print(String id, String outcome) {
    screen.line(
        client.json()
            ? Json.text(Json.object().put("workflowId", id).put("outcome", outcome))
            : id + ": " + outcome);
  }

  private void printDiscarded(String id, List<InboxPage.Entry> messages) {
    Envelopes envelopes = Envelopes.of(client.codec());
    messages.forEach(message -> print(id, "discarded " + ReviewReport.line(message, envelopes)));
  }

  static boolean hasFailed(RunSummary run) {
    return run.status() == RunStatus.FAILED
        || run.status() == RunStatus.TIMED_OUT
        || run.status() == RunStatus.CANCELLED;
  }

  private List<String> select(RaftoralClient cluster, Set<String> held) {
    if (file != null) {
      List<String> listed =
          WorkflowIdFile.read(
              file,
              id -> held.contains(id) || RecoveryCommands.findRun(cluster, id) != null,
              _ -> {});
      listed.stream()
          .filter(id -> !held.contains(id))
          .forEach(id -> screen.err().println(id + ": not held"));
      return listed.stream().filter(held::contains).toList();
    }
    List<String> unknown = ids.stream().filter(id -> !held.contains(id)).toList();
    if (!unknown.isEmpty()) {
      throw new UsageException("nothing was resolved: these IDs are not held: " + unknown);
    }
    return ids.stream().distinct().toList();
  }

  private void skip(ProtocolRecovery recovery, String id) {
    Set<String> unknown = new LinkedHashSet<>(skipped);
    List<InboxPage.Entry> messages =
        recovery.pendingMessages(id).stream()
            .filter(message -> unknown.contains(message.getRequestId()))
            .toList();
    messages.forEach(message -> unknown.remove(message.getRequestId()));
    if (!unknown.isEmpty()) {
      throw new UsageException(
          "nothing was resolved: these messages are not pending: "
              + unknown
              + ". Resend them first, and check with recovery messages. If an interrupted command has discarded them, finish with --redo");
    }
    recovery.discardMessages(id, skipped);
    printDiscarded(id, messages);
  }

  private String resolve(RaftoralClient cluster, String id, long firstLostRun) {
    RunDescription description = RecoveryCommands.findRun(cluster, id);
    if (description == null && terminate) {
      return "has no run, and stays held; use recovery resume once nothing can start it";
    }
    RunSummary run = description == null ? null : description.summary();
    if (run != null && hasFailed(run) && !terminate) {
      // Without the hold, a later retry would use the key of a step that has been undone.
      throw new RefusedException(
          RefusedException.Code.RUN_ENDED,
          "its run is "
              + run.status()
              + ". Repeat the lost retry-step, restart or start before --redo, or leave it ended with --terminate");
    }
    String outcome;
    if (description == null || run == null || run.endedAt() != null) {
      outcome = "has no open run, and is no longer held";
    } else if (terminate) {
      List<InboxPage.Entry> pending =
          description.signals().isEmpty()
              ? List.of()
              : ((ProtocolRecovery) cluster.recovery()).pendingMessages(id);
      cluster.forRun(run.run()).terminate(id, "resolved after a restore");
      printDiscarded(id, pending);
      outcome = "terminated";
    } else {
      if (needsRestart(description, firstLostRun)) {
        restart(cluster, run);
      }
      outcome = "resumed with new operation keys";
    }
    cluster.recovery().resume(List.of(id));
    return outcome;
  }

  /**
   * Other services remember the lost keys. A run that started since the restore has new ones,
   * unless it is a retry.
   */
  private static boolean needsRestart(RunDescription run, long firstLostRun) {
    return run.summary().run() < firstLostRun
        || run.previous() != 0
        || RecoveryCommands.isOverdue(run.summary());
  }

  /** Whether {@code --redo} would be refused because of the run's size. */
  static boolean isTooLarge(
      RaftoralClient cluster, @Nullable RunDescription run, long firstLostRun) {
    return run != null
        && (run.summary().endedAt() == null || hasFailed(run.summary()))
        && needsRestart(run, firstLostRun)
        && ((ProtocolRecovery) cluster.recovery())
            .exceedsRestartLimit(run.summary().workflowId(), true);
  }

  private static void restart(RaftoralClient cluster, RunSummary run) {
    try {
      cluster.forRun(run.run()).restart(run.workflowId(), lastPosition(cluster, run));
    } catch (LimitExceededException _) {
      // The node suggests an earlier position, which would repeat steps that were not lost.
      throw new LimitExceededException("it " + TOO_LARGE);
    }
  }

  /** Branches share one sequence of positions, except under the THREADS scheduler. */
  private static long lastPosition(RaftoralClient cluster, RunSummary run) {
    return cluster
        .history(run.workflowId(), run.run())
        .filter(entry -> entry.branch().isEmpty() || entry.position() == run.checkpoints())
        .mapToLong(HistoryEntry::position)
        .max()
        .orElse(0);
  }
}
