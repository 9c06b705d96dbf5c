package io.raftoral.workflow.engine.run;

import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.engine.owners.Ownership;
import io.raftoral.workflow.engine.owners.Permit;
import java.util.BitSet;
import java.util.function.Consumer;

/** This node's right to run effects. It ends by itself, and may have been renewed while the process stood still. */
interface Mandate {
  /**
   * Until when no other node can act, on the monotonic clock; {@code Long.MIN_VALUE} if that is not known. Never blocks.
   *
   * @param term on whose behalf this node would act
   */
  long untilNanos(long term);

  /** The slots whose running effects may outlast {@link #untilNanos}, and until when. */
  default Permit.Grace grace() {
    return Permit.Grace.EMPTY;
  }

  /** Whether this process still acts for the runs of a slot on behalf of {@code term}, as it is applied here. */
  default boolean covers(int slot, long term) {
    return true;
  }

  /** After how long an effect counts as long-running. */
  default long longRunningMs() {
    return 0;
  }

  /** Reports the slots with long-running effects, which should survive a pause. */
  default void longRunning(BitSet slots) {}

  /** Whether it is the leader's lease: then effects do not begin again in a term whose leadership was handed over. */
  default boolean isOfLeader() {
    return true;
  }

  /**
   * Asks once more whether this node may still act. Answered with true if no other node could when the question was asked; with
   * false, late or never if that cannot be known. The answer must be quick and must not block; it may come from within.
   */
  void ask(long term, Consumer<Boolean> answer);

  /** The right of whoever acts for workflows: the owner's permit, or the leader's lease where there are no owners. */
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

  /** The right of the group's leader: its lease, and a quorum that still follows it. */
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
