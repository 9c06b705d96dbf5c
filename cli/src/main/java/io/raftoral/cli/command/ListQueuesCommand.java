package io.raftoral.cli.command;

import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.ScreenTable.Fit;
import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.RaftoralClient;
import java.util.List;
import picocli.CommandLine.Command;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code queue list} command. */
@Command(name = "list", description = "List all queues, by name.")
final class ListQueuesCommand extends ClientCommand {
  @Override
  public Integer call() {
    List<QueueDescription> queues;
    try (RaftoralClient cluster = client.connect()) {
      queues = cluster.queues().list();
    }
    if (client.json()) {
      ObjectNode json = Json.object();
      ArrayNode array = json.putArray("queues");
      queues.forEach(queue -> array.add(QueueRows.json(queue)));
      screen.line(Json.text(json));
    } else if (queues.isEmpty()) {
      screen.line("no queues");
    } else {
      print(queues);
    }
    return ExitCode.OK;
  }

  private void print(List<QueueDescription> queues) {
    ScreenTable table =
        new ScreenTable(
            List.of(
                new Column("queue", Fit.ELASTIC, false),
                Column.text("limits"),
                Column.text("state"),
                Column.number("running"),
                Column.number("waiting"),
                Column.text("oldest"),
                new Column("started", Fit.WHOLE, true),
                Column.number("starts/s")));
    for (QueueDescription queue : queues) {
      table.row(
          List.of(
              Cell.of(queue.name()),
              Cell.of(QueueRows.limits(queue.limits())),
              Cell.of(QueueRows.state(queue)),
              Cell.of(queue.running()),
              Cell.of(queue.waiting()),
              Cell.of(QueueRows.age(queue.oldest())),
              Cell.of(queue.begun()),
              Cell.of(QueueRows.rate(queue))));
    }
    screen.table(table);
  }
}
