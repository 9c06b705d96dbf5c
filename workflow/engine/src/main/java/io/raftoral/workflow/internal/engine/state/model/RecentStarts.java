package io.raftoral.workflow.internal.engine.state.model;

import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.QueueDescription;

/**
 * Counts a queue's starts in a sliding window of one-second buckets on the group's clock. Buckets
 * expire on access, so no command is needed to age them.
 */
public final class RecentStarts {
  private static final long SECOND_MS = 1_000;
  private static final int SECONDS = (int) QueueDescription.RATE_WINDOW.toSeconds();

  /**
   * Newest bucket first. Index 0 is the current {@link #second}, which is incomplete and excluded
   * from the rate.
   */
  private final long[] counts = new long[SECONDS + 1];

  private long second;

  public static RecentStarts decode(WorkflowProto.Queue in) {
    RecentStarts starts = new RecentStarts();
    starts.second = in.getLastSecond();
    for (int secondsAgo = 0;
        secondsAgo < Math.min(in.getBegunBySecondCount(), starts.counts.length);
        secondsAgo++) {
      starts.counts[secondsAgo] = in.getBegunBySecond(secondsAgo);
    }
    return starts;
  }

  public void encode(WorkflowProto.Queue.Builder out) {
    out.setLastSecond(second);
    for (long count : counts) {
      out.addBegunBySecond(count);
    }
  }

  public void add(long count, long nowMs) {
    moveTo(nowMs);
    counts[0] += count;
  }

  private void moveTo(long nowMs) {
    long elapsedSeconds = Math.floorDiv(nowMs, SECOND_MS) - second;
    if (elapsedSeconds > 0) {
      for (int secondsAgo = SECONDS; secondsAgo >= 0; secondsAgo--) {
        counts[secondsAgo] =
            secondsAgo >= elapsedSeconds ? counts[(int) (secondsAgo - elapsedSeconds)] : 0;
      }
      second += elapsedSeconds;
    }
  }

  /**
   * Returns the mean rate over the complete seconds before {@code nowMs} during which the queue
   * existed. This advances the window, so call it only on a copy of the replicated state.
   */
  public double perSecond(long createdMs, long nowMs) {
    moveTo(nowMs);
    long sum = 0;
    for (int secondsAgo = 1; secondsAgo <= SECONDS; secondsAgo++) {
      sum += counts[secondsAgo];
    }
    return (double) sum / Math.clamp(second - Math.floorDiv(createdMs, SECOND_MS), 1, SECONDS);
  }
}
