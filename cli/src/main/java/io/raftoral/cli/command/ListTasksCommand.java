package io.raftoral.cli.command;

import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.ScreenTable.Fit;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.TaskStatus;
import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;
import java.util.List;
import picocli.CommandLine.Command;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** {@code task list}. Its JSON has the fields of the HTTP API's {@code GET /tasks}. */
@Command(
    name = "list",
    description = "List waiting and running tasks by name, and the connected workers.")
final class ListTasksCommand extends ClientCommand {
  @Override
  public Integer call() {
    TaskStatus status;
    try (RaftoralClient cluster = client.connect()) {
      status = cluster.tasks().status();
    }
    if (client.json()) {
      screen.line(Json.text(json(status)));
      return ExitCode.OK;
    }
    printTasks(status.tasks());
    screen.line("");
    printWorkers(status.workers());
    for (TaskStatus.Demand task : status.tasks()) {
      if (task.waiting() > 0 && task.workers() == 0) {
        boolean hung =
            status.workers().stream().anyMatch(worker -> worker.tasks().contains(task.name()));
        screen.line(
            hung
                ? "warning: all workers for task " + task.name() + " hang: restart them"
                : "warning: no worker handles task "
                    + task.name()
                    + ": start one, or check the task's name");
      }
    }
    if (!status.unresponsiveNodes().isEmpty()) {
      screen.line(
          "warning: the counts omit nodes that did not respond: "
              + String.join(", ", status.unresponsiveNodes()));
    }
    return ExitCode.OK;
  }

  private static ObjectNode json(TaskStatus status) {
    ObjectNode json =
        Json.object()
            .put("demand", status.tasks().stream().mapToLong(ListTasksCommand::demand).sum());
    ArrayNode tasks = json.putArray("tasks");
    for (TaskStatus.Demand task : status.tasks()) {
      tasks
          .addObject()
          .put("task", task.name())
          .put("waiting", task.waiting())
          .put("running", task.running())
          .put("demand", demand(task))
          .put("workers", task.workers())
          .put("oldestAgeMs", task.oldestAge().toMillis())
          .put("oldestWorkflow", task.waiting() == 0 ? null : task.oldestWorkflowId());
    }
    ArrayNode workers = json.putArray("workers");
    for (TaskStatus.ConnectedWorker worker : status.workers()) {
      ObjectNode row = workers.addObject().put("worker", worker.name());
      worker.tasks().forEach(row.putArray("tasks")::add);
      row.put("running", worker.running()).put("lastSeenMs", worker.lastSeen().toMillis());
    }
    status.unresponsiveNodes().forEach(json.putArray("unresponsiveNodes")::add);
    return json;
  }

  private static long demand(TaskStatus.Demand task) {
    return (long) task.waiting() + task.running();
  }

  private void printTasks(List<TaskStatus.Demand> tasks) {
    if (tasks.isEmpty()) {
      screen.line("no open tasks");
      return;
    }
    ScreenTable table =
        new ScreenTable(
            List.of(
                new Column("task", Fit.ELASTIC, false),
                Column.number("waiting"),
                Column.number("running"),
                Column.number("workers"),
                Column.text("longest wait"),
                new Column("workflow", Fit.ELASTIC, false)));
    for (TaskStatus.Demand task : tasks) {
      table.row(
          List.of(
              Cell.of(task.name()),
              Cell.of(task.waiting()),
              Cell.of(task.running()),
              Cell.of(task.workers()),
              Cell.of(task.waiting() == 0 ? "" : seconds(task.oldestAge())),
              Cell.of(task.oldestWorkflowId())));
    }
    screen.table(table);
  }

  private void printWorkers(List<TaskStatus.ConnectedWorker> workers) {
    if (workers.isEmpty()) {
      screen.line("no connected workers");
      return;
    }
    ScreenTable table =
        new ScreenTable(
            List.of(
                new Column("worker", Fit.ELASTIC, false),
                Column.number("running"),
                Column.text("last seen"),
                new Column("tasks", Fit.ELASTIC, false)));
    for (TaskStatus.ConnectedWorker worker : workers) {
      table.row(
          List.of(
              Cell.of(worker.name()),
              Cell.of(worker.running()),
              Cell.of(
                  worker.lastSeen().toSeconds() == 0 ? "now" : seconds(worker.lastSeen()) + " ago"),
              Cell.of(String.join(", ", worker.tasks()))));
    }
    screen.table(table);
  }

  private static String seconds(Duration duration) {
    return Durations.text(Duration.ofSeconds(duration.toSeconds()));
  }
}
