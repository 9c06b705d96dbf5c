package io.raftoral.cli.command;

import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.QueuePlace;
import io.raftoral.workflow.QueueWait;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.base.Durations;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import tools.jackson.databind.node.ArrayNode;
import tools.jackson.databind.node.ObjectNode;

/** The {@code queue describe} command. */
@Command(
    name = "describe",
    description = "Show a queue: its limits, queued runs and permit holders.")
final class DescribeQueueCommand extends ClientCommand {
  @Parameters(index = "0", paramLabel = "NAME", description = "The queue's name.")
  private String name = "";

  @Option(
      names = "--after",
      paramLabel = "CURSOR",
      description = "Continue the list of queued runs or of permit holders after this entry.")
  private String after = "";

  @Override
  public Integer call() {
    QueueDescription queue;
    Map<String, String> blocked;
    try (RaftoralClient cluster = client.connect()) {
      queue = cluster.queues().describe(name, after);
      blocked = blockedHolders(cluster, queue);
    }
    if (client.json()) {
      ObjectNode json = QueueRows.json(queue);
      ArrayNode permits = json.putArray("places");
      for (QueuePlace permit : queue.places()) {
        permits
            .addObject()
            .put("workflow", permit.workflowId())
            .put("run", permit.run())
            .put("effect", permit.effect())
            .put("key", permit.key())
            .put("since", permit.since().toString())
            .put("cursor", permit.cursor())
            .put("blocked", blocked.get(permit.workflowId()));
      }
      ArrayNode waits = json.putArray("waits");
      for (QueueWait wait : queue.waits()) {
        waits
            .addObject()
            .put("workflow", wait.workflowId())
            .put("run", wait.run())
            .put("effect", wait.effect())
            .put("key", wait.key())
            .put("priority", wait.priority())
            .put("since", wait.since().toString())
            .put("cursor", wait.cursor());
      }
      screen.line(Json.text(json));
    } else {
      print(queue, blocked);
    }
    return ExitCode.OK;
  }

  /** Returns why each blocked permit holder is blocked, by workflow ID. */
  private static Map<String, String> blockedHolders(
      RaftoralClient cluster, QueueDescription queue) {
    Map<String, String> problems = new TreeMap<>();
    for (String id :
        queue.places().stream()
            .map(QueuePlace::workflowId)
            .filter(id -> !id.isEmpty())
            .distinct()
            .toList()) {
      try {
        String problem = cluster.describe(id).problem();
        if (problem != null) {
          problems.put(id, problem);
        }
      } catch (RefusedException refused) {
        // The run may have finished and been deleted since the queue was described.
        if (refused.code() != RefusedException.Code.UNKNOWN_WORKFLOW) {
          throw refused;
        }
      }
    }
    return problems;
  }

  private void print(QueueDescription queue, Map<String, String> blocked) {
    DetailTable details = new DetailTable();
    details.add("queue", queue.name());
    details.add("limits", QueueRows.limits(queue.limits()));
    if (queue.limits().rate() > 0) {
      details.add("burst", "at most " + queue.limits().burst());
    }
    if (!queue.limits().keptFor().equals(QueueLimits.DEFAULT_KEPT)) {
      details.add(
          "retained",
          Durations.text(queue.limits().keptFor())
              + " minimum, for permits of interrupted side effects");
    }
    if (!queue.limits().longSleep().isZero()) {
      details.add(
          "long sleep",
          Durations.text(queue.limits().longSleep())
              + ": a run that sleeps at least this long releases its permit");
    }
    details.add("state", QueueRows.state(queue));
    details.add("created", Times.seconds(queue.createdAt()));
    String waits = queue.oldest() == null ? "" : ", oldest for " + QueueRows.age(queue.oldest());
    details.add("revision", queue.revision());
    details.add("waiting", queue.waiting() + " of at most " + queue.limits().waiting() + waits);
    for (QueueWait wait : queue.waits()) {
      details.add(
          "",
          describeEntry(wait.effect(), wait.workflowId(), wait.key())
              + ", since "
              + Times.seconds(wait.since()));
    }
    addMore(details, queue.waiting(), queue.waits().stream().map(QueueWait::cursor).toList());
    details.add(
        "started",
        queue.begun()
            + ", "
            + QueueRows.rate(queue)
            + " per second in the last "
            + Durations.text(QueueDescription.RATE_WINDOW));
    details.add("running", String.valueOf(queue.running()));
    for (QueuePlace permit : queue.places()) {
      details.add(
          "",
          describeEntry(permit.effect(), permit.workflowId(), permit.key())
              + ", since "
              + Times.seconds(permit.since())
              + (blocked.containsKey(permit.workflowId()) ? ", BLOCKED" : ""));
    }
    addMore(details, queue.running(), queue.places().stream().map(QueuePlace::cursor).toList());
    if (!blocked.isEmpty()) {
      details.add(
          "blocked",
          blocked.size()
              + " of the listed runs; they keep their permits until they continue or are terminated");
      details.add("", "raftoral workflow replicas ID shows the cause");
    }
    details.print(screen);
  }

  /** Points to the next page of a list, if this one is full. */
  private static void addMore(DetailTable details, long total, List<String> cursors) {
    if (total > cursors.size() && cursors.size() == QueueDescription.MAX_PLACES) {
      String next =
          cursors.getLast().isEmpty() ? "" : "; for the next, add --after=" + cursors.getLast();
      details.add("", "… " + cursors.size() + " of " + total + " are shown" + next);
    }
  }

  private static String describeEntry(String effect, String workflowId, String key) {
    return (effect.isEmpty() ? "" : "effect " + effect + " of ")
        + workflowId
        + (key.isEmpty() ? "" : " with key " + key);
  }
}
