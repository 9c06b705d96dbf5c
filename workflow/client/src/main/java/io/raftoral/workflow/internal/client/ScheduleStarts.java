package io.raftoral.workflow.internal.client;

import io.raftoral.workflow.RaftoralClient;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.internal.wire.Schedule;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.StringJoiner;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * What a trigger or backfill has done. Its response says only that it was accepted, so operator
 * tools compare the schedule before and after.
 *
 * @param buffered the runs that wait for the schedule's previous run
 * @param existing the due times that already had a run, or were buffered
 */
public record ScheduleStarts(int started, int buffered, int existing) {
  private static final Duration POLL_INTERVAL = Duration.ofMillis(50);
  private static final int MAX_POLLS = 400;

  /**
   * The result of an accepted request.
   *
   * @param starts null if the schedule could not be read afterwards, or is still backfilling
   */
  public record Report(@Nullable ScheduleStarts starts, String warning) {}

  /** Triggers a schedule once per request ID. */
  public static Report trigger(ProtocolSchedules schedules, String id, String requestId) {
    Schedule.Progress before = schedules.progress(id);
    long nowMs = System.currentTimeMillis();
    return report(
        schedules,
        id,
        () -> schedules.trigger(id, requestId),
        after ->
            after.waiting().stream().anyMatch(ms -> ms >= nowMs && !before.waiting().contains(ms))
                ? new ScheduleStarts(0, 1, 0)
                : new ScheduleStarts(
                    after.started() > before.started() && after.lastMs() >= nowMs ? 1 : 0, 0, 0));
  }

  /** Backfills a schedule. */
  public static Report backfill(
      RaftoralClient client,
      ProtocolSchedules schedules,
      String id,
      Instant from,
      Instant to,
      boolean confirmed) {
    List<Instant> times = schedules.backfillTimes(id, from, to);
    Schedule.Progress before = schedules.progress(id);
    List<Long> added =
        times.stream()
            .filter(time -> !before.waiting().contains(time.toEpochMilli()))
            .filter(time -> RunTargets.latestRun(client, id + "@" + time) == null)
            .map(Instant::toEpochMilli)
            .toList();
    long expected = handled(before) + added.size();
    return report(
        schedules,
        id,
        () ->
            schedules.backfillWithWarning(
                id, from, to, confirmed, () -> await(schedules, id, expected)),
        after -> {
          if (handled(after) < expected) {
            return null;
          }
          int buffered = (int) added.stream().filter(after.waiting()::contains).count();
          int dropped = (int) added.stream().filter(after.skips().dropped()::contains).count();
          return new ScheduleStarts(
              added.size() - buffered - dropped, buffered, times.size() - added.size());
        });
  }

  /** Counts the due times that were started, skipped or buffered. */
  private static long handled(Schedule.Progress progress) {
    return progress.started() + progress.skipped() + progress.waiting().size();
  }

  /** The cluster acknowledges a large backfill after its first part, and continues in steps. */
  private static void await(ProtocolSchedules schedules, String id, long expected) {
    try {
      for (int i = 0; i < MAX_POLLS && handled(schedules.progress(id)) < expected; i++) {
        Thread.sleep(POLL_INTERVAL);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RaftoralException unreadable) {
      // The report reads the schedule again, and has no counts if they are incomplete.
    }
  }

  private static Report report(
      ProtocolSchedules schedules,
      String id,
      Supplier<String> request,
      Function<Schedule.Progress, @Nullable ScheduleStarts> count) {
    String warning = request.get();
    try {
      return new Report(count.apply(schedules.progress(id)), warning);
    } catch (RaftoralException unreadable) {
      // Throwing would make the caller repeat a change that has taken effect.
      return new Report(null, warning);
    }
  }

  /** Returns a sentence for an operator, without its full stop. */
  public String summary() {
    StringJoiner text = new StringJoiner("; ");
    text.add(
        started == 0
            ? "No run was started"
            : started == 1 ? "A run was started" : started + " runs were started");
    if (buffered > 0) {
      text.add(
          (buffered == 1 ? "1 run waits" : buffered + " runs wait")
              + " for the schedule's previous run to finish");
    }
    if (existing > 0) {
      text.add(existing + (existing == 1 ? " due time" : " due times") + " already had a run");
    }
    return text.toString();
  }
}
