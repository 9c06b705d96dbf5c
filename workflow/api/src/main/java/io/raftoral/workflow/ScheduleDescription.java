package io.raftoral.workflow;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The committed state of a schedule.
 *
 * @param type the workflow type of the runs that it starts
 * @param input the input of each run, as JSON; empty in a list of schedules
 * @param next the next due time; null if the schedule is paused or has ended
 * @param last the due time of the most recently started run; null if there is none
 * @param lastWorkflowId that run's workflow ID; empty if there is none
 * @param started the number of runs started
 * @param skipped the number of due times skipped because the previous run was open or the catch-up
 *     window had passed; excludes times while paused
 * @param waiting the number of due times waiting for the previous run to end
 * @param ended the outcomes of up to ten recent runs, newest first
 * @param revision identifies this state of the schedule, for {@link Schedules#ifUnchanged}
 */
public record ScheduleDescription(
    String id,
    String type,
    String input,
    ScheduleTiming timing,
    ScheduleOptions options,
    Instant created,
    boolean paused,
    @Nullable Instant next,
    @Nullable Instant last,
    String lastWorkflowId,
    long started,
    long skipped,
    int waiting,
    List<ScheduledRun> ended,
    String revision) {

  /** Copies the list. */
  public ScheduleDescription {
    ended = List.copyOf(ended);
  }

  /**
   * Returns the next due times, computed with this JVM's time zone rules. The list is empty while
   * the schedule is paused.
   *
   * @param max the maximum number of times to return
   */
  public List<Instant> upcoming(int max) {
    List<Instant> times = new ArrayList<>();
    Instant time = next;
    while (time != null && times.size() < max) {
      times.add(time);
      time = timing.next(time, options);
    }
    return times;
  }
}
