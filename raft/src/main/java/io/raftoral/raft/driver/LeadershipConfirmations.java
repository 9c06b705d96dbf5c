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
  private static final long INITIAL_CONTEXT = 0;

  private final DriverContext driver;
  private final RawNode core;
  private final Quota quota;
  private final Queue<PendingConfirmation> pendingRequests = new ArrayDeque<>();
  private long context = INITIAL_CONTEXT;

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
    PendingConfirmation request =
        new PendingConfirmation(
            --context, term, driver.clock.now() + driver.config.readTimeoutTicks(), listener);
    pendingRequests.add(request);
    if (!core.confirmLeadership(request.context)) {
      pendingRequests.remove(request);
      fail(request);
    }
  }

  /** Returns whether {@code state} belongs to a leadership confirmation rather than a read. */
  static boolean isConfirmation(ReadState state) {
    return state.context() < INITIAL_CONTEXT;
  }

  /** Completes this request and all earlier ones: a quorum has acknowledged a later heartbeat. */
  void confirmed(ReadState state) {
    while (!pendingRequests.isEmpty() && pendingRequests.element().context >= state.context()) {
      PendingConfirmation request = pendingRequests.remove();
      quota.release(1, 0);
      driver.callListener(() -> request.listener.confirmed(state.index()));
    }
  }

  /** Fails the requests that have timed out. */
  void tick() {
    while (!pendingRequests.isEmpty() && pendingRequests.element().deadline <= driver.clock.now()) {
      fail(pendingRequests.remove());
    }
  }

  /** Fails all pending requests. */
  void failAll() {
    failAllBut(Group.ANY_TERM);
  }

  /** Fails the requests for any term other than {@code term}. */
  void failAllBut(long term) {
    for (Iterator<PendingConfirmation> iterator = pendingRequests.iterator();
        iterator.hasNext(); ) {
      PendingConfirmation request = iterator.next();
      if (request.term != term) {
        iterator.remove();
        fail(request);
      }
    }
  }

  private void fail(PendingConfirmation request) {
    refuse(request.listener);
  }

  /** Fails a request that is not in the queue. */
  void refuse(ReadListener listener) {
    quota.release(1, 0);
    driver.callListener(listener::failed);
  }
}
