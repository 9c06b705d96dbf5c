package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Cut;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * Fault sequences that target the ownership protocol: an owner is partitioned, reconnects or hands
 * off workflows while another node is about to take them over. An <i>owner</i> is the node that
 * executes a workflow's side effects. A <i>muted</i> node receives messages but cannot send any.
 */
final class OwnerScenarios {
  private final SimRandom random;
  private final long atMs;
  private final long timeoutMs;

  /** The node that is made leader first. The next two fields are followers. */
  private final Target leader;

  private final Target affectedOwner;
  private final Target otherFollower;

  private OwnerScenarios(SimRandom random, long atMs, int nodes, Knobs knobs) {
    this.random = random;
    this.atMs = atMs;
    timeoutMs = knobs.electionTimeoutMs();
    int first = random.nextInt(nodes);
    leader = Target.node(first + 1);
    affectedOwner = Target.node((first + 1) % nodes + 1);
    otherFollower = Target.node((first + 2) % nodes + 1);
  }

  /** Returns a random scenario that starts at {@code atMs}. */
  static List<Fault> draw(SimRandom random, long atMs, int nodes, Knobs knobs) {
    OwnerScenarios scenarios = new OwnerScenarios(random, atMs, nodes, knobs);
    return switch (random.nextInt(9)) {
      case 0 -> scenarios.ownerReturnsDuringReassignment();
      case 1 -> scenarios.unknownToANewLeader();
      case 2 -> scenarios.lateLeaseRenewal();
      case 3 -> scenarios.electionAfterMissedHeartbeats();
      case 4 -> scenarios.cancellationDuringHandoff();
      case 5 -> scenarios.lostResponses();
      case 6 -> scenarios.gracePeriodRunsOut();
      case 7 -> scenarios.gracePeriodAcrossAnElection();
      default -> scenarios.randomFault();
    };
  }

  /** Returns a random duration from {@code from} to {@code to} tenths of an election timeout. */
  private long tenthsOfTimeout(int from, int to) {
    return random.between(from * timeoutMs / 10, to * timeoutMs / 10);
  }

