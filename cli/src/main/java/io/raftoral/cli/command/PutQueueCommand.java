package io.raftoral.cli.command;

import io.raftoral.workflow.QueueDescription;
import io.raftoral.workflow.QueueLimits;
import io.raftoral.workflow.Queues;
import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.internal.base.Durations;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.TypeConversionException;

/** The {@code queue put} command. */
@Command(
    name = "put",
    description = {
      "Create or update a queue. Limits that are not specified keep their values, but --rate resets --burst.",
      "Limits apply across the cluster and take effect immediately."
    })
final class PutQueueCommand extends ClientCommand {
  /** The maximum number of attempts if the queue is changed concurrently. */
  private static final int MAX_ATTEMPTS = 10;

  private static final String UNLIMITED = "unlimited";

  @Mixin private final RevisionOption revision = new RevisionOption();

  @Parameters(index = "0", paramLabel = "NAME", description = "The queue's name.")
  private String name = "";

  @Option(
      names = "--running",
      paramLabel = "N",
      converter = LimitArgument.class,
      description = "Concurrency limit, or unlimited.")
  private @Nullable Integer running;

  @Option(
      names = "--running-per-key",
      paramLabel = "N",
      converter = LimitArgument.class,
      description = "Concurrency limit per key, for example 1 to run sequentially, or unlimited.")
  private @Nullable Integer runningPerKey;

  @Option(
      names = "--rate",
      paramLabel = "N/TIME",
      converter = RateArgument.class,
      description = "Rate limit in starts per period, for example 200/1s or 1000/1h, or unlimited.")
  private @Nullable Rate rate;

  @Option(
      names = "--burst",
      paramLabel = "N",
      description =
          "Maximum burst of starts after an idle period (default: 1 plus the whole number of starts that the"
              + " rate allows in 50 ms).")
  private @Nullable Integer burst;

  @Option(
      names = "--waiting",
      paramLabel = "N",
      description = "Maximum number of queued runs; further runs are rejected.")
  private @Nullable Long waiting;

  @Option(
      names = "--kept-for",
      paramLabel = "TIME",
      description =
          "Minimum time for which a side effect's permit is retained if it is interrupted or its node fails."
              + " Set it longer than the slowest call (initially 40s).")
  private @Nullable Duration keptFor;

  @Option(
      names = "--long-sleep",
      paramLabel = "TIME",
      description =
          "A run that sleeps at least this long releases its permit and resumes without one; 0s disables this.")
  private @Nullable Duration longSleep;

  /** A count per period. */
  record Rate(int count, Duration period) {}

  /** Reads a positive limit, or {@code unlimited} as 0. An operator who types 0 means "none". */
  static final class LimitArgument implements ITypeConverter<Integer> {
    @Override
    public Integer convert(String text) {
      if (text.equals(UNLIMITED)) {
        return 0;
      }
      try {
        return positive(Integer.parseInt(text));
      } catch (NumberFormatException malformed) {
        throw new TypeConversionException(
            "expected a whole number or unlimited, but got \"" + text + "\"");
      }
    }
  }

  private static int positive(int limit) {
    if (limit < 1) {
      throw new TypeConversionException(
          "a limit must be positive or unlimited, but is "
              + limit
              + "; to stop dispatching, pause the queue or the workflow type");
    }
    return limit;
  }

  /** Reads {@code 200/1s} or {@code unlimited}. */
  static final class RateArgument implements ITypeConverter<Rate> {
    @Override
    public Rate convert(String text) {
      if (text.equals(UNLIMITED)) {
        return new Rate(0, Duration.ofSeconds(1));
      }
      int slash = text.indexOf('/');
      try {
        return new Rate(
            positive(Integer.parseInt(text.substring(0, Math.max(0, slash)))),
            Durations.parse(text.substring(slash + 1)));
      } catch (IllegalArgumentException malformed) {
        throw new TypeConversionException(
            "expected a count and a period, for example 200/1s, but got \"" + text + "\"");
      }
    }
  }

  @Override
  public Integer call() {
    QueueLimits limits;
    try (RaftoralClient cluster = client.connect()) {
      limits = put(cluster.queues());
    }
    screen.line(
        client.json()
            ? Json.text(Json.object().put("queue", name).put("accepted", true))
            : name + " has limits: " + QueueRows.limits(limits));
    return ExitCode.OK;
  }

  private QueueLimits put(Queues queues) {
    for (int attempt = 1; ; attempt++) {
      QueueDescription existing =
          queues.list().stream()
              .filter(queue -> queue.name().equals(name))
              .findFirst()
              .orElse(null);
      QueueLimits limits = applyOptions(existing == null ? QueueLimits.NONE : existing.limits());
      // Compare-and-set, so that a concurrent change to the other limits is not overwritten.
      Queues conditionalQueues =
          queues.ifUnchanged(existing == null ? Queues.NO_QUEUE : existing.revision());
      try {
        (revision.isGiven() ? revision.of(queues) : conditionalQueues).put(name, limits);
        return limits;
      } catch (RefusedException refused) {
        if (refused.code() != RefusedException.Code.ID_IN_USE
            || revision.isGiven()
            || attempt == MAX_ATTEMPTS) {
          throw refused;
        }
      }
    }
  }

  private QueueLimits applyOptions(QueueLimits limits) {
    QueueLimits changed = running == null ? limits : limits.withRunning(running);
    changed = runningPerKey == null ? changed : changed.withRunningPerKey(runningPerKey);
    changed = rate == null ? changed : changed.withRate(rate.count(), rate.period());
    changed = burst == null ? changed : changed.withBurst(burst);
    changed = waiting == null ? changed : changed.withWaiting(waiting);
    changed = keptFor == null ? changed : changed.withKeptFor(keptFor);
    return longSleep == null ? changed : changed.withLongSleep(longSleep);
  }
}
