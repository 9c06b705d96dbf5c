package io.raftoral.workflow.internal.engine.owners;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.TimeUnit;
import java.util.function.LongFunction;
import org.slf4j.Logger;

/**
 * Transfers leadership if the leader's apply thread is stalled while other nodes make progress.
 * {@link LeaseGrantor} measures apply lag relative to the leader, so it cannot detect that the
 * leader itself is behind. The next leader treats this process as unresponsive and reassigns its
 * slots.
 *
 * <p>Lease renewal requests carry the sender's applied index. Leadership is transferred only if
 * this node has applied no entry for {@link LeaseTimes#maxApplyLagMs}, and only to a node that has
 * applied more. A leader that is merely slow therefore stays, and leadership cannot circulate among
 * nodes that are all stalled.
 *
 * <p>Role changes reach the engine on the stalled apply thread, so this class asks the driver
 * whether this node is the leader: it may have been elected during the stall. Used only when
 * workflows have owners, because their side effects need not be stopped before a transfer.
 * Thread-safe.
 */
final class ApplyWatch {
  private static final Logger LOG = QueuedLog.of(ApplyWatch.class);

  private final EngineRuntime runtime;
  private final LeaseTimes times;
  private final Group group;
  private final LongFunction<String> names;

  private volatile boolean stopped;

  /**
   * This node's applied index when another node was first seen to be ahead; {@link
   * #stalledSinceNanos} is when that was.
   */
  @GuardedBy("this")
  private long stalledIndex = -1;

  @GuardedBy("this")
  private long stalledSinceNanos;

  /** When a request last arrived from a node that is ahead. */
  @GuardedBy("this")
  private long lastRequestNanos;

  /**
   * The highest applied index reported before the stall timeout expired. A successor below it may
   * be stalled too.
   */
  @GuardedBy("this")
  private long furthestIndex;

  /** The latest term in which this node started a transfer. */
  @GuardedBy("this")
  private long transferTerm;

  ApplyWatch(EngineRuntime runtime, LeaseTimes times, Group group, LongFunction<String> names) {
    this.names = names;
    this.runtime = runtime;
    this.times = times;
    this.group = group;
  }

  /**
   * Checks a lease renewal request from another process against this node's {@code appliedIndex}.
   */
  void onRenewalRequest(Request.AskPermit request, long appliedIndex) {
    if (request.appliedIndex() > appliedIndex
        && recordPeerAhead(request.appliedIndex(), appliedIndex)
        && !request.leaving()) {
      group.status(raft -> beginTransfer(raft, request.holder().node(), appliedIndex));
    }
  }

  /**
   * Records that another node is ahead. Returns whether the stall has timed out and that node is an
   * eligible successor.
   */
  private synchronized boolean recordPeerAhead(long peerIndex, long appliedIndex) {
    long nowNanos = runtime.nanoTime();
    // After a gap in the requests, the whole process may have been paused. Restart the timeout so
    // that the apply
    // thread gets a chance to run.
    if (appliedIndex != stalledIndex
        || TimeUnit.NANOSECONDS.toMillis(nowNanos - lastRequestNanos) > times.pauseDetectionMs()) {
      stalledIndex = appliedIndex;
      stalledSinceNanos = nowNanos;
    }
    lastRequestNanos = nowNanos;
    if (TimeUnit.NANOSECONDS.toMillis(nowNanos - stalledSinceNanos) <= times.maxApplyLagMs()) {
      furthestIndex = Math.max(furthestIndex, peerIndex);
      return false;
    }
    return peerIndex >= furthestIndex;
  }

  private void beginTransfer(Status raft, long successor, long appliedIndex) {
    // The list of successors is empty unless this node is the leader.
    if (raft.successors().stream().anyMatch(peer -> peer.node() == successor)
        && tryClaimTransfer(raft.term())) {
      LOG.warn(
          "Node {} has applied nothing after index {} for {} ms and is transferring leadership to node {}; "
              + "check the stack trace of its apply thread",
          names.apply(raft.node()),
          appliedIndex,
          times.maxApplyLagMs(),
          names.apply(successor));
      transferWithRetry(successor, raft.term());
    }
  }

  private synchronized boolean tryClaimTransfer(long term) {
    boolean first = term > transferTerm;
    transferTerm = Math.max(transferTerm, term);
    return first;
  }

  /**
   * Requests a transfer, and retries with each voter in turn until the term ends. After the first
   * attempt, the leader grants no more leases in its term, so it must not give up.
   */
  private void transferWithRetry(long node, long term) {
    group.transferLeadership(node, term);
    runtime.schedule(
        times.transferTimeoutMs(),
        () ->
            group.status(raft -> {
              if (!stopped && raft.role() == RoleName.LEADER && raft.term() == term) {
                transferWithRetry(
                    TransferTargets.next(node, raft.node(), raft.confState().voters()), term);
              }
            }));
  }

  /** Stops retrying transfers. */
  void stop() {
    stopped = true;
  }
}
