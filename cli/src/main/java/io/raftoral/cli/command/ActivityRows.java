package io.raftoral.cli.command;

import io.raftoral.workflow.RunActivity;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/** Formats a run's current activities. */
final class ActivityRows {
  private ActivityRows() {}

  static ObjectNode json(RunActivity activity) {
    return Json.object()
        .put("branch", activity.branch())
        .put("kind", activity.kind())
        .put("name", activity.name())
        .put("attempt", activity.attempt())
        .put("since", activity.since().toString())
        .put("until", text(activity.until()))
        .put("node", activity.node())
        .put("failingSince", text(activity.failingSince()))
        .put("error", activity.error())
        .put("reportedAt", text(activity.reportedAt()))
        .put("stuckSince", text(activity.stuckSince()));
  }

  private static @Nullable String text(@Nullable Instant time) {
    return time == null ? null : time.toString();
  }
}
