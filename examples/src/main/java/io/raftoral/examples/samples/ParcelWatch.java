package io.raftoral.examples.samples;

import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;

/** Polls a carrier every five minutes until a parcel is delivered. */
@DistributedWorkflow(name = "parcel-watch")
public class ParcelWatch {
  /**
   * The parcel to track.
   *
   * @param trips the number of polls until the fake carrier has delivered it
   * @param asked the number of polls so far; 0 at the start
   */
  public record Watch(String parcel, int trips, int asked) {}

  /** The carrier. A read needs no idempotency key. */
  public interface Carrier {
    boolean isDelivered(Watch watch, int poll);
  }

  private static final Duration PAUSE = Duration.ofMinutes(5);
  private static final int POLLS_PER_RUN = 100;

  private final Carrier carrier;

  ParcelWatch(Carrier carrier) {
    this.carrier = carrier;
  }

  /** The workflow; returns the number of polls. */
  public int run(Watch watch) {
    for (int asked = watch.asked() + 1; ; asked++) {
      if (isThere(watch, asked)) {
        return asked;
      }
      Workflow.sleep(PAUSE);
      if (asked % POLLS_PER_RUN == 0) {
        // Continue with an empty journal, so that polling can go on forever.
        return Workflow.continueAsNew(new Watch(watch.parcel(), watch.trips(), asked));
      }
    }
  }

  @SideEffect(timeout = "10s")
  private boolean isThere(Watch watch, int asked) {
    return carrier.isDelivered(watch, asked);
  }
}
