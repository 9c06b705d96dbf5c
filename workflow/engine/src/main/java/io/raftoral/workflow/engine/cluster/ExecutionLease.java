package io.raftoral.workflow.engine.cluster;

import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.engine.owners.OwnerLease;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.state.model.Epoch;
import java.util.BitSet;
import java.util.function.Consumer;

/**
 * The time-limited right of this node to run side effects: the owner lease or the leader lease. It
 * expires by itself, and may have been renewed while the process was paused.
 */
public interface ExecutionLease {
  /**
   * Returns the time, on the monotonic clock, until which no other node can run the effects; {@code
   * Long.MIN_VALUE} if there is no lease. Never blocks.
   *
   * @param epoch the epoch in which the effects would run
   */
  long expiryNanos(Epoch epoch);

  /** The slots whose running effects may outlast {@link #expiryNanos}, and until when. */
  default OwnerLease.Grace grace() {
    return OwnerLease.Grace.EMPTY;
  }

  /**
   * Returns whether this process still owns the slot in {@code epoch}, according to the
   * locally applied state.
   */
  default boolean covers(int slot, Epoch epoch) {
    return true;
  }

  /** Returns the duration after which an effect counts as long-running. */
  default long longRunningThresholdMs() {
    return 0;
  }

  /** Reports the slots with long-running effects, which should survive a pause. */
  default void reportLongRunning(BitSet slots) {}

  /**
   * Returns whether this is the leader lease. If so, no effect starts in a term whose leadership
   * was transferred.
   */
  default boolean isLeaderLease() {
    return true;
  }

  /**
   * Tries to renew the lease now. The callback receives true if no other node could run the effects
   * when the request was sent. If that cannot be established, it receives false, or is called late
   * or never. The callback must be fast, must not block, and may be called before this method
   * returns.
   */
  void renewNow(Epoch epoch, Consumer<Boolean> answer);

  /**
   * Returns a lease that is the owner lease while the cluster has owners, and the leader lease
   * otherwise.
   */
  static ExecutionLease of(Group group, Ownership ownership) {
    ExecutionLease leader = ofLeader(group);
    return new ExecutionLease() {
      @Override
      public long expiryNanos(Epoch epoch) {
        return ownership.owners().isInEffect()
            ? ownership.lease().expiryNanos()
            : leader.expiryNanos(epoch);
      }

      @Override
      public OwnerLease.Grace grace() {
        return ownership.lease().grace();
      }

      @Override
      public long longRunningThresholdMs() {
        return ownership.longRunningMs();
      }

      @Override
      public void reportLongRunning(BitSet slots) {
        ownership.reportLongRunning(slots);
      }

      @Override
      public boolean covers(int slot, Epoch epoch) {
        return !ownership.owners().isInEffect() || ownership.epoch(slot).equals(epoch);
      }

      @Override
      public boolean isLeaderLease() {
        return !ownership.owners().isInEffect();
      }

      @Override
      public void renewNow(Epoch epoch, Consumer<Boolean> answer) {
        if (ownership.owners().isInEffect()) {
          ownership.lease().renewNow(answer);
        } else {
          leader.renewNow(epoch, answer);
        }
      }
    };
  }

  /** Returns the leader lease, which is renewed by confirming leadership with a quorum. */
  static ExecutionLease ofLeader(Group group) {
    return new ExecutionLease() {
      @Override
      public long expiryNanos(Epoch epoch) {
        return group.leaseUntilNanos(epoch.asTerm());
      }

      @Override
      public void renewNow(Epoch epoch, Consumer<Boolean> answer) {
        group.confirmLeadership(
            epoch.asTerm(),
            new Group.ReadListener() {
              @Override
              public void confirmed(long index) {
                answer.accept(true);
              }

              @Override
              public void failed() {
                answer.accept(false);
              }
            });
      }
    };
  }
}
