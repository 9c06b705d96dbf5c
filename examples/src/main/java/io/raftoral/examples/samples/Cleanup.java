package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.time.ZoneOffset;

/** A nightly cleanup, which may still be running when the next one is due. */
@DistributedWorkflow(name = "cleanup", edition = 2)
public class Cleanup {
  private final Outside outside;

  Cleanup(Outside outside) {
    this.outside = outside;
  }

  /**
   * Schedules the cleanup for 02:00 UTC every night.
   *
   * @param overlap the policy if the previous run is still open
   * @param hours the duration of each run
   */
  public static void everyNight(Schedules schedules, OverlapPolicy overlap, int hours) {
    schedules.create(
        "cleanup",
        ScheduleTiming.cron("0 2 * * *", ZoneOffset.UTC),
        Cleanup::run,
        hours,
        ScheduleOptions.DEFAULT.withOverlap(overlap));
  }

  public void run(int hours) {
    for (int hour = 0; hour < hours; hour++) {
      tidy();
      Workflow.sleep(Duration.ofHours(1));
    }
  }

  @SideEffect(retry = @Retry(attempts = 3, backoff = "1m"))
  private void tidy() {
    outside.ask("tidy for an hour");
  }
}
