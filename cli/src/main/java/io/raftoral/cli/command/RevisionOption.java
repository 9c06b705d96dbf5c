package io.raftoral.cli.command;

import io.raftoral.workflow.Queues;
import io.raftoral.workflow.Schedules;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * The option that makes a change to a queue or schedule conditional on its current revision
 * (optimistic locking).
 */
final class RevisionOption {
  @Option(
      names = "--revision",
      paramLabel = "REV",
      description = {
        "Apply only if the revision still matches the one that describe showed. A command that starts runs"
            + " of a schedule also requires that nobody has started others since",
        "(default: no check)."
      })
  private @Nullable String revision;

  boolean isGiven() {
    return revision != null;
  }

  Queues of(Queues queues) {
    return revision == null ? queues : queues.ifUnchanged(revision);
  }

  Schedules of(Schedules schedules) {
    return revision == null ? schedules : schedules.ifUnchanged(revision);
  }
}
