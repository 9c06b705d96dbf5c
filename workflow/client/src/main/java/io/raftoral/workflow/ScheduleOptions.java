package io.raftoral.workflow;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * How a schedule treats overlapping runs and missed times.
 *
 * @param overlap what it does if its previous run is still open
 * @param catchUp how late a run may begin, if no majority of nodes was up at its time; times that were missed by more are
 *     skipped
 * @param headers of each run, by name; see {@link StartOptions#withHeader}
 * @param queue where each run waits until there is room for it; null if it begins at once
 */
public record ScheduleOptions(OverlapPolicy overlap, Duration catchUp, Map<String, String> headers, @Nullable QueueEntry queue) {
  /** Skips due times while the previous run is open, and catches up on the last hour. */
  public static final ScheduleOptions DEFAULT = new ScheduleOptions(OverlapPolicy.SKIP, Duration.ofHours(1));

  /** Checks that {@code catchUp} is at least a second, and that there are not too many headers. */
  public ScheduleOptions {
    if (catchUp.compareTo(Duration.ofSeconds(1)) < 0) {
      throw new ConfigurationException("a schedule has to make up for at least a second, not " + catchUp);
    }
    headers = Headers.checked(headers);
  }

  /** Options for runs that wait in no queue. */
  public ScheduleOptions(OverlapPolicy overlap, Duration catchUp, Map<String, String> headers) {
    this(overlap, catchUp, headers, null);
  }

  /** Options without headers. */
  public ScheduleOptions(OverlapPolicy overlap, Duration catchUp) {
    this(overlap, catchUp, Map.of());
  }

  /** Options with another {@code overlap}. */
  public ScheduleOptions withOverlap(OverlapPolicy changed) {
    return new ScheduleOptions(changed, catchUp, headers, queue);
  }

  /** Options with another {@code catchUp}. */
  public ScheduleOptions withCatchUp(Duration changed) {
    return new ScheduleOptions(overlap, changed, headers, queue);
  }

  /**
   * Options with one more header for each run, or another value for it; see {@link StartOptions#withHeader}.
   *
   * @throws ConfigurationException if there are too many
   */
  public ScheduleOptions withHeader(String name, String value) {
    Map<String, String> more = new TreeMap<>(headers);
    more.put(name, value);
    return withHeaders(more);
  }

  /** Options with these headers in place of all others. */
  public ScheduleOptions withHeaders(Map<String, String> changed) {
    return new ScheduleOptions(overlap, catchUp, changed, queue);
  }

  /**
   * Options with another {@code queue}. A queued run counts as open for the overlap policy. A due time is skipped if the queue is full,
   * is draining or has been deleted.
   *
   * @throws RefusedException from the call that uses it, with code {@code UNAVAILABLE}, while a member of the cluster runs an older release;
   *     with code {@code UNKNOWN_WORKFLOW} if the queue does not exist
   */
  public ScheduleOptions withQueue(QueueEntry changed) {
    return new ScheduleOptions(overlap, catchUp, headers, changed);
  }

  /** Without headers as release 0.1.0 has it, since programs may keep it. */
  @Override
  public String toString() {
    String more = headers.isEmpty() ? "" : ", headers=" + headers;
    more += queue == null ? "" : ", queue=" + queue;
    return "ScheduleOptions[overlap=" + overlap + ", catchUp=" + catchUp + more + "]";
  }
}
