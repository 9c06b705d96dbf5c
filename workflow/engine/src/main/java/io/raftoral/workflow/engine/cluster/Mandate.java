package io.raftoral.workflow.engine.cluster;

import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.owners.Permit;
import java.util.BitSet;
import java.util.function.Consumer;

/**
 * The time-limited right of this node to run side effects: the owner lease or the leader lease. It expires by itself,
 * and may have been renewed while the process was paused.
 */
public interface Mandate {
  /**
   * Returns the time, on the monotonic clock, until which no other node can run the effects; {@code Long.MIN_VALUE} if
   * there is no lease. Never blocks.
   *
   * @param term the term or epoch in which the effects would run
   */
  long untilNanos(long term);

  /** The slots whose running effects may outlast {@link #untilNanos}, and until when. */
  default Permit.Grace grace() {
    return Permit.Grace.EMPTY;
  }

  /**
   * Returns whether this process still owns the slot in epoch {@code term}, according to the locally applied state.
   */
  default boolean covers(int slot, long term) {
    return true;
  }

  /** Returns the duration after which an effect counts as long-running. */
  default long longRunningMs() {
    return 0;
  }

  /** Reports the slots with long-running effects, which should survive a pause. */
  default void longRunning(BitSet slots) {}

  /** Returns whether this is the leader lease. If so, no effect starts in a term whose leadership was transferred. */
  default boolean isOfLeader() {
    return true;
  }

  /**
   * Tries to renew the lease now. The callback receives true if no other node could run the effects when the request
   * was sent. If that cannot be established, it receives false, or is called late or never. The callback must be fast,
   * must not block, and may be called before this method returns.
   */
  void ask(long term, Consumer<Boolean> answer);

  /** Returns a lease that is the owner lease while the cluster has owners, and the leader lease otherwise. */
  static Mandate of(Group group, Ownership ownership) {
    Mandate leader = ofLeader(group);
    return new Mandate() {
      @Override
      public long untilNanos(long term) {
        return ownership.owners().inForce() ? ownership.permit().untilNanos() : leader.untilNanos(term);
      }

      @Override
      public Permit.Grace grace() {
        return ownership.permit().grace();
      }

      @Override
      public long longRunningMs() {
        return ownership.longRunningMs();
      }

      @Override
      public void longRunning(BitSet slots) {
        ownership.longRunning(slots);
      }

      @Override
      public boolean covers(int slot, long term) {
        return !ownership.owners().inForce() || ownership.epoch(slot) == term;
      }

      @Override
      public boolean isOfLeader() {
        return !ownership.owners().inForce();
      }

      @Override
      public void ask(long term, Consumer<Boolean> answer) {
        if (ownership.owners().inForce()) {
          ownership.permit().askNow(answer);
        } else {
          leader.ask(term, answer);
        }
      }
    };
  }

  /** Returns the leader lease, which is renewed by confirming leadership with a quorum. */
  static Mandate ofLeader(Group group) {
    return new Mandate() {
      @Override
      public long untilNanos(long term) {
        return group.leaseUntilNanos(term);
      }

      @Override
      public void ask(long term, Consumer<Boolean> answer) {
        group.confirmLeadership(
            term,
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
