package io.raftoral.workflow.node;

import io.raftoral.node.MemberChanges;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.raft.Status;
import io.raftoral.raft.driver.Group;
import io.raftoral.raft.driver.StateMachine.RoleChange;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.NettyTransport;
import io.raftoral.workflow.engine.WorkflowEngine;
import io.raftoral.workflow.engine.run.GroupClock;
import io.raftoral.workflow.engine.runtime.EngineRuntime;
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
 * Compares this node's wall clock with those of the other voters, so that one that is off does not move the time of workflows. A
 * leader whose clock is off hands over to a node whose clock is right. Where there is none it acts, and goes by the median.
 *
 * <p>It looks on the runtime's thread for timers, and once more whenever this node is about to lead.
 */
final class ClockWatch implements AutoCloseable {
  private static final Logger log = QueuedLog.of(ClockWatch.class);
  private static final long SECONDS_PER_DAY = 86_400;
  private static final long LOOK_MS = 1_000;

  /** How often it looks while it has not heard of all others. */
  private static final long FIRST_LOOK_MS = 20;

  /**
   * After how long a leader that hears of no majority's clocks goes by its own: it is connected to a majority, and those are of
   * release 0.1.0, which does not tell.
   */
  private static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

  private final EngineRuntime runtime;
  private final Members members;
  private final Group group;
  private final WorkflowEngine engine;
  private final NettyTransport transport;
  private final GroupClock clock;
  private final long beganNanos;

  private volatile boolean closed;
  private volatile Vote vote = Vote.UNKNOWN;

  // Guarded by this.
  private boolean wasOff;
  private long unheardNanos;
  private boolean unheard;

  /** In which term leadership was handed over; the engine sees to it that another node takes it. */
  private long handedTerm;

  /** In which term it was logged that no node can take it. */
  private long warnedTerm;

  ClockWatch(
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
    beganNanos = runtime.nanoTime();
  }

  void begin() {
    engine.leadership().onLeading(this::compare);
    look();
  }

  /** How far this node's clock is ahead of the median, in seconds; NaN if that is not known. */
  double offSeconds() {
    Long aheadMs = aheadMs();
    return aheadMs == null ? Double.NaN : aheadMs / 1_000.0;
  }

  /** The same in milliseconds; null if it is not known. */
  @Nullable Long aheadMs() {
    Vote now = vote;
    return now.known() ? -now.aheadMs() : null;
  }

  /** How far the time of workflows is ahead, in seconds. */
  double groupAheadSeconds() {
    return clock.aheadMs() / 1_000.0;
  }

  /** What an operator should know, empty if all is well. */
  List<String> warnings() {
    List<String> warnings = new ArrayList<>();
    Vote now = vote;
    if (now.isOff()) {
      warnings.add("its clock is " + text(now) + " the others': set it right; until then workflows go by theirs");
    }
    long aheadMs = clock.aheadMs();
    if (aheadMs > Vote.OFF_MS) {
      warnings.add(
          "the time of workflows is " + shown(aheadMs) + " ahead, since a clock was: it goes a tenth slower until it fits");
    }
    return warnings;
  }

  private static String text(Vote vote) {
    return shown(Math.abs(vote.aheadMs())) + (vote.aheadMs() < 0 ? " ahead of" : " behind");
  }

  private static String shown(long ms) {
    long seconds = Math.round(ms / 1_000.0);
    return seconds >= 2 * SECONDS_PER_DAY
        ? Math.round((double) seconds / SECONDS_PER_DAY) + " days"
        : Duration.ofSeconds(seconds).toString().substring(2).toLowerCase(Locale.ROOT);
  }

  private void look() {
    if (closed) {
      return;
    }
    boolean all = true;
    try {
      all = compare();
    } catch (RuntimeException e) {
      log.debug("Node {} could not compare its clock", members.self().name(), e);
    }
    boolean early = runtime.nanoTime() - beganNanos < PATIENCE_NANOS;
    var _ = runtime.schedule(!all && early ? FIRST_LOOK_MS : LOOK_MS, this::look);
  }

