package io.raftoral.workflow.internal.engine.request;

import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides when to reject a start permanently because some members lack its workflow type. A member
 * that has just restarted announces its types a moment later, so the first rejections are
 * retryable. Thread-safe.
 */
final class MissingTypes {
  /** How long a reachable member has to announce a type. */
  private static final long GRACE_MS = 1_000;

  /**
   * After this long without a rejection the member may have been restarted, so its grace period
   * begins again.
   */
  private static final long FORGET_MS = 5_000;

  private final GroupClock clock;

  /**
   * The times of recent rejections, by workflow type. Contains only types that are registered on
   * this node.
   */
  private final Map<String, Rejections> rejections = new ConcurrentHashMap<>();

  private record Rejections(long firstMs, long lastMs) {}

  MissingTypes(GroupClock clock) {
    this.clock = clock;
  }

  /**
   * Records a rejected start, and returns whether the client should stop retrying it.
   *
   * @param reachable whether a member that lacks the type is up; one that is down may come back
   *     with the type
   */
  boolean isFinal(String type, boolean reachable) {
    if (!reachable) {
      rejections.remove(type);
      return false;
    }
    long nowMs = clock.nowMs();
    Rejections series =
        rejections.merge(
            type,
            new Rejections(nowMs, nowMs),
            (before, now) ->
                nowMs - before.lastMs > FORGET_MS ? now : new Rejections(before.firstMs, nowMs));
    return nowMs - series.firstMs >= GRACE_MS;
  }
}
