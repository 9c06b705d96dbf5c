package io.raftoral.cli.command;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.RunSummary;
import java.util.Map;
import tools.jackson.databind.node.ObjectNode;

/** Formats runs for output. */
final class RunRows {
  private RunRows() {}

  static ObjectNode json(RunSummary run) {
    ObjectNode json =
        Json.object()
            .put("workflow", run.workflowId())
            .put("run", run.run())
            .put("type", run.type())
            .put("version", run.version())
            .put("status", run.status().name())
            .put("startedAt", run.startedAt().toString())
            .put("endedAt", run.endedAt() == null ? null : run.endedAt().toString())
            .put("checkpoints", run.checkpoints())
            .put("successor", run.successor() == 0 ? null : run.successor());
    if (run.activity() != null) {
      json.set("activity", ActivityRows.json(run.activity()));
    }
    return json;
  }

  /** Whether the responding node reports that it cannot continue the run. */
  static boolean isBlocked(RunSummary run) {
    return run.activity() != null && run.activity().kind().equals("blocked");
  }

  /**
   * Returns the run's status and successor. A blocked run's status names the node, because the
   * responding node may be a shadow whose owner still makes progress.
   */
  static String status(RunSummary run) {
    if (run.activity() != null && isBlocked(run)) {
      return run.activity().brief();
    }
    return status(run.status()) + (run.successor() == 0 ? "" : ", then run " + run.successor());
  }

  static String headers(Map<String, String> headers) {
    return String.join(", ", headers.entrySet().stream().map(Object::toString).toList());
  }

  static String status(RunStatus status) {
    return switch (status) {
      case RUNNING -> "running";
      case COMPLETED -> "completed";
      case FAILED -> "failed";
      case CANCELLED -> "cancelled";
      case TERMINATED -> "terminated";
      case TIMED_OUT -> "timed out";
      case CONTINUED_AS_NEW -> "continued";
    };
  }
}
