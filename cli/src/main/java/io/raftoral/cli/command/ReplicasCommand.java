package io.raftoral.cli.command;

import io.raftoral.cli.text.ScreenTable;
import io.raftoral.cli.text.ScreenTable.Cell;
import io.raftoral.cli.text.ScreenTable.Column;
import io.raftoral.cli.text.Tone;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RunProblem;
import io.raftoral.workflow.RunReplica;
import java.util.List;
import java.util.Locale;
import java.util.function.BiFunction;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/**
 * {@code workflow replicas}, {@code retry} and {@code skip}: show a run's replicas, and retry or
 * skip blocked ones.
 */
abstract class ReplicasCommand extends ClientCommand {
  private final BiFunction<RaftoralClient, String, List<RunReplica>> request;

  @Parameters(index = "0", paramLabel = "ID", description = "The workflow ID.")
  private String id = "";

  private ReplicasCommand(BiFunction<RaftoralClient, String, List<RunReplica>> request) {
    this.request = request;
  }

  @Command(
      name = "replicas",
      description = {
        "Show the state of a run on each node, and why it is blocked, if it is.",
        "Exit code 1 if the run is blocked on any node."
      })
  static final class Show extends ReplicasCommand {
    Show() {
      super(RaftoralClient::replicas);
    }
  }

  @Command(
      name = "retry",
      description =
          "Rebuild the blocked replicas of a run from its journal, and release it from quarantine.")
  static final class Retry extends ReplicasCommand {
    Retry() {
      super(RaftoralClient::retry);
    }
  }

  @Command(
      name = "skip",
      description =
          "Stop replaying a run on the nodes where it is blocked, until one of them becomes its owner.")
  static final class Skip extends ReplicasCommand {
    Skip() {
      super(RaftoralClient::skip);
    }
  }

  @Override
  public Integer call() {
    List<RunReplica> replicas;
    try (RaftoralClient cluster = client.connect()) {
      replicas = request.apply(cluster, id);
    }
    if (client.json()) {
      ObjectNode json = Json.object().put("workflow", id);
      ArrayNode array = json.putArray("replicas");
      replicas.forEach(replica -> array.add(json(replica)));
      screen.line(Json.text(json));
    } else {
      print(replicas);
    }
    return replicas.stream().anyMatch(replica -> replica.problem() != null)
        ? ExitCode.FAILED
        : ExitCode.OK;
  }

  private void print(List<RunReplica> replicas) {
    ScreenTable table = new ScreenTable(List.of(Column.text("node"), Column.text("state")));
    for (RunReplica replica : replicas) {
      table.row(List.of(Cell.of(replica.node()), new Cell(state(replica), tone(replica))));
    }
    screen.table(table);
    if (replicas.stream().anyMatch(replica -> replica.state() == RunReplica.State.ENDED)) {
      screen.line(
          "The run has finished. Use raftoral workflow restart to restart it from a journal position.",
          Tone.FAINT);
    }
    for (RunReplica replica : replicas) {
      RunProblem problem = replica.problem();
      if (problem != null) {
        screen.line("");
        screen.line(replica.node() + ": " + problem.message());
        problem.stack().forEach(frame -> screen.line("    at " + frame));
      }
    }
    BlockedNotice.of(id, replicas).printRemedies(screen, consequence());
  }

  private String consequence() {
    return this instanceof Retry
        ? "The run remains blocked: a retry replays it with the same code."
        : this instanceof Skip
            ? "The run remains blocked: its owner cannot skip it."
            : "The run is blocked on its owner.";
  }

  private static String state(RunReplica replica) {
    RunProblem problem = replica.problem();
    String state = replica.state().name().toLowerCase(Locale.ROOT);
    return problem == null
        ? state
        : state + ", " + problem.kind().name().toLowerCase(Locale.ROOT).replace('_', ' ');
  }

  private static Tone tone(RunReplica replica) {
    if (replica.problem() != null) {
      return Tone.BAD;
    }
    return switch (replica.state()) {
      case ACTIVE -> Tone.GOOD;
      case UNREACHABLE, BLOCKED -> Tone.BAD;
      case UNKNOWN, SHADOW, COLD, ASLEEP, ENDED -> Tone.PLAIN;
    };
  }

  private static ObjectNode json(RunReplica replica) {
    ObjectNode json =
        Json.object().put("node", replica.node()).put("state", replica.state().name());
    RunProblem problem = replica.problem();
    if (problem != null) {
      ObjectNode details =
          json.putObject("problem")
              .put("kind", problem.kind().name())
              .put("message", problem.message())
              .put("line", problem.line());
      if (problem.kind() == RunProblem.Kind.DIVERGED) {
        details
            .put("position", problem.position())
            .put("expected", problem.expected())
            .put("actual", problem.actual());
      }
      ArrayNode stack = details.putArray("stack");
      problem.stack().forEach(stack::add);
    }
    return json;
  }
}
