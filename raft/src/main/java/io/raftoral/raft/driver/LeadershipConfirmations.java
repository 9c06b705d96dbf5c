package io.raftoral.raft.driver;

import io.raftoral.raft.RawNode;
import io.raftoral.raft.ReadState;
import io.raftoral.raft.driver.Group.ReadListener;
import io.raftoral.raft.driver.Inbox.Quota;
import java.util.ArrayDeque;
import java.util.Iterator;
import java.util.Queue;

/**
 * The pending {@link Group#confirmLeadership} requests. Unlike reads, they are never confirmed by
 * another leader, by a lease, or by a heartbeat round that began earlier. They need no retries,
 * because responses to any later heartbeat also confirm them.
 */
final class LeadershipConfirmations {
  /** Confirmation contexts count down from this value, and read contexts count up. */
  private static final long FIRST = 0;

  private final DriverContext driver;
  private final RawNode core;
  private final Quota quota;
  private final Queue<PendingConfirmation> asked = new ArrayDeque<>();
  private long context = FIRST;

  private record PendingConfirmation(
      long context, long term, long deadline, ReadListener listener) {}

  /** Creates an empty queue. Each request releases its {@code quota} permit when it completes. */
  LeadershipConfirmations(DriverContext driver, RawNode core, Quota quota) {
    this.driver = driver;
    this.core = core;
    this.quota = quota;
  }

  /** Requests confirmation for {@code term}, which this node leads. */
  void ask(long term, ReadListener listener) {
    PendingConfirmation question =
        new PendingConfirmation(
            --context, term, driver.clock.now() + driver.config.readTimeoutTicks(), listener);
    asked.add(question);
    if (!core.confirmLeadership(question.context)) {
      asked.remove(question);
      fail(question);
    }
  }

  /** Returns whether {@code state} belongs to a leadership confirmation rather than a read. */
  static boolean isOne(ReadState state) {
    return state.context() < FIRST;
  }

  /** Completes this request and all earlier ones: a quorum has acknowledged a later heartbeat. */
  void confirmed(ReadState state) {
    while (!asked.isEmpty() && asked.element().context >= state.context()) {
      PendingConfirmation question = asked.remove();
      quota.release(1, 0);
      driver.tell(() -> question.listener.confirmed(state.index()));
    }
  }

  /** Fails the requests that have timed out. */
  void tick() {
    while (!asked.isEmpty() && asked.element().deadline <= driver.clock.now()) {
      fail(asked.remove());
    }
  }

  /** Fails all pending requests. */
  void failAll() {
    failAllBut(Group.ANY_TERM);
  }

  /** Fails the requests for any term other than {@code term}. */
  void failAllBut(long term) {
    for (Iterator<PendingConfirmation> each = asked.iterator(); each.hasNext(); ) {
      PendingConfirmation question = each.next();
      if (question.term != term) {
        each.remove();
        fail(question);
      }
    }
  }

  private void fail(PendingConfirmation question) {
    refuse(question.listener);
  }

  /** Fails a request that is not in the queue. */
  void refuse(ReadListener listener) {
    quota.release(1, 0);
    driver.tell(listener::failed);
  }
}
