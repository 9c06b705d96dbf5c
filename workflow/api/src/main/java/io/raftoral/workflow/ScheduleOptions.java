package io.raftoral.workflow;

import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Options that determine when a schedule starts and ends, and how it handles overlapping runs and
 * missed times.
 *
 * @param overlap what to do at a due time if the previous run is still open
 * @param catchUp the catch-up window: how late a run may start if no majority of nodes was
 *     available at its due time. Times missed by more than this are skipped. The default is {@link
 *     #UNLIMITED}
 * @param headers the headers of each run, by name; see {@link StartOptions#withHeader}
 * @param queue the queue in which each run waits for a permit, or null for none
 * @param runTimeout the {@linkplain #withRunTimeout timeout} of each run, or null for none
 * @param start the schedule's {@linkplain #withStart start}, or null for none
 * @param end the schedule's {@linkplain #withEnd end}, or null for none
 */
public record ScheduleOptions(
    OverlapPolicy overlap,
    Duration catchUp,
    Map<String, String> headers,
    @Nullable QueueEntry queue,
    @Nullable Duration runTimeout,
    @Nullable Instant start,
    @Nullable Instant end) {
  private static final Instant YEAR_10000 = Instant.parse("+10000-01-01T00:00:00Z");

  /**
   * The catch-up window that skips no due time. Unless the workflow calls {@link Workflow#dueTime}
   * or the policy is {@code BUFFER_ALL}, times that were missed by over an hour share one run.
   */
  public static final Duration UNLIMITED = Duration.ofDays(1_234_567);

  /** The default options, which drop no due time: {@code WAIT}, and an unlimited catch-up. */
  public static final ScheduleOptions DEFAULT =
      new ScheduleOptions(OverlapPolicy.WAIT, UNLIMITED, Map.of(), null, null, null, null);

  /**
   * Validates that {@code catchUp} is at least one second, and the other options as their {@code
   * with…} methods describe.
   */
  public ScheduleOptions {
    if (catchUp.compareTo(Duration.ofSeconds(1)) < 0) {
      throw new ConfigurationException(
          "a schedule's catch-up window must be at least 1 second, but is " + catchUp);
    }
    headers = Headers.checked(headers);
    if (runTimeout != null && runTimeout.compareTo(Duration.ofMillis(1)) < 0) {
      throw new ConfigurationException(
          "a schedule's run timeout must be at least 1 ms, but is " + runTimeout);
    }
    start = checked("start", start);
    end = checked("end", end);
  }

  /** Returns a copy with the given overlap policy. */
  public ScheduleOptions withOverlap(OverlapPolicy changed) {
    return new ScheduleOptions(changed, catchUp, headers, queue, runTimeout, start, end);
  }

  /** Returns a copy with the given catch-up window. */
  public ScheduleOptions withCatchUp(Duration changed) {
    return new ScheduleOptions(overlap, changed, headers, queue, runTimeout, start, end);
  }

  /**
   * Returns a copy with the given header added or replaced for each run; see {@link
   * StartOptions#withHeader}.
   *
   * @throws ConfigurationException if the headers exceed their limits
   */
  public ScheduleOptions withHeader(String name, String value) {
    Map<String, String> more = new TreeMap<>(headers);
    more.put(name, value);
    return withHeaders(more);
  }

  /** Returns a copy with all headers replaced by the given ones. */
  public ScheduleOptions withHeaders(Map<String, String> changed) {
    return new ScheduleOptions(overlap, catchUp, changed, queue, runTimeout, start, end);
  }

  /**
   * Returns a copy that gives each run a {@linkplain StartOptions#timeout timeout}, so that a stuck
   * run does not hold up the schedule forever. It counts from the run's start, or from its dispatch
   * by a queue.
   *
   * @param changed the timeout, or null for none
   * @throws ConfigurationException if it is shorter than one millisecond
   */
  public ScheduleOptions withRunTimeout(@Nullable Duration changed) {
    return new ScheduleOptions(overlap, catchUp, headers, queue, changed, start, end);
  }

  /**
   * Returns a copy that has no due times before the given time. An {@linkplain ScheduleTiming.Every
   * interval} counts from it. If a new start has passed by no more than an hour or a limited
   * catch-up window, as {@code Instant.now()} has, the due times since then still start runs.
   *
   * @param changed the start, inclusive and truncated to milliseconds, or null for none
   * @throws ConfigurationException unless it is in the years 1970 to 9999
   */
  public ScheduleOptions withStart(@Nullable Instant changed) {
    return new ScheduleOptions(overlap, catchUp, headers, queue, runTimeout, changed, end);
  }

  /**
   * Returns a copy that has no due times from the given time on. A schedule that has ended remains
   * until it is deleted, and can still be saved.
   *
   * @param changed the end, exclusive and truncated to milliseconds, or null for none
   * @throws ConfigurationException unless it is in the years 1970 to 9999
   */
  public ScheduleOptions withEnd(@Nullable Instant changed) {
    return new ScheduleOptions(overlap, catchUp, headers, queue, runTimeout, start, changed);
  }

  private static @Nullable Instant checked(String name, @Nullable Instant time) {
    if (time != null && (time.isBefore(Instant.EPOCH) || !time.isBefore(YEAR_10000))) {
      throw new ConfigurationException(
          "a schedule's " + name + " must be in the years 1970 to 9999, but is " + time);
    }
    return time == null ? null : time.truncatedTo(ChronoUnit.MILLIS);
  }

  /**
   * Returns a copy that makes each run wait in a queue for a permit. A queued run counts as open
   * for the overlap policy. If the queue is full, is draining or has been deleted, {@code WAIT}
   * delays the run, and other policies skip it.
   *
   * @throws RefusedException from the call that uses these options, with code {@code
   *     UNKNOWN_WORKFLOW} if the queue does not exist
   */
  public ScheduleOptions withQueue(QueueEntry changed) {
    return new ScheduleOptions(overlap, catchUp, headers, changed, runTimeout, start, end);
  }

  /**
   * Returns a string that omits unset headers and queue, because programs may have stored that
   * form.
   */
  @Override
  public String toString() {
    String more = headers.isEmpty() ? "" : ", headers=" + headers;
    more += queue == null ? "" : ", queue=" + queue;
    more += runTimeout == null ? "" : ", runTimeout=" + runTimeout;
    more += start == null ? "" : ", start=" + start;
    more += end == null ? "" : ", end=" + end;
    return "ScheduleOptions[overlap=" + overlap + ", catchUp=" + catchUp + more + "]";
  }
}
