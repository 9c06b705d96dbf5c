package io.raftoral.cli.command;

import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.ScreenTable.Fit;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.ScheduleDescription;
import java.util.List;
import java.util.Map;
import picocli.CommandLine.Command;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code schedule list} command. */
@Command(name = "list", description = "List all schedules, by ID.")
final class ListSchedulesCommand extends ClientCommand {
  @Override
  public Integer call() {
    List<ScheduleDescription> schedules;
    Map<String, List<String>> warnings;
    try (RaftoralClient cluster = client.connect()) {
      schedules = cluster.schedules().list();
      warnings = cluster.schedules().warnings();
    }
    if (client.json()) {
      ObjectNode json = Json.object();
      ArrayNode array = json.putArray("schedules");
      schedules.forEach(schedule ->
          array.add(ScheduleRows.json(schedule, warnings.getOrDefault(schedule.id(), List.of()))));
      screen.line(Json.text(json));
    } else if (schedules.isEmpty()) {
      screen.line("no schedules");
    } else {
      print(schedules);
      warnings.forEach(
          (id, all) -> all.forEach(each -> screen.line("warning: " + id + " " + each)));
    }
    return ExitCode.OK;
  }

  private void print(List<ScheduleDescription> schedules) {
    ScreenTable table =
        new ScreenTable(
            List.of(
                new Column("schedule", Fit.ELASTIC, false),
                Column.text("type"),
                Column.text("when"),
                Column.text("next"),
                Column.text("last run"),
                Column.number("started"),
                new Column("skipped", Fit.WHOLE, true),
                new Column("waiting", Fit.WHOLE, true)));
    for (ScheduleDescription schedule : schedules) {
      table.row(
          List.of(
              Cell.of(schedule.id()),
              Cell.of(schedule.type()),
              Cell.of(ScheduleRows.timing(schedule.timing(), schedule.options())),
              Cell.of(ScheduleRows.next(schedule)),
              Cell.of(ScheduleRows.lastEnd(schedule)),
              Cell.of(schedule.started()),
              Cell.of(schedule.skipped()),
              Cell.of(schedule.waiting())));
    }
    screen.table(table);
  }
}
