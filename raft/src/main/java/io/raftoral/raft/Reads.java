package io.raftoral.raft;

import io.raftoral.raft.RaftConfig.ReadMode;
import io.raftoral.raft.message.Message;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * A leader's linearizable reads and its lease (Raft thesis, section 6.4).
 *
 * <p>Both rest on rounds of heartbeats. Rounds are counted, and the count is echoed: an answer to round r proves that
 * its sender followed this leader at some moment <em>after</em> r began. A read may be answered with the commit index
 * of the moment it was asked once a quorum has answered a round that began after it was asked. The caller's own marks
 * play no part in this, so neither repeated marks nor late answers can confirm a read that began after them
 * (etcd-io/etcd#20418).
 *
 * <p>A leader does not know what is committed before it has committed an entry of its own term; reads that come earlier
 * are parked.
 *
 * <p>A member that has lost its data reads, too, to be taken in again: see {@link Amnesia}.
 */
final class Reads {
  /** Reads that may wait at once, parked ones included; more are turned away. */
  static final int MAX_WAITING_READS = 1 << 16;

  /** Additional capacity for confirmations of leadership: leases depend on them, so reads must not crowd them out. */
  private static final int RESERVED_CONFIRMATIONS = 1 << 10;

  /** Someone wants to read; {@code byRound} if the lease does not count for it. */
  private record Request(long from, long context, boolean byRound) {}

  private record Waiting(long round, long index, Request request) {}

  /** A member without data, which waits for an entry to be held without it. */
  private record Readmission(long context, long index) {}

  private record Beat(long tick, long firstRound) {}

  private final RaftCore core;
  private final Leader leader;
  private final Deque<Request> parked = new ArrayDeque<>();
  private final Deque<Waiting> waiting = new ArrayDeque<>();
  private final SortedMap<Long, Readmission> readmissions = new TreeMap<>();
  // When rounds began: one element a tick, the newest last, and none older than a lease can be.
  private final Deque<Beat> beats = new ArrayDeque<>();
  private long round;

  Reads(RaftCore core, Leader leader) {
    this.core = core;
    this.leader = leader;
    noteRound();
  }

  /** Sends a heartbeat to everybody. */
  void beginRound() {
    noteRound();
    leader.replication().broadcastHeartbeat(round);
    release();
  }

  /** Whether there was such a round: an answer to one that never began would confirm what is still to come. */
  boolean hasBegun(long answeredRound) {
    return answeredRound <= round;
  }

  private void noteRound() {
    round++;
    if (beats.isEmpty() || beats.getLast().tick != core.ticks()) {
      beats.addLast(new Beat(core.ticks(), round));
      while (core.ticks() - beats.getFirst().tick > core.config().electionTicks()) {
        beats.removeFirst();
      }
    }
  }

  /** A client asks to read; returns false if too many wait already. */
  boolean request(long from, long context) {
    return request(new Request(from, context, false));
  }

  /** See {@link RawNode#confirmLeadership(long)}. */
  boolean confirm(long context) {
    return request(new Request(core.id(), context, true));
  }

  private boolean request(Request request) {
    if (parked.size() + waiting.size() >= MAX_WAITING_READS + (request.byRound ? RESERVED_CONFIRMATIONS : 0)) {
      return false;
    }
    if (!core.hasCommittedInTerm()) {
      parked.addLast(request);
    } else {
      ask(request);
    }
    return true;
  }

  /** More is acknowledged or committed: goes on with the reads that waited for that. */
  void unpark() {
    if (!parked.isEmpty() && core.hasCommittedInTerm()) {
      while (!parked.isEmpty()) {
        ask(parked.removeFirst());
      }
    }
    if (!readmissions.isEmpty()) {
      answerReadmissions();
    }
  }

  private void ask(Request request) {
    long index = core.log().committed();
    boolean byLease = !request.byRound && core.config().readMode() == ReadMode.LEASE && leaseTicks() > 0;
    if (byLease || core.membership().isOnlyVoter(core.id())) {
      answer(request, index);
      return;
    }
    waiting.addLast(new Waiting(round + 1, index, request));
    beginRound();
  }

  /** Answers the reads whose round a quorum has confirmed. */
  void release() {
    if (waiting.isEmpty()) {
      return;
    }
    long confirmed = confirmedRound();
    while (!waiting.isEmpty() && waiting.getFirst().round <= confirmed) {
      Waiting read = waiting.removeFirst();
      answer(read.request, read.index);
    }
  }

  private void answer(Request request, long index) {
    if (request.from == core.id()) {
      core.confirmRead(new ReadState(request.context, index));
    } else {
      core.send(new Message.ReadIndexResponse(core.id(), request.from, core.term(), request.context, index));
    }
  }

  /**
   * A member has lost its data. The leader forgets what it acknowledged, appends an entry, and answers when a quorum holds
   * that without the member. (What is still under way of its former life acknowledges less.) It asks until it is answered,
   * so a question that comes at a bad time may be dropped.
   */
  void readmit(Message.ReadIndexRequest m) {
    Readmission known = readmissions.get(m.from());
    if (!core.membership().contains(m.from()) || known != null && known.context == m.context()) {
      return;
    }
    leader.replication().forget(m.from());
    if (leader.proposeBlank()) {
      readmissions.put(m.from(), new Readmission(m.context(), core.log().lastIndex()));
    }
  }

  private void answerReadmissions() {
    var members = readmissions.entrySet().iterator();
    while (members.hasNext()) {
      var member = members.next();
      Readmission waits = member.getValue();
      if (waits.index <= heldWithout(member.getKey())) {
        members.remove();
        core.send(
            new Message.ReadIndexResponse(core.id(), member.getKey(), core.term(), waits.context, waits.index, true));
      }
    }
  }

  /**
   * What a quorum holds without this member. Where all others together are none, as in a group of two, it is enough that all
   * of them hold it: then nobody is left to whom the member could have promised anything else.
   */
  private long heldWithout(long member) {
    long all = Long.MAX_VALUE;
    for (long voter : core.membership().voters()) {
      all = voter == member ? all : Math.min(all, leader.replication().match(voter));
    }
    long byAll = all;
    return core.membership().committed(voter -> voter == member ? byAll : leader.replication().match(voter));
  }

  /** The last round that a quorum has answered. */
  private long confirmedRound() {
    return core.membership()
        .committed(id -> id == core.id() ? round : leader.replication().confirmedRound(id));
  }

  /** See {@link RawNode#leaseStartTick()}. */
  long leaseStartTick() {
    if (!core.config().usesLease() || core.elections().isLeaseless() || leader.transferEndsLease()) {
      return RawNode.NO_LEASE;
    }
    long confirmed = confirmedRound();
    long start = RawNode.NO_LEASE;
    for (Beat beat : beats) {
      if (beat.firstRound > confirmed) {
        break;
      }
      start = beat.tick;
    }
    return start;
  }

  /** See {@link RawNode#leaseTicks()}. */
  long leaseTicks() {
    long start = leaseStartTick();
    return start == RawNode.NO_LEASE ? 0 : Math.max(0, start + leaseDurationTicks(core.config().electionTicks()) - core.ticks());
  }

  /**
   * How long a lease is from its start. A follower that hears a heartbeat refuses votes for {@code electionTicks} of
   * its own ticks, of which the first two may come at once; and this node's next tick may be due at once, too. What
   * is left is cut by how much the two clocks may differ.
   */
  static int leaseDurationTicks(int electionTicks) {
    int margin = 3 + (electionTicks * RawNode.MAX_CLOCK_DRIFT_PERCENT + 99) / 100;
    return Math.max(0, electionTicks - margin);
  }
}
