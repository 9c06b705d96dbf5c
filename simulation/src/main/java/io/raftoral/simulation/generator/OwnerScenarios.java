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
 * off workflows while another node is about to take them over.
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

  /** A time from {@code from} to {@code to} tenths of an election timeout. */
  private long tenths(int from, int to) {
    return random.between(from * timeoutMs / 10, to * timeoutMs / 10);
  }

  /**
   * An owner is muted until its workflows are reassigned, and reconnects while the reassignment is
   * being committed. It applies entries slowly, so it may still believe that it owns them.
   */
  private List<Fault> ownerReturnsDuringReassignment() {
    long cutMs = atMs + tenths(5, 10);
    long backMs = cutMs + tenths(9, 16);
    long slowMs = tenths(3, 10);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(cutMs, backMs - cutMs, Cut.MUTE, affectedOwner, 0),
        new Fault.SlowApply(backMs - 1, affectedOwner, 3 * timeoutMs, tenths(3, 10)),
        new Fault.DiskSlow(cutMs + timeoutMs / 2, leader, 2 * timeoutMs, slowMs),
        new Fault.DiskSlow(cutMs + timeoutMs / 2, otherFollower, 2 * timeoutMs, slowMs));
  }

  /**
   * An owner is isolated just after a leadership transfer. It holds a lease from the old leader,
   * and has never contacted the new one.
   */
  private List<Fault> unknownToANewLeader() {
    long transferMs = atMs + tenths(5, 10);
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.Transfer(atMs, leader));
    faults.add(new Fault.Transfer(transferMs, otherFollower));
    faults.add(
        new Fault.Partition(
            transferMs + tenths(0, 1), tenths(10, 30), Cut.ISOLATE, affectedOwner, 0));
    return faults;
  }

  /**
   * A lease renewal is granted late, because the leader needs a paused node to confirm its
   * leadership. The owner is muted meanwhile, and then isolated.
   */
  private List<Fault> lateLeaseRenewal() {
    long cutMs = atMs + tenths(5, 10);
    long pauseMs = tenths(4, 7);
    long deafMs = cutMs + pauseMs + timeoutMs / 20;
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Pause(cutMs - 1, otherFollower, pauseMs),
        new Fault.Partition(cutMs, 2 * timeoutMs, Cut.MUTE, affectedOwner, 0),
        new Fault.Partition(deafMs, cutMs + 2 * timeoutMs - deafMs, Cut.ISOLATE, affectedOwner, 0));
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
    long cutMs = atMs + tenths(8, 12);
    long diedMs = cutMs + tenths(7, 9);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(cutMs, diedMs - 1 - cutMs, Cut.DEAF, successor, 0),
        new Fault.Crash(diedMs, leader, random.between(1, 1 + timeoutMs / 20), false),
        new Fault.Partition(diedMs + tenths(1, 3), 2 * timeoutMs, Cut.ISOLATE, voter, 0));
  }

  /**
   * Workflows are handed off to a restarted node while clients cancel them, and the node applies
   * the log slowly.
   */
  private List<Fault> cancellationDuringHandoff() {
    // After a quick restart, it inherits its previous process's slots and gets few handoffs.
    boolean soon = random.chance(0.25);
    long downMs = soon ? timeoutMs / 4 : tenths(13, 16);
    long backMs = atMs + timeoutMs + downMs;
    long slowMs = tenths(1, 2);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Crash(backMs - downMs, affectedOwner, downMs, false),
        new Fault.SlowApply(backMs + 1, affectedOwner, 6 * timeoutMs, tenths(2, 3)),
        new Fault.DiskSlow(backMs, leader, 6 * timeoutMs, slowMs),
        new Fault.DiskSlow(backMs, otherFollower, 6 * timeoutMs, slowMs),
        new Fault.Rush(backMs, leader, 15),
        new Fault.Rush(backMs + (soon ? tenths(2, 20) : tenths(50, 60)), leader, 15));
  }

  /** Messages are lost, so requests may take effect without a response. */
  private List<Fault> lostResponses() {
    return List.of(
        new Fault.Links(
            atMs, tenths(10, 40), 0.1 + random.unit() * 0.3, random.pick(0.0, 0.3), 0, 0, 1));
  }

  /**
   * A node with long-running effects is cut off until about the end of its grace period, or well
   * beyond it.
   */
  private List<Fault> gracePeriodRunsOut() {
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(
            atMs + tenths(10, 20),
            tenths(28, 55),
            random.pick(Cut.ISOLATE, Cut.ISOLATE, Cut.MUTE),
            random.pick(affectedOwner, leader),
            0));
  }

  /**
   * Leadership moves while such a node is cut off: the new leader knows of its grace period only
   * from the log.
   */
  private List<Fault> gracePeriodAcrossAnElection() {
    long cutMs = atMs + tenths(10, 20);
    return List.of(
        new Fault.Transfer(atMs, leader),
        new Fault.Partition(cutMs, tenths(20, 45), Cut.ISOLATE, affectedOwner, 0),
        new Fault.Transfer(cutMs + tenths(1, 8), otherFollower));
  }

  /** A random process crashes, stalls or is partitioned. */
  private List<Fault> randomFault() {
    Target any = random.pick(Target.LEADER, affectedOwner, otherFollower);
    long lastsMs = tenths(1, 30);
    return List.of(
        switch (random.nextInt(5)) {
          case 0 -> new Fault.Crash(atMs, any, lastsMs, random.chance(0.5));
          case 1 -> new Fault.Pause(atMs, any, lastsMs);
          case 2 -> new Fault.Suspend(atMs, any, lastsMs);
          case 3 -> new Fault.SlowApply(atMs, any, lastsMs, tenths(1, 10));
          default ->
              new Fault.Partition(
                  atMs, lastsMs, random.pick(Cut.values()), any, random.pick(0L, timeoutMs));
        });
  }
}
