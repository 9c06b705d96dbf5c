package io.raftoral.cli.command;

import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RaftoralClient;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** {@code queue pause}, {@code resume}, {@code drain} and {@code delete}. */
abstract class ChangeQueueCommand extends ClientCommand {
  @Mixin private final RevisionOption revision = new RevisionOption();

  @Parameters(index = "0", paramLabel = "NAME", description = "The queue's name.")
  private String name = "";

  @Command(
      name = "pause",
      description =
          "Pause a queue: stop dispatching runs until it is resumed. Started runs continue, and new runs are"
              + " still accepted.")
  static final class Pause extends ChangeQueueCommand {
    @Override
    String change(Queues queues, String name) {
      queues.pause(name);
      return "is paused";
    }
  }

  @Command(name = "resume", description = "Resume a paused or draining queue.")
  static final class Resume extends ChangeQueueCommand {
    @Override
    String change(Queues queues, String name) {
      queues.resume(name);
      return "is resumed";
    }
  }

  @Command(
      name = "drain",
      description =
          "Drain a queue: reject new runs until it is resumed. Queued runs still start as permits become available.")
  static final class Drain extends ChangeQueueCommand {
    @Override
    String change(Queues queues, String name) {
      queues.drain(name);
      return "is draining";
    }
  }

  @Command(
      name = "delete",
      description = "Delete a queue that has no queued runs. Started runs continue.")
  static final class Delete extends ChangeQueueCommand {
    @Override
    String change(Queues queues, String name) {
      queues.delete(name);
      return "is deleted";
    }
  }

  /** Applies the change, and returns a description of the result. */
  abstract String change(Queues queues, String name);

  @Override
  public Integer call() {
    String outcome;
    try (RaftoralClient cluster = client.connect()) {
      outcome = change(revision.of(cluster.queues()), name);
    }
    screen.line(
        client.json()
            ? Json.text(Json.object().put("queue", name).put("accepted", true))
            : name + " " + outcome);
    return ExitCode.OK;
  }
}
