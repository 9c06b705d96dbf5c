package io.raftoral.workflow.internal.node;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.raftoral.node.MemberChanges;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.NettyTransport;
import io.raftoral.workflow.internal.engine.WorkflowEngine;
import io.raftoral.workflow.internal.engine.cluster.GroupClock;
import io.raftoral.workflow.internal.engine.runtime.EngineRuntime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Detects clock skew by comparing this node's wall clock with those of the other voters, so that a
 * wrong clock does not shift workflow time. A leader with a skewed clock transfers leadership to a
 * node whose clock is correct. If there is none, it keeps leading and uses the median of the
 * voters' clocks.
 *
 * <p>The check runs periodically on the runtime's timer thread, and again whenever this node is
 * about to lead.
 */
final class ClockSkewMonitor implements AutoCloseable {
  private static final Logger log = QueuedLog.of(ClockSkewMonitor.class);
  private static final long SECONDS_PER_DAY = 86_400;
  private static final long CHECK_INTERVAL_MS = 1_000;

  /** The check interval just after startup, while the clocks of some voters are still unknown. */
  private static final long STARTUP_CHECK_INTERVAL_MS = 20;

  /**
   * How long a leader waits for the clocks of a majority before it trusts its own. A leader is
   * connected to a majority, so the missing voters must run release 0.1.0, which does not report
   * its clock.
   */
  private static final long QUORUM_TIMEOUT_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final EngineRuntime runtime;
  private final Members members;
  private final Group group;
  private final WorkflowEngine engine;
  private final NettyTransport transport;
  private final GroupClock clock;
  private final long startedNanos;

  private volatile boolean closed;
  private volatile ClockMedian median = ClockMedian.UNKNOWN;

  @GuardedBy("this")
  private boolean wasSkewed;

  @GuardedBy("this")
  private long noQuorumSinceNanos;

  @GuardedBy("this")
  private boolean awaitingQuorum;

  /**
   * The last term in which a leadership transfer was requested. The engine sees the transfer
   * through.
   */
  @GuardedBy("this")
  private long transferredTerm;

  /** The last term in which the lack of a successor was logged. */
  @GuardedBy("this")
  private long warnedTerm;

  ClockSkewMonitor(
      EngineRuntime runtime,
      Members members,
      Group group,
      WorkflowEngine engine,
      NettyTransport transport) {
    this.runtime = runtime;
    this.members = members;
    this.group = group;
    this.engine = engine;
    this.transport = transport;
    clock = engine.clock();
    startedNanos = runtime.nanoTime();
  }

  void start() {
    engine.leadership().onLeading(this::compareClocks);
    checkPeriodically();
  }

  /** Returns how far this node's clock is ahead of the median; NaN if unknown. */
  double skewSeconds() {
    Long aheadMs = skewMs();
    return aheadMs == null ? Double.NaN : aheadMs / 1_000.0;
  }

  /** Returns how far this node's clock is ahead of the median; null if unknown. */
  @Nullable Long skewMs() {
    ClockMedian currentMedian = median;
    return currentMedian.known() ? -currentMedian.aheadMs() : null;
  }

  /** Returns how far workflow time is ahead of real time. */
  double workflowTimeAheadSeconds() {
    return clock.aheadMs() / 1_000.0;
  }

