package io.raftoral.examples.samples;

import io.raftoral.workflow.OverlapPolicy;
import io.raftoral.workflow.ScheduleOptions;
import io.raftoral.workflow.ScheduleTiming;
import io.raftoral.workflow.Schedules;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import java.time.ZoneOffset;

/** A nightly cleanup, which may still be running when the next one is due. */
@DistributedWorkflow(name = "cleanup")
public class Cleanup {
  /** Deleting expired files twice does no harm, so it needs no idempotency key. */
  public interface Storage {
    void deleteExpiredFiles();
  }

  private final Storage storage;

  Cleanup(Storage storage) {
    this.storage = storage;
  }

  /**
   * Schedules the cleanup for 02:00 UTC every night.
   *
   * @param overlap the policy if the previous run is still open
   * @param hours the duration of each run
   */
  public static void everyNight(Schedules schedules, OverlapPolicy overlap, int hours) {
    schedules.put(
        "cleanup",
        ScheduleTiming.cron("0 2 * * *", ZoneOffset.UTC),
        Cleanup::run,
        hours,
        ScheduleOptions.DEFAULT
            .withOverlap(overlap)
            .withRunTimeout(Duration.ofHours(hours + 4L)) // ends a run that is stuck
            .withCatchUp(Duration.ofHours(12)));
  }

  public void run(int hours) {
    for (int hour = 0; hour < hours; hour++) {
      tidy();
      Workflow.sleep(Duration.ofHours(1));
    }
  }

  @SideEffect(timeout = "10s")
  private void tidy() {
    storage.deleteExpiredFiles();
  }
}
