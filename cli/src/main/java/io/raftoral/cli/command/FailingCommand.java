package io.raftoral.cli.command;

import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.FailingStepGroup;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.support.ShellWords;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code workflow failing}. Its JSON has the fields of the HTTP API's {@code /failing-steps}. */
@Command(
    name = "failing",
    description =
        "Show the steps that are being retried or wait for an operator, and the bugs that block runs, by workflow type, step and exception.")
final class FailingCommand extends ClientCommand {
  @Parameters(arity = "0..1", paramLabel = "ID", description = "Only the steps of this workflow.")
  private @Nullable String id;

  /** Returns the failing steps as a supplement to other output, which older clusters lack. */
  static List<FailingStepGroup> groupsIfRecorded(RaftoralClient cluster, @Nullable String id) {
    try {
      return groups(cluster, id);
    } catch (RefusedException unavailable) {
      return List.of();
    }
  }

  private static List<FailingStepGroup> groups(RaftoralClient cluster, @Nullable String id) {
    return id == null ? cluster.failingSteps() : cluster.failingSteps(id);
  }

  static String attempt(FailingStepGroup group) {
    return "attempt "
        + group.sampleAttempt()
        + (group.maxAttempts() == 0 ? "" : " of " + group.maxAttempts());
  }

  @Override
  public Integer call() {
    List<FailingStepGroup> groups;
    try (RaftoralClient cluster = client.connect()) {
      groups = groups(cluster, id);
    }
    if (client.json()) {
      screen.line(Json.text(json(groups)));
    } else if (groups.isEmpty()) {
      screen.line("no failing steps");
    } else {
      for (int i = 0; i < groups.size(); i++) {
        print(groups.get(i), i == 0);
      }
    }
    return ExitCode.OK;
  }

  private void print(FailingStepGroup group, boolean isFirst) {
    if (!isFirst) {
      screen.line("");
    }
    String cause = group.step() + ": " + group.failureType();
    screen.line(
        oneLine(group.workflowType() + ", step " + cause),
        group.polling() == group.count() ? Tone.PLAIN : Tone.BAD);
    Duration age = Duration.between(group.since(), Instant.now());
    screen.line(
        "  steps   %d failing, %d waiting for an operator%s; the oldest for %s"
            .formatted(
                group.count(),
                group.waiting(),
                group.polling() == 0 ? "" : ", " + group.polling() + " asked to retry later",
                age.toHours() > 0
                    ? age.toHours() + " h " + age.toMinutesPart() + " min"
                    : age.toMinutes() > 0
                        ? age.toMinutes() + " min"
                        : Math.max(0, age.toSeconds()) + " s"));
    if (group.sampleAttempt() > 0 || group.isBug()) {
      String message = group.sampleMessage().isEmpty() ? "" : ": " + group.sampleMessage();
      String state = group.isBug() ? "blocked by a bug" : attempt(group);
      screen.line("  sample  " + oneLine(group.sampleWorkflowId() + ", " + state + message));
    }
    if (group.messages().size() > 1) {
      long counted = group.messages().stream().mapToLong(FailingStepGroup.Message::count).sum();
      String label = "  message " + (counted < group.count() ? "at least " : "");
      group
          .messages()
          .forEach(each -> screen.line(label + each.count() + " × " + oneLine(each.text())));
    }
    if (id == null) {
      String type = " --type " + ShellWords.printable(group.workflowType());
      screen.line(
          "  list    raftoral workflow list"
              + type
              + " --where "
              + ShellWords.printable("#failing=" + cause),
          Tone.FAINT);
      String retry =
          "  retry   raftoral workflow retry-steps"
              + type
              + " --failing "
              + ShellWords.printable(cause);
      if (group.isBug()) {
        screen.line("  repair  deploy a fix, or let the exception through:", Tone.FAINT);
        screen.line(
            "          raftoral workflow fail-steps"
                + type
                + " --failing "
                + ShellWords.printable(cause),
            Tone.FAINT);
      } else if (group.messages().size() > 1) {
        for (FailingStepGroup.Message each : group.messages()) {
          String message = " --message=" + ShellWords.printable(each.text());
          screen.line(retry + message + " --rate 1/1s", Tone.FAINT);
        }
      } else {
        screen.line(retry + " --rate 1/1s", Tone.FAINT);
      }
    }
  }

  /** Keeps a service's response from forging lines or controlling the terminal. */
  static String oneLine(String text) {
    return text.replaceAll("[\\p{Cc}\\p{Cf}\\v]+", " ");
  }

  private static ObjectNode json(List<FailingStepGroup> groups) {
    ObjectNode json = Json.object();
    ArrayNode array = json.putArray("groups");
    for (FailingStepGroup group : groups) {
      ObjectNode row = array.addObject();
      row.put("type", group.workflowType())
          .put("step", group.step())
          .put("failureType", group.failureType())
          .put("count", group.count())
          .put("waiting", group.waiting())
          .put("polling", group.polling())
          .put("since", group.since().toString())
          .put("where", "#failing=" + group.step() + ": " + group.failureType())
          .put("sampleWorkflow", group.sampleWorkflowId())
          .put("sampleMessage", group.sampleMessage())
          .put("sampleAttempt", group.sampleAttempt())
          .put("maxAttempts", group.maxAttempts() == 0 ? null : group.maxAttempts());
      ArrayNode messages = row.putArray("messages");
      for (FailingStepGroup.Message message : group.messages()) {
        ArrayNode where =
            messages
                .addObject()
                .put("text", message.text())
                .put("count", message.count())
                .putArray("where");
        message
            .filter()
            .variables()
            .forEach(each -> where.add(each.variable() + "=" + each.json()));
      }
    }
    return json;
  }
}