  /** Returns whether all voters were heard. */
  private synchronized boolean compare() {
    List<Long> voters = engine.configuration().voters();
    List<Long> heard = new ArrayList<>();
    for (long voter : voters) {
      long aheadMs = voter == members.self().id() ? 0 : transport.clockAheadMs(voter);
      if (aheadMs != NettyTransport.UNKNOWN_CLOCK) {
        heard.add(aheadMs);
      }
    }
    OptionalLong time =
        clock.appliedMs() == 0 ? OptionalLong.empty() : OptionalLong.of(clock.nowMs() - runtime.nowMs());
    Vote now = Vote.of(voters.size(), heard, time);
    vote = now;
    if (now.known()) {
      unheard = false;
      clock.follow(now.isOff() ? now.aheadMs() : 0);
    } else {
      actAlone();
    }
    if (now.isOff() != wasOff) {
      wasOff = now.isOff();
      if (wasOff) {
        log.warn("The clock of node {} is {} the others': set it right", members.self().name(), text(now));
      } else {
        log.info("The clock of node {} is right again", members.self().name());
      }
    }
    engine.ownership().permit().leave("clock", now.isOff());
    RoleChange role = engine.leadership().role();
    // Before its workflows are active here, a leader that is asked to hand over does nothing.
    if (now.isOff() && role.leads() && handedTerm != role.term() && engine.status().active()) {
      group.status(raft -> runtime.schedule(0, () -> handOver(raft, now)));
    }
    return heard.size() == voters.size() && !voters.isEmpty();
  }

  /** A leader does not wait for ever for the others to say what their clocks show. */
  private void actAlone() {
    long nowNanos = runtime.nanoTime();
    if (!engine.leadership().role().leads()) {
      unheard = false;
    } else if (!unheard) {
      unheard = true;
      unheardNanos = nowNanos;
    } else if (nowNanos - unheardNanos >= PATIENCE_NANOS) {
      clock.follow(0);
    }
  }

  private void handOver(Status raft, Vote now) {
    long successor = successor(raft, now);
    if (successor != Message.NOBODY && !closed) {
      log.warn(
          "Node {} hands leadership over to {}, whose clock is right", members.self().name(), members.nameOf(successor));
      engine.transferLeadership(successor);
    }
  }

  /** Who is to lead from now on; none if that was asked before, or if no other node can. */
  private synchronized long successor(Status raft, Vote now) {
    if (handedTerm == raft.term()) {
      return Message.NOBODY;
    }
    for (Status.Peer peer : MemberChanges.successors(raft).toList()) {
      long aheadMs = transport.clockAheadMs(peer.node());
      if (aheadMs != NettyTransport.UNKNOWN_CLOCK
          && now.agreesWith(aheadMs)
          && !transport.condition(peer.node()).diskLow()) {
        handedTerm = raft.term();
        return peer.node();
      }
    }
    // It is looked again: others may be slow, or down.
    if (warnedTerm != raft.term()) {
      warnedTerm = raft.term();
      log.warn("Node {} goes on leading although its clock is off: nobody else can", members.self().name());
    }
    return Message.NOBODY;
  }

  @Override
  public void close() {
    closed = true;
  }

  /**
   * What the wall clocks of the voters say together: their median, which is right as long as most of them are.
   *
   * @param known whether a majority was heard
   * @param aheadMs how far the median is ahead of this node's clock
   */
  record Vote(boolean known, long aheadMs) {
    /** A clock that is further from the median is off. */
    static final long OFF_MS = 5_000;

    static final Vote UNKNOWN = new Vote(false, 0);

    /**
     * Counts.
     *
     * @param voters how many there are
     * @param heard how far the clocks of those that were heard are ahead of this node's, itself included if it votes
     * @param group how far the group's time is ahead, if there is any. Of two clocks that differ it tells the right one, which goes
     *     on from where it was. Where there is none yet, the earlier one counts: time can leap ahead later, but not back
     */
    static Vote of(int voters, List<Long> heard, OptionalLong group) {
      if (heard.size() <= voters / 2) {
        return UNKNOWN;
      }
      List<Long> clocks = new ArrayList<>(heard);
      if (clocks.size() % 2 == 0 && group.isPresent()) {
        clocks.add(group.getAsLong());
      }
      Collections.sort(clocks);
      return new Vote(true, clocks.get((clocks.size() - 1) / 2));
    }

    /** Whether a clock that is so far ahead of this node's is right. */
    boolean agreesWith(long otherAheadMs) {
      return known && Math.abs(otherAheadMs - aheadMs) <= OFF_MS;
    }

    /** Whether this node's clock is off. */
    boolean isOff() {
      return known && !agreesWith(0);
    }
  }
}
