package io.raftoral.workflow.engine.owners;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
import io.raftoral.workflow.wire.Request;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/**
 * Hands leadership over if this node leads and applies nothing while others do. {@link Grants} measures everybody against the leader, so
 * it never finds the leader itself behind; under a successor this process is silent, and loses its slots.
 *
 * <p>The others' questions for a permit say how far they have applied. Leadership moves only if not a single entry was applied here for
 * {@link PermitTimes#stuckMs}, and only to a node that has applied more. So a leader that is merely slow stays, and leadership cannot go
 * round among nodes that all hang.
 *
 * <p>Roles reach the engine on the very thread that hangs, so the driver is asked whether this node leads: it may have been elected
 * meanwhile. Only for workflows that have owners, whose side effects need not be stopped before a transfer. Any thread.
 */
final class ApplyWatch {
  private static final Logger LOG = QueuedLog.of(ApplyWatch.class);

  private final EngineRuntime runtime;
  private final PermitTimes times;
  private final Group group;

  private volatile boolean stopped;

  // Guarded by this.
  /** What was applied here when another node was first heard to be ahead, and when that was. */
  private long standsAtIndex = -1;

  private long sinceNanos;

  /** When a node that is ahead was last heard. */
  private long heardNanos;

  /** The most that another node had applied while this one was given time. A successor with less may hang too. */
  private long furthestIndex;

  /** The newest term in which this node began to hand over. */
  private long handedTerm;

  ApplyWatch(EngineRuntime runtime, PermitTimes times, Group group) {
    this.runtime = runtime;
    this.times = times;
    this.group = group;
  }

  /** Another process takes this node for the leader, which has applied everything up to {@code appliedIndex}. */
  void heard(Request.AskPermit question, long appliedIndex) {
    if (question.appliedIndex() > appliedIndex && isDue(question.appliedIndex(), appliedIndex) && !question.leaving()) {
      group.status(raft -> begin(raft, question.holder().node(), appliedIndex));
    }
  }

  /** Notes that a node is ahead; returns whether it is time to hand over, and that node has come far enough. */
  private synchronized boolean isDue(long othersIndex, long appliedIndex) {
    long nowNanos = runtime.nanoTime();
    // After a gap in the questions the whole process may have stood still, and the apply thread has had no chance yet.
    if (appliedIndex != standsAtIndex || TimeUnit.NANOSECONDS.toMillis(nowNanos - heardNanos) > times.gapMs()) {
      standsAtIndex = appliedIndex;
      sinceNanos = nowNanos;
    }
    heardNanos = nowNanos;
    if (TimeUnit.NANOSECONDS.toMillis(nowNanos - sinceNanos) <= times.stuckMs()) {
      furthestIndex = Math.max(furthestIndex, othersIndex);
      return false;
    }
    return othersIndex >= furthestIndex;
  }

  private void begin(Status raft, long successor, long appliedIndex) {
    // Only a leader has successors.
    if (raft.successors().stream().anyMatch(peer -> peer.node() == successor) && isFirstIn(raft.term())) {
      LOG.warn(
          "Node {} has applied nothing after index {} for {} ms, and hands leadership over to node {}: see the stack of its apply thread",
          raft.node(), appliedIndex, times.stuckMs(), successor);
      ask(successor, raft.term());
    }
  }

  private synchronized boolean isFirstIn(long term) {
    boolean first = term > handedTerm;
    handedTerm = Math.max(handedTerm, term);
    return first;
  }

  /** A leader that has asked once gives no more permits in its term, so it asks the voters in turn until that term is over. */
  private void ask(long node, long term) {
    group.transferLeadership(node, term);
    runtime.schedule(
        times.transferMs(),
        () ->
            group.status(
                raft -> {
                  if (!stopped && raft.role() == RoleName.LEADER && raft.term() == term) {
                    ask(after(node, raft.confState().voters()), term);
                  }
                }));
  }

  /** This node has its turn too: if it is the last voter, that begins a new term. */
  private static long after(long node, List<Long> voters) {
    return voters.stream().filter(voter -> voter > node).findFirst().orElse(voters.getFirst());
  }

  /** Nobody is asked again. */
  void stop() {
    stopped = true;
  }
}