  /**
   * An owner is muted until its workflows are reassigned, and reconnects while the reassignment is
   * being committed. It applies entries slowly, so it may still believe that it owns them.
   */
  private List<Fault> ownerReturnsDuringReassignment() {
    long partitionAtMs = atMs + tenthsOfTimeout(5, 10);
    long returnAtMs = partitionAtMs + tenthsOfTimeout(9, 16);
    long slowMs = tenthsOfTimeout(3, 10);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(partitionAtMs, returnAtMs - partitionAtMs, Cut.MUTE, affectedOwner, 0),
        new Fault.SlowApply(returnAtMs - 1, affectedOwner, 3 * timeoutMs, tenthsOfTimeout(3, 10)),
        new Fault.DiskSlow(partitionAtMs + timeoutMs / 2, leader, 2 * timeoutMs, slowMs),
        new Fault.DiskSlow(partitionAtMs + timeoutMs / 2, otherFollower, 2 * timeoutMs, slowMs));
  }

  /**
   * An owner is isolated just after a leadership transfer. It holds a lease from the old leader,
   * and has never contacted the new one.
   */
  private List<Fault> unknownToANewLeader() {
    long transferMs = atMs + tenthsOfTimeout(5, 10);
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.Transfer(atMs, leader));
    faults.add(new Fault.Transfer(transferMs, otherFollower));
    faults.add(
        new Fault.Partition(
            transferMs + tenthsOfTimeout(0, 1),
            tenthsOfTimeout(10, 30),
            Cut.ISOLATE,
            affectedOwner,
            0));
    return faults;
  }

  /**
   * A lease renewal is granted late, because the leader needs a paused node to confirm its
   * leadership. The owner is muted meanwhile, and then isolated.
   */
  private List<Fault> lateLeaseRenewal() {
    long partitionAtMs = atMs + tenthsOfTimeout(5, 10);
    long pauseMs = tenthsOfTimeout(4, 7);
    long isolationAtMs = partitionAtMs + pauseMs + timeoutMs / 20;
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Pause(partitionAtMs - 1, otherFollower, pauseMs),
        new Fault.Partition(partitionAtMs, 2 * timeoutMs, Cut.MUTE, affectedOwner, 0),
        new Fault.Partition(
            isolationAtMs,
            partitionAtMs + 2 * timeoutMs - isolationAtMs,
            Cut.ISOLATE,
            affectedOwner,
            0));
  }

  /**
   * A node that has missed the leader's heartbeats is elected when the leader exits. Its voter,
   * which has a fresh owner lease, is then isolated. This works only if the log has not grown
   * meanwhile.
   */
  private List<Fault> electionAfterMissedHeartbeats() {
    // Among the nodes that detect the exit, the lowest number campaigns first.
    Target successor = Target.node(Math.min(affectedOwner.node(), otherFollower.node()));
    Target voter = Target.node(Math.max(affectedOwner.node(), otherFollower.node()));
    long partitionAtMs = atMs + tenthsOfTimeout(8, 12);
    long diedMs = partitionAtMs + tenthsOfTimeout(7, 9);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(partitionAtMs, diedMs - 1 - partitionAtMs, Cut.DEAF, successor, 0),
        new Fault.Crash(diedMs, leader, random.between(1, 1 + timeoutMs / 20), false),
        new Fault.Partition(diedMs + tenthsOfTimeout(1, 3), 2 * timeoutMs, Cut.ISOLATE, voter, 0));
  }

  /**
   * Workflows are handed off to a restarted node while clients cancel them, and the node applies
   * the log slowly.
   */
  private List<Fault> cancellationDuringHandoff() {
    // After a quick restart, the node inherits its previous process's slots (partitions of the
    // workflow IDs) and gets few handoffs.
    boolean restartsQuickly = random.chance(0.25);
    long downMs = restartsQuickly ? timeoutMs / 4 : tenthsOfTimeout(13, 16);
    long returnAtMs = atMs + timeoutMs + downMs;
    long slowMs = tenthsOfTimeout(1, 2);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Crash(returnAtMs - downMs, affectedOwner, downMs, false),
        new Fault.SlowApply(returnAtMs + 1, affectedOwner, 6 * timeoutMs, tenthsOfTimeout(2, 3)),
        new Fault.DiskSlow(returnAtMs, leader, 6 * timeoutMs, slowMs),
        new Fault.DiskSlow(returnAtMs, otherFollower, 6 * timeoutMs, slowMs),
        new Fault.Rush(returnAtMs, leader, 15),
        new Fault.Rush(
            returnAtMs + (restartsQuickly ? tenthsOfTimeout(2, 20) : tenthsOfTimeout(50, 60)),
            leader,
            15));
  }

  /** Messages are lost, so requests may take effect without a response. */
  private List<Fault> lostResponses() {
    return List.of(
        new Fault.Links(
            atMs,
            tenthsOfTimeout(10, 40),
            0.1 + random.unit() * 0.3,
            random.pick(0.0, 0.3),
            0,
            0,
            1));
  }

  /**
   * A node with long-running effects is cut off until about the end of its grace period, or well
   * beyond it. The grace period lets such effects continue after the owner lease has expired.
   */
  private List<Fault> gracePeriodRunsOut() {
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(
            atMs + tenthsOfTimeout(10, 20),
            tenthsOfTimeout(28, 55),
            random.pick(Cut.ISOLATE, Cut.ISOLATE, Cut.MUTE),
            random.pick(affectedOwner, leader),
            0));
  }

  /**
   * Leadership moves while a node with long-running effects is cut off: the new leader knows of its
   * grace period only from the log.
   */
  private List<Fault> gracePeriodAcrossAnElection() {
    long partitionAtMs = atMs + tenthsOfTimeout(10, 20);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(partitionAtMs, tenthsOfTimeout(20, 45), Cut.ISOLATE, affectedOwner, 0),
        new Fault.Transfer(partitionAtMs + tenthsOfTimeout(1, 8), otherFollower));
  }

  /** A random process crashes, stalls or is partitioned. */
  private List<Fault> randomFault() {
    Target target = random.pick(Target.LEADER, affectedOwner, otherFollower);
    long durationMs = tenthsOfTimeout(1, 30);
    return List.of(
        switch (random.nextInt(5)) {
          case 0 -> new Fault.Crash(atMs, target, durationMs, random.chance(0.5));
          case 1 -> new Fault.Pause(atMs, target, durationMs);
          case 2 -> new Fault.Suspend(atMs, target, durationMs);
          case 3 -> new Fault.SlowApply(atMs, target, durationMs, tenthsOfTimeout(1, 10));
          default ->
              new Fault.Partition(
                  atMs, durationMs, random.pick(Cut.values()), target, random.pick(0L, timeoutMs));
        });
  }
}
