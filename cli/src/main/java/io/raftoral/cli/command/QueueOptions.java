package io.raftoral.cli.command;

import io.raftoral.workflow.QueueEntry;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The options that start a run in a queue. */
final class QueueOptions {
  @Option(
      names = "--queue",
      paramLabel = "NAME",
      description = "Enqueue the run in this queue; it starts when it gets a permit.")
  private @Nullable String queue;

  @Option(
      names = "--key",
      paramLabel = "TEXT",
      description =
          "The run's key in the queue, for example a customer ID. Keys are served round-robin.")
  private @Nullable String key;

  @Option(
      names = "--priority",
      paramLabel = "N",
      description = "Queue priority, from 1 (highest) to 9 (default: 5).")
  private @Nullable Integer priority;

  @Option(
      names = "--deduplication-key",
      paramLabel = "TEXT",
      description =
          "Reject the start if another run with this deduplication key is waiting in the queue.")
  private @Nullable String deduplicationKey;

  /** Returns null if no queue was given. */
  @Nullable QueueEntry entry() {
    if (queue == null) {
      if (key != null || priority != null || deduplicationKey != null) {
        throw new UsageException("--key, --priority and --deduplication-key require --queue");
      }
      return null;
    }
    QueueEntry entry = QueueEntry.in(queue);
    entry = key == null ? entry : entry.withKey(key);
    entry = priority == null ? entry : entry.withPriority(priority);
    return deduplicationKey == null ? entry : entry.withDeduplicationKey(deduplicationKey);
  }
}
