package io.raftoral.simulation.cluster;

import io.raftoral.raft.message.Message;
import io.raftoral.simulation.check.Invariant;
import io.raftoral.simulation.check.Marks.Mark;
import io.raftoral.simulation.disk.LogImage;
import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.trace.Describe;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.workflow.EngineSetup;
import io.raftoral.simulation.world.SimRandom;
import io.raftoral.simulation.world.World;
import io.raftoral.simulation.world.World.EventKind;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * The directed links between nodes. Messages are checked when they are sent and delivered. Each
 * link has its own random stream, can be cut separately, and may preserve message order.
 *
 * <p>A cut drops new messages, but those in flight still arrive. A late message may arrive minutes
 * later, after its receiver has restarted.
 */
final class SimNetwork {
  private static final long LATE_MEAN_NANOS = 20_000_000_000L;

  private final SimCluster cluster;
  private final World world;
  private final int nodes;
  private final Knobs knobs;
  private final SimRandom[] random;

  /** The random streams for traffic other than Raft messages. */
  private final SimRandom[] requestRandom;

  private final int[] cuts;
  private final long[] lastDeliveryNanos;
  private final int[] machineGenerations;

  /** By node: the extra delay of its links. */
  private final long[] delayNanos;

  /** Decides whether a sender is notified of a lost snapshot. */
  private final SimRandom lossReports;

  /** The last append to each node that conflicted with its log. */
  private final Message.@Nullable AppendRequest[] conflicting;

  final MessageFaults faults;
  final LinkBandwidth bandwidth;

  private double loss;
  private double duplicate;
  private double reorder;
  private double late;
  private double slowdown = 1;
  private long sent;

  SimNetwork(SimCluster cluster, World world) {
    this.cluster = cluster;
    this.world = world;
    this.nodes = cluster.nodes();
    this.knobs = cluster.knobs();
    this.bandwidth = new LinkBandwidth(cluster);
    this.faults = new MessageFaults(cluster, world);
    int links = (nodes + 1) * (nodes + 1);
    this.random = new SimRandom[links];
    this.requestRandom = new SimRandom[links];
    this.cuts = new int[links];
    this.lastDeliveryNanos = new long[links];
    this.machineGenerations = new int[nodes + 1];
    this.delayNanos = new long[nodes + 1];
    this.lossReports = world.random("mail");
    this.conflicting = new Message.@Nullable AppendRequest[nodes + 1];
    for (int from = 1; from <= nodes; from++) {
      for (int to = 1; to <= nodes; to++) {
        random[link(from, to)] = world.random("net.link." + from + "->" + to);
        requestRandom[link(from, to)] = world.random("net.requests." + from + "->" + to);
      }
    }
    this.loss = knobs.loss();
  }

  private int link(int from, int to) {
    return from * (nodes + 1) + to;
  }

  long sent() {
    return sent;
  }

  /** Adds or removes one cut of a link. Overlapping cuts are counted. */
  void cut(int from, int to, boolean cut) {
    cuts[link(from, to)] += cut ? 1 : -1;
    cluster.health().disturb(0);
  }

  void addDelay(int node, long ms) {
    delayNanos[node] += ms * 1_000_000;
  }

  boolean isCut(int from, int to) {
    return cuts[link(from, to)] > 0;
  }

  /** Sets the fault rates of all links. */
  void quality(
      double newLoss, double newDuplicate, double newReorder, double newLate, double newSlowdown) {
    loss = newLoss;
    duplicate = newDuplicate;
    reorder = newReorder;
    late = newLate;
    slowdown = newSlowdown;
  }

  /** Restores all links, and ends all message loss. */
  void heal() {
    Arrays.fill(cuts, 0);
    Arrays.fill(delayNanos, 0);
    faults.heal();
    bandwidth.heal();
    quality(0, 0, 0, 0, 1);
  }

  /** Drops the messages in flight to a node whose machine has been replaced. */
  void forget(int node) {
    machineGenerations[node]++;
    faults.forget(node);
  }

  /** Resets the fault rates to the plan's base settings. */
  void normal() {
    quality(knobs.loss(), 0, 0, 0, 1);
  }

  /** Checks a Raft message and sends it, subject to the active network faults. */
  void send(int from, long group, Message message) {
    int to = (int) message.to();
    if (to < 1 || to > nodes) {
      cluster.violated(Invariant.NO_CRASH, from, "messages to nodes 1 to " + nodes, "" + message);
      return;
    }
    cluster.checks().sending(from, group, message);
    cluster.configs().sending(from, message);
    cluster.congestion().sending(from, message);
    EngineSetup engines = cluster.engines();
    if (engines != null && message instanceof Message.TimeoutNow) {
      engines.onLeadershipTransfer(from, message.term());
    }
    cluster.trace(TraceLine.Kind.SEND, from, to, message);
    sent++;
    int generation = cluster.node(from).incarnation;
    SimRandom linkRandom = random[link(from, to)];
    Fault.Traffic traffic = MessageFaults.classify(message);
    // A healthy cluster exchanges checksums all the time.
    boolean isSnapshot = traffic == Fault.Traffic.SNAPSHOTS && !Describe.carriesChecksums(message);
    if (isSnapshot || traffic == Fault.Traffic.TRANSFERS) {
      cluster.health().disturb(0);
    }
    cluster.triggers().onSent(from, message);
    faults.onSent(from, to, traffic, () -> deliver(from, generation, to, group, message, true));
    long extraDelayNanos = faults.delayNanos(from, to, traffic);
    if (isCut(from, to) || linkRandom.chance(loss) || extraDelayNanos == MessageFaults.DROPPED) {
      onMessageLost(from, to, group, message);
      return;
    }
    transmit(from, generation, to, group, message, linkRandom, extraDelayNanos);
    if (linkRandom.chance(duplicate)) {
      transmit(from, generation, to, group, message, linkRandom, extraDelayNanos);
    }
  }

