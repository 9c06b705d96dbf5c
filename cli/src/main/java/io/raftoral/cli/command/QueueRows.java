package io.raftoral.cli.command;

import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;
import java.time.Instant;
import java.util.Locale;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.node.ObjectNode;

/** Formats queues for output. */
final class QueueRows {
  private QueueRows() {}

  static ObjectNode json(QueueDescription queue) {
    QueueLimits limits = queue.limits();
    Instant oldest = queue.oldest();
    ObjectNode json = Json.object().put("queue", queue.name());
    json.putObject("limits")
        .put("running", limits.running())
        .put("runningPerKey", limits.runningPerKey())
        .put("rate", limits.rate())
        .put("periodMs", limits.period().toMillis())
        .put("burst", limits.burst())
        .put("waiting", limits.waiting())
        .put("keptForMs", limits.keptFor().toMillis())
        .put("longSleepMs", limits.longSleep().toMillis());
    return json.put("paused", queue.paused())
        .put("draining", queue.draining())
        .put("createdAt", queue.createdAt().toString())
        .put("waiting", queue.waiting())
        .put("running", queue.running())
        .put("begun", queue.begun())
        .put("begunPerSecond", queue.begunPerSecond())
        .put("oldestAt", oldest == null ? null : oldest.toString())
        .put("revision", queue.revision());
  }

  /** Summarizes a queue's limits. */
  static String limits(QueueLimits limits) {
    StringBuilder text =
        new StringBuilder(
            limits.running() == 0 ? "unlimited concurrency" : limits.running() + " concurrent");
    if (limits.runningPerKey() > 0) {
      text.append(", ").append(limits.runningPerKey()).append(" per key");
    }
    if (limits.rate() > 0) {
      text.append(", ")
          .append(limits.rate())
          .append(" per ")
          .append(Durations.text(limits.period()));
    }
    return text.toString();
  }

  static String state(QueueDescription queue) {
    return queue.paused()
        ? queue.draining() ? "paused, draining" : "paused"
        : queue.draining() ? "draining" : "open";
  }

  /** Formats the starts per second. */
  static String rate(QueueDescription queue) {
    return String.format(Locale.ROOT, "%.1f", queue.begunPerSecond());
  }

  /** Formats the age of the oldest waiting entry; empty if there is none. */
  static String age(@Nullable Instant oldest) {
    if (oldest == null) {
      return "";
    }
    Duration age = Duration.between(oldest, Instant.now());
    return age.toSeconds() < 1 ? "0s" : Durations.text(Duration.ofSeconds(age.toSeconds()));
  }
}
