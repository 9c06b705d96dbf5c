package io.raftoral.examples.samples;

import io.raftoral.examples.service.Outside;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** Polls a carrier every five minutes until a parcel is delivered. */
@DistributedWorkflow(name = "parcel-watch", edition = 2)
public class ParcelWatch {
  /**
   * The parcel to track.
   *
   * @param trips the number of polls until it is delivered
   * @param asked the number of polls so far; 0 at the start
   */
  public record Watch(String parcel, int trips, int asked) {}

  private static final Duration PAUSE = Duration.ofMinutes(5);
  private static final int ASKED_IN_A_RUN = 100;

  private final Outside outside;

  ParcelWatch(Outside outside) {
    this.outside = outside;
  }

  /** The workflow; returns the number of polls. */
  public int run(Watch watch) {
    for (int asked = watch.asked() + 1; ; asked++) {
      if (isThere(watch, asked)) {
        return asked;
      }
      Workflow.sleep(PAUSE);
      if (asked % ASKED_IN_A_RUN == 0) {
        // Continue with an empty journal, so that polling can go on forever.
        return Workflow.continueAsNew(new Watch(watch.parcel(), watch.trips(), asked));
      }
    }
  }

  @SideEffect(retry = @Retry(attempts = 5, backoff = "10s"))
  private boolean isThere(Watch watch, int asked) {
    outside.ask("where is " + watch.parcel() + "?");
    return asked >= watch.trips();
  }
}