  /** Sends a request that is not a Raft message. */
  void carry(int from, int to, Runnable delivery) {
    carry(from, to, Fault.Traffic.REQUESTS, delivery);
  }

  void carry(int from, int to, Fault.Traffic traffic, Runnable delivery) {
    SimRandom linkRandom = requestRandom[link(from, to)];
    faults.onSent(from, to, traffic, delivery);
    long extraDelayNanos = faults.delayNanos(from, to, traffic);
    if (isCut(from, to) || linkRandom.chance(loss) || extraDelayNanos == MessageFaults.DROPPED) {
      return;
    }
    int copies = linkRandom.chance(duplicate) ? 2 : 1;
    for (int i = 0; i < copies; i++) {
      double nanos =
          (knobs.latencyMicros() * 1_000 + linkRandom.exponential(knobs.jitterMicros() * 1_000.0))
                  * slowdown
              + delayNanos[from]
              + delayNanos[to];
      long lateNanos = linkRandom.chance(late) ? linkRandom.exponential(LATE_MEAN_NANOS) : 0;
      cluster.health().onDelay((long) nanos + extraDelayNanos);
      world.after(
          (long) nanos + extraDelayNanos + lateNanos,
          to,
          EventKind.DELIVER,
          () -> {
            if (lateNanos > 0) {
              cluster.health().disturb(0);
            }
            delivery.run();
          });
    }
  }

  private void onMessageLost(int from, int to, long group, Message message) {
    SimProcess sender = cluster.node(from).process;
    if (message instanceof Message.InstallSnapshot && lossReports.chance(0.5)) {
      world.after(
          lossReports.between(1, 100_000_000),
          from,
          EventKind.DELIVER,
          () -> {
            if (sender != null) {
              sender.snapshotLost(group, to);
            }
          });
    }
  }

  private void transmit(
      int from,
      int generation,
      int to,
      long group,
      Message message,
      SimRandom linkRandom,
      long extraDelayNanos) {
    int link = link(from, to);
    boolean veryLate = linkRandom.chance(late);
    double nanos =
        (knobs.latencyMicros() * 1_000 + linkRandom.exponential(knobs.jitterMicros() * 1_000.0))
                * slowdown
            + delayNanos[from]
            + delayNanos[to];
    long at = bandwidth.transmit(from, to, message) + (long) nanos;
    if (veryLate) {
      at += linkRandom.exponential(LATE_MEAN_NANOS);
    } else if (extraDelayNanos > 0) {
      at += extraDelayNanos;
    } else if (knobs.ordered() && !linkRandom.chance(reorder)) {
      at = Math.max(at, lastDeliveryNanos[link] + 1);
      lastDeliveryNanos[link] = at;
    }
    cluster.health().onDelay(veryLate ? 0 : at - world.nowNanos());
    int machineGeneration = machineGenerations[to];
    world.at(
        at,
        to,
        EventKind.DELIVER,
        () -> {
          if (machineGeneration == machineGenerations[to]) {
            deliver(from, generation, to, group, message, veryLate);
          }
        });
  }

  /** Detects appends that conflict with the receiver's log, and their duplicates. */
  private void detectConflicts(int to, long group, Message.AppendRequest append) {
    LogImage log = cluster.issued(to, group);
    if (append.equals(conflicting[to])) {
      cluster.marks().hit(Mark.CONFLICTING_APPEND_REPEATED);
      conflicting[to] = null;
    } else if (log != null
        && append.entries().stream()
            .anyMatch(entry ->
                entry.index() > log.startIndex()
                    && entry.index() <= log.lastIndex()
                    && log.termAt(entry.index()) != entry.term())) {
      conflicting[to] = append;
      cluster.triggers().reached(to, Fault.Moment.LOG_TRUNCATED);
    }
  }

  /** Detects a vote request to a node that has restarted since it confirmed a lease. */
  private void markVoteRequest(int to, int candidate, long group) {
    long promisedNanos = cluster.knobs().electionTimeoutMs() * 1_000_000;
    for (int id = 1; id <= cluster.nodes(); id++) {
      boolean other = id != to && id != candidate;
      if (other
          && world.nowNanos() - cluster.node(to).diedNanos < promisedNanos
          && cluster.holdsLease(id, group)) {
        cluster.marks().hit(Mark.VOTER_RESTARTED_WITHIN_LEASE);
      }
    }
  }

  private void deliver(
      int from, int senderGeneration, int to, long group, Message message, boolean late) {
    SimProcess process = cluster.node(to).process;
    // After healing, drop messages from dead nodes: a dead leader's late appends would delay
    // elections.
    boolean senderIsDead = cluster.healed() && !cluster.node(from).isUp();
    if (process == null || senderIsDead) {
      return;
    }
    if (late) {
      cluster.marks().hit(Mark.LATE_MESSAGE_DELIVERED);
      cluster.health().disturb(0);
    }
    if (senderGeneration != cluster.node(from).incarnation) {
      cluster.marks().hit(Mark.MESSAGE_OF_EARLIER_LIFE);
    }
    if (message.term() > 0 && message.term() < process.term(group)) {
      cluster.marks().hit(Mark.MESSAGE_OF_OLD_TERM_DELIVERED);
    }
    switch (message) {
      case Message.AppendRequest append -> detectConflicts(to, group, append);
      case Message.VoteRequest ignored -> markVoteRequest(to, from, group);
      case Message.PreVoteRequest ignored -> markVoteRequest(to, from, group);
      default -> {}
    }
    cluster.trace(TraceLine.Kind.RECEIVE, to, from, message);
    process.receive(group, message);
  }
}