  /** Returns the current warnings for operators. */
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    ClockMedian currentMedian = median;
    if (currentMedian.isSkewed()) {
      warnings.add(
          "its clock is "
              + describeSkew(currentMedian)
              + " the others': correct it; until then, workflows use the median of the voters' clocks");
    }
    long aheadMs = clock.aheadMs();
    if (aheadMs > ClockMedian.MAX_SKEW_MS) {
      warnings.add(
          "workflow time is "
              + formatDuration(aheadMs)
              + " ahead because a clock was wrong: it runs 10% slower until it matches real time");
    }
    return warnings;
  }

  private static String describeSkew(ClockMedian clockMedian) {
    return formatDuration(Math.abs(clockMedian.aheadMs()))
        + (clockMedian.aheadMs() < 0 ? " ahead of" : " behind");
  }

  private static String formatDuration(long ms) {
    long seconds = Math.round(ms / 1_000.0);
    return seconds >= 2 * SECONDS_PER_DAY
        ? Math.round((double) seconds / SECONDS_PER_DAY) + " days"
        : Duration.ofSeconds(seconds).toString().substring(2).toLowerCase(Locale.ROOT);
  }

  private void checkPeriodically() {
    if (closed) {
      return;
    }
    boolean allClocksKnown = true;
    try {
      allClocksKnown = compareClocks();
    } catch (RuntimeException e) {
      log.debug("Node {} could not compare its clock", members.self().name(), e);
    }
    boolean startingUp = runtime.nanoTime() - startedNanos < QUORUM_TIMEOUT_NANOS;
    var _ =
        runtime.schedule(
            !allClocksKnown && startingUp ? STARTUP_CHECK_INTERVAL_MS : CHECK_INTERVAL_MS,
            this::checkPeriodically);
  }

  /** Compares the clocks and reacts to skew. Returns whether the clocks of all voters are known. */
  private synchronized boolean compareClocks() {
    List<Long> voters = engine.configuration().voters();
    List<Long> clockOffsetsMs = new ArrayList<>();
    for (long voter : voters) {
      long aheadMs = voter == members.self().id() ? 0 : transport.clockAheadMs(voter);
      if (aheadMs != NettyTransport.UNKNOWN_CLOCK) {
        clockOffsetsMs.add(aheadMs);
      }
    }
    OptionalLong workflowTimeOffsetMs =
        clock.appliedMs() == 0
            ? OptionalLong.empty()
            : OptionalLong.of(clock.nowMs() - runtime.nowMs());
    ClockMedian currentMedian = ClockMedian.of(voters.size(), clockOffsetsMs, workflowTimeOffsetMs);
    median = currentMedian;
    if (currentMedian.known()) {
      awaitingQuorum = false;
      clock.followWallClock(currentMedian.isSkewed() ? currentMedian.aheadMs() : 0);
    } else {
      trustOwnClockAfterTimeout();
    }
    if (currentMedian.isSkewed() != wasSkewed) {
      wasSkewed = currentMedian.isSkewed();
      if (wasSkewed) {
        log.warn(
            "The clock of node {} is {} the others': correct it",
            members.self().name(),
            describeSkew(currentMedian));
      } else {
        log.info("The clock of node {} is no longer skewed", members.self().name());
      }
    }
    engine.ownership().lease().setDrainReason("clock", currentMedian.isSkewed());
    RoleChange role = engine.leadership().role();
    // A leader ignores a transfer request until its engine is active.
    if (currentMedian.isSkewed()
        && role.leads()
        && transferredTerm != role.term()
        && engine.status().active()) {
      group.status(raft -> runtime.schedule(0, () -> transferLeadership(raft, currentMedian)));
    }
    return clockOffsetsMs.size() == voters.size() && !voters.isEmpty();
  }

  /**
   * Makes a leader trust its own clock once it has waited too long for the clocks of a majority.
   */
  @GuardedBy("this")
  private void trustOwnClockAfterTimeout() {
    long nowNanos = runtime.nanoTime();
    if (!engine.leadership().role().leads()) {
      awaitingQuorum = false;
    } else if (!awaitingQuorum) {
      awaitingQuorum = true;
      noQuorumSinceNanos = nowNanos;
    } else if (nowNanos - noQuorumSinceNanos >= QUORUM_TIMEOUT_NANOS) {
      clock.followWallClock(0);
    }
  }

  private void transferLeadership(Status raft, ClockMedian currentMedian) {
    long successor = claimSuccessor(raft, currentMedian);
    if (successor != Message.NOBODY && !closed) {
      log.warn(
          "Node {} transfers leadership to {}, whose clock is correct",
          members.self().name(),
          members.nameOf(successor));
      engine.transferLeadership(successor);
    }
  }

  /**
   * Chooses the next leader; returns none if a transfer was already requested in this term or no
   * node qualifies.
   */
  private synchronized long claimSuccessor(Status raft, ClockMedian currentMedian) {
    if (transferredTerm == raft.term()) {
      return Message.NOBODY;
    }
    for (Status.Peer peer : MemberChanges.successors(raft).toList()) {
      long aheadMs = transport.clockAheadMs(peer.node());
      if (aheadMs != NettyTransport.UNKNOWN_CLOCK
          && currentMedian.agreesWith(aheadMs)
          && !transport.condition(peer.node()).diskLow()) {
        transferredTerm = raft.term();
        return peer.node();
      }
    }
    // The next check tries again: the other nodes may be lagging or down for now. Directly after
    // an election or a quorum check, none counts as active, which is no reason for a warning.
    if (warnedTerm != raft.term() && !raft.successors().isEmpty()) {
      warnedTerm = raft.term();
      log.warn(
          "Node {} remains leader although its clock is skewed: no other node can take over",
          members.self().name());
    }
    return Message.NOBODY;
  }

  @Override
  public void close() {
    closed = true;
  }

  /**
   * The median of the voters' wall clocks, which is correct as long as a majority of the clocks is.
   *
   * @param known whether the clocks of a majority are known
   * @param aheadMs how far the median is ahead of this node's clock
   */
  record ClockMedian(boolean known, long aheadMs) {
    /** A clock that differs from the median by more than this is skewed. */
    static final long MAX_SKEW_MS = 5_000;

    static final ClockMedian UNKNOWN = new ClockMedian(false, 0);

    /**
     * Computes the median. All offsets are in milliseconds ahead of this node's clock.
     *
     * @param voters the number of voters
     * @param clockOffsetsMs the known clock offsets of voters, including this node's if it is a
     *     voter
     * @param group the offset of workflow time, if there is one yet. It breaks a tie in favour of
     *     the clock that has not jumped. Without it the earlier clock wins, because workflow time
     *     can jump forward later but never back
     */
    static ClockMedian of(int voters, List<Long> clockOffsetsMs, OptionalLong group) {
      if (clockOffsetsMs.size() <= voters / 2) {
        return UNKNOWN;
      }
      List<Long> clocks = new ArrayList<>(clockOffsetsMs);
      if (clocks.size() % 2 == 0 && group.isPresent()) {
        clocks.add(group.getAsLong());
      }
      Collections.sort(clocks);
      return new ClockMedian(true, clocks.get((clocks.size() - 1) / 2));
    }

    /**
     * Whether a clock that is {@code otherAheadMs} ahead of this node's is within the tolerance of
     * the median.
     */
    boolean agreesWith(long otherAheadMs) {
      return known && Math.abs(otherAheadMs - aheadMs) <= MAX_SKEW_MS;
    }

    /** Whether this node's clock is skewed. */
    boolean isSkewed() {
      return known && !agreesWith(0);
    }
  }
}
