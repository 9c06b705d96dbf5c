package io.raftoral.console;

import io.raftoral.console.web.Problem.ProblemException;
import io.raftoral.workflow.QueueEntry;
import org.jspecify.annotations.Nullable;

/** The queue settings in a request body. */
record QueueBody(
    @Nullable String name,
    @Nullable String key,
    @Nullable Integer priority,
    @Nullable String deduplicationKey) {
  static @Nullable QueueBody of(@Nullable QueueEntry entry) {
    return entry == null
        ? null
        : new QueueBody(
            entry.queue(),
            entry.key().isEmpty() ? null : entry.key(),
            entry.priority(),
            entry.deduplicationKey().isEmpty() ? null : entry.deduplicationKey());
  }

  /** Returns the queue entry, and appends the equivalent options to {@code shell}. */
  QueueEntry entry(Shell shell) {
    if (name == null) {
      throw ProblemException.badRequest("the body needs \"queue.name\"");
    }
    QueueEntry entry = QueueEntry.in(name);
    shell.option("queue", name);
    if (key != null) {
      entry = entry.withKey(key);
      shell.option("key", key);
    }
    if (priority != null) {
      entry = entry.withPriority(priority);
      shell.option("priority", String.valueOf(priority));
    }
    if (deduplicationKey != null) {
      entry = entry.withDeduplicationKey(deduplicationKey);
      shell.option("deduplication-key", deduplicationKey);
    }
    return entry;
  }
}
