package io.raftoral.cli.command;

import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.proto.v1.ClientProto.InboxPage;
import io.raftoral.transactions.RecoveryReport;
import io.raftoral.transactions.RestoreReconciler.LostStep;
import io.raftoral.workflow.HistoryEntry;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunDescription;
import io.raftoral.workflow.RunSummary;
import io.raftoral.workflow.internal.base.Texts;
import io.raftoral.workflow.internal.client.ProtocolRecovery;
import io.raftoral.workflow.internal.payload.Envelopes;
import io.raftoral.workflow.internal.support.ShellWords;
import java.io.IOException;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** Writes what each held workflow has lost, and the commands that resolve it. */
final class ReviewReport {
  private static final int JOURNAL_LINES = 3;

  private record Finding(String source, LostStep step) {
    long position() {
      return Long.parseLong("0" + step.operationKey().replaceFirst("(?s).*\\D", ""));
    }
  }

  private final RaftoralClient client;
  private final Envelopes envelopes;
  private final Map<String, List<Finding>> findings = new TreeMap<>();

  ReviewReport(RaftoralClient client, Envelopes envelopes) {
    this.client = client;
    this.envelopes = envelopes;
  }

  void add(String source, List<LostStep> steps) {
    for (LostStep step : steps) {
      findings
          .computeIfAbsent(step.workflowId(), _ -> new ArrayList<>())
          .add(new Finding(source, step));
    }
  }

  void write(RecoveryReport report, Path directory) throws IOException {
    long firstLostRun = client.recovery().status().firstLostRun();
    try (Writer text = Files.newBufferedWriter(OwnerOnly.file(directory.resolve("report.txt")));
        Writer json = Files.newBufferedWriter(OwnerOnly.file(directory.resolve("steps.jsonl")))) {
      text.write(
          "Changes after "
              + report.stateTime()
              + " were lost. Workflows to review: "
              + report.workflowIds().size()
              + ".\n");
      text.write(
          "Resend your messages and run 'recovery resume --except' first. Then run one command for each workflow.\n");
      for (String warning : report.warnings()) {
        text.write("Warning: " + printable(warning) + "\n");
      }
      for (String id : report.workflowIds()) {
        List<Finding> lost =
            findings.getOrDefault(id, List.of()).stream()
                .sorted(
                    Comparator.<Finding>comparingLong(each -> each.step().run())
                        .thenComparingLong(Finding::position))
                .toList();
        for (String line :
            section(id, lost, report.lostStarts().getOrDefault(id, List.of()), firstLostRun)) {
          text.write(printable(line) + "\n");
        }
        for (Finding each : lost) {
          json.write(json(each) + "\n");
        }
      }
    }
    // Keeps the IDs that the operator has added.
    Path held = directory.resolve("held.txt");
    Set<String> ids =
        new LinkedHashSet<>(Files.exists(held) ? WorkflowIdFile.lines(held) : List.of());
    report.workflowIds().stream().filter(id -> id.matches("[^\r\n]*")).forEach(ids::add);
    Files.write(OwnerOnly.file(held), ids);
  }

  private List<String> section(
      String id, List<Finding> lost, List<String> lostStarts, long firstLostRun) {
    RunDescription run = RecoveryCommands.findRun(client, id);
    List<String> lines = new ArrayList<>(List.of("", id + ": " + state(run, firstLostRun)));
    if (run != null) {
      lines.add("  input    " + Texts.cut(run.input(), HistoryEntry.SHOWN_CHARS));
      run.journal().stream()
          .skip(Math.max(0, run.journal().size() - JOURNAL_LINES))
          .forEach(entry ->
              lines.add(
                  "  journal  %d  %s %s %s"
                      .formatted(
                          entry.position(),
                          entry.kind(),
                          entry.name(),
                          Texts.cut(entry.value(), HistoryEntry.SHOWN_CHARS))));
    }
    for (Finding each : lost) {
      LostStep step = each.step();
      String result = envelopes.showText(step.result());
      lines.add(
          "  LOST     "
              + each.source()
              + ": "
              + (step.time() == null
                  ? result
                  : "%s = %s  at %s  key %s"
                      .formatted(
                          step.name().isEmpty() ? "unnamed step" : step.name(),
                          result,
                          step.time(),
                          step.operationKey()))
              + (step.requestId().isEmpty() ? "" : "  after request ID " + step.requestId()));
    }
    lostStarts.forEach(reason -> lines.add("  LOST     " + reason));
    if (run != null && !run.signals().isEmpty()) {
      ((ProtocolRecovery) client.recovery())
          .pendingMessages(id)
          .forEach(message -> lines.add("  pending  " + line(message, envelopes)));
    }
    if (ResolveCommand.isTooLarge(client, run, firstLostRun)) {
      lines.add("  This workflow " + ResolveCommand.TOO_LARGE + ":");
      lines.add(command("--terminate", id));
      return lines;
    }
    if (run != null && ResolveCommand.hasFailed(run.summary())) {
      lines.add("  Before --redo, repeat the lost retry-step, restart or start.");
    }
    lines.add("  If every lost step is undone, or deduplicated by a business key:");
    lines.add(command("--redo", id));
    if (run != null
        && !lost.isEmpty()
        && lost.stream().allMatch(each -> mayFollowMessage(each, run.summary()))) {
      lines.add(
          "  To keep the lost steps, if the run can do without the messages that caused them:");
      lines.add(command("--skip REQUEST-ID", id));
    }
    lines.add("  If the workflow had finished, or you finish its work yourself:");
    lines.add(command("--terminate", id));
    return lines;
  }

  /** A step that the restored run executes next is repeated, whichever messages are skipped. */
  private static boolean mayFollowMessage(Finding lost, RunSummary run) {
    return lost.step().run() == run.run()
        ? lost.position() > run.checkpoints() + 1
        : lost.position() > 1;
  }

  private static String state(@Nullable RunDescription run, long firstLostRun) {
    if (run == null) {
      return "started after the backup, and has no run until its parent, schedule or client starts it again";
    }
    RunSummary summary = run.summary();
    return summary.type()
        + (run.parent().isEmpty() ? "" : ", child of " + run.parent())
        + (summary.endedAt() != null
            ? ", " + summary.status()
            : summary.run() >= firstLostRun
                ? ", started again since the restore"
                : ", open in the backup");
  }

  private String json(Finding finding) {
    LostStep step = finding.step();
    return Json.text(
        Json.object()
            .put("workflowId", step.workflowId())
            .put("source", finding.source())
            .put("operationKey", step.operationKey())
            .put("name", step.name().isEmpty() ? null : step.name())
            .put("requestId", step.requestId().isEmpty() ? null : step.requestId())
            .put("time", Objects.toString(step.time(), null))
            .put("result", envelopes.showText(step.result())));
  }

  static String line(InboxPage.Entry message, Envelopes envelopes) {
    return printable(
        "%s(%s)  request ID %s"
            .formatted(
                message.getName(), envelopes.showText(message.getValue()), message.getRequestId()));
  }

  private static String command(String action, String id) {
    return "    raftoral recovery resolve " + action + " " + ShellWords.operand(id);
  }

  /** Keeps an application's strings from adding lines, which could look like commands. */
  private static String printable(String line) {
    return line.replaceAll("[\\p{Cc}\\v]", " ");
  }
}
