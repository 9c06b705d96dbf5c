package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * Short fault sequences that reach the hard cases of consensus. Independent random faults would
 * rarely occur in these orders within a few election timeouts. A {@link Fault.Rush} is a burst of
 * client writes, and a <i>muted</i> node receives messages but cannot send any.
 */
final class Scenarios {
  private final SimRandom random;
  private final int nodes;
  private final Knobs knobs;

  Scenarios(SimRandom random, int nodes, Knobs knobs) {
    this.random = random;
    this.nodes = nodes;
    this.knobs = knobs;
  }

  /** Returns a random scenario that starts at {@code atMs}. */
  List<Fault> draw(long atMs) {
    return switch (random.nextInt(24)) {
      case 0, 1 -> partitionedLeader(atMs);
      case 2 -> successiveLeaderFailures(atMs);
      case 3, 4 -> straggler(atMs);
      case 5 -> crashDuringWrites(atMs);
      case 6 -> rapidTransfers(atMs);
      case 7 -> reelectionDuringApplyStall(atMs);
      case 8 -> returningNodeLeads(atMs);
      case 9 -> leadsAfterSnapshot(atMs);
      case 10 -> duplicatedOverwrites(atMs);
      case 11 -> lostChange(atMs);
      case 12 -> knobs.leaseReads() ? partitionedLeader(atMs) : readOnPausedLeader(atMs);
      case 15 -> knobs.leaseReads() ? partitionedLeader(atMs) : suspendedLeader(atMs);
      case 13 -> voterRestartsWithinLease(atMs);
      case 14 -> flood(atMs);
      case 17 -> majorityDiskLoss(atMs);
      case 18, 21 -> diskLossWithTwoLeaders(atMs);
      case 19, 20 -> staleTail(atMs);
      case 22, 23 -> ownerReturnsDuringReassignment(atMs);
      default -> failoverDuringMembershipChange(atMs);
    };
  }

  private Target anyNode() {
    return Target.node(random.nextInt(nodes) + 1);
  }

  private static Fault isolate(long atMs, long durationMs, Target target) {
    return new Fault.Partition(atMs, durationMs, Fault.Cut.ISOLATE, target, 0);
  }

  /** Returns a random duration of {@code from} to {@code to} election timeouts. */
  private long timeoutsMs(int from, int to) {
    return random.between(from * knobs.electionTimeoutMs(), to * knobs.electionTimeoutMs());
  }

  /** A partitioned leader keeps accepting writes, which conflict with its successor's log. */
  private List<Fault> partitionedLeader(long atMs) {
    Fault.Cut cut =
        random.pick(Fault.Cut.ISOLATE, Fault.Cut.MUTE, Fault.Cut.ISOLATE, Fault.Cut.HALVES);
    return List.of(
        new Fault.Partition(atMs, timeoutsMs(2, 6), cut, Target.LEADER, 0),
        new Fault.Rush(atMs + random.between(0, 3), Target.LEADER, random.pick(1, 3, 10, 60)));
  }

  /** Successive leaders fail with unreplicated entries, as in figure 8 of the Raft paper. */
  private List<Fault> successiveLeaderFailures(long atMs) {
    List<Fault> faults = new ArrayList<>();
    long at = atMs;
    for (int remaining = (int) random.between(2, 5); remaining > 0; remaining--) {
      if (random.chance(0.5)) {
        faults.addAll(partitionedLeader(at));
      } else {
        faults.add(new Fault.Rush(at, Target.LEADER, random.pick(1, 3, 10)));
        faults.add(
            new Fault.Crash(
                at + random.between(0, 4), Target.LEADER, timeoutsMs(0, 4), random.chance(0.5)));
      }
      at += timeoutsMs(1, 4);
    }
    return faults;
  }

  /** A node is offline while the log is compacted. It or the leader may crash when it returns. */
  private List<Fault> straggler(long atMs) {
    List<Fault> faults = new ArrayList<>();
    Target offline = random.chance(0.5) ? Target.SHORTEST_LOG : anyNode();
    long offlineMs = timeoutsMs(2, 10);
    faults.add(
        random.chance(0.5)
            ? isolate(atMs, offlineMs, offline)
            : new Fault.Crash(atMs, offline, offlineMs, random.chance(0.5)));
    for (int remaining = (int) random.between(1, 4); remaining > 0; remaining--) {
      faults.add(
          new Fault.Rush(
              atMs + random.between(1, offlineMs), Target.LEADER, random.pick(30, 100, 200)));
    }
    if (random.chance(0.3)) {
      // Duplicate snapshots, and stale ones that arrive after newer ones.
      faults.add(new Fault.Links(atMs + offlineMs, timeoutsMs(1, 6), 0.1, 0.5, 0.3, 0.2, 1));
    }
    if (random.chance(0.5)) {
      long crashAtMs = atMs + offlineMs + random.between(0, 100);
      faults.add(
          random.chance(0.5)
              ? new Fault.Crash(crashAtMs, Target.LEADER, timeoutsMs(0, 4), random.chance(0.5))
              : new Fault.Crash(crashAtMs, offline, timeoutsMs(0, 2), random.chance(0.5)));
    }
    return faults;
  }

  /** A node that was partitioned, and may need a snapshot, becomes leader as soon as it returns. */
  private List<Fault> returningNodeLeads(long atMs) {
    Target offline = anyNode();
    long offlineMs = timeoutsMs(4, 12);
    List<Fault> faults = new ArrayList<>();
    faults.add(isolate(atMs, offlineMs, offline));
    faults.add(new Fault.Rush(atMs + random.between(offlineMs / 2, offlineMs), Target.LEADER, 200));
    if (random.chance(0.3)) {
      // Side effects are interrupted, and the next leader must determine their outcomes.
      long lostMs = atMs + random.between(offlineMs / 2, offlineMs);
      faults.add(new Fault.Crash(lostMs, Target.LEADER, timeoutsMs(0, 4), false));
    }
    long at = atMs + offlineMs;
    for (int remaining = 4; remaining > 0; remaining--) {
      at += random.between(20, 20 + knobs.electionTimeoutMs() / 2);
      faults.add(new Fault.Transfer(at, offline));
    }
    return faults;
  }

  /** The appends that overwrite a deposed leader's entries are duplicated and reordered. */
  private List<Fault> duplicatedOverwrites(long atMs) {
    long offlineMs = timeoutsMs(2, 5);
    return List.of(
        new Fault.Partition(
            atMs, offlineMs, random.pick(Fault.Cut.ISOLATE, Fault.Cut.HALVES), Target.LEADER, 0),
        new Fault.Rush(atMs + 1, Target.LEADER, random.pick(3, 10, 30)),
        new Fault.Links(atMs + offlineMs - 1, timeoutsMs(2, 6), 0, 0.7, 0.3, 0.1, 1));
  }

  /** An isolated leader appends a membership change that is never replicated. */
  private List<Fault> lostChange(long atMs) {
    Fault.MemberChange change =
        new Fault.MemberChange(random.pick(Fault.Change.values()), random.nextInt(nodes) + 1);
    return List.of(
        isolate(atMs, timeoutsMs(2, 6), Target.LEADER),
        new Fault.Membership(
            atMs + random.between(1, 5),
            List.of(change),
            random.pick(Fault.Passage.AUTO, Fault.Passage.JOINT)));
  }

  /** A leader pauses until it is replaced, and receives a read when it resumes. */
  private List<Fault> readOnPausedLeader(long atMs) {
    long pauseMs = timeoutsMs(2, 5);
    return List.of(
        new Fault.Pause(atMs, Target.LEADER, pauseMs),
        new Fault.Rush(atMs + 1, Target.LEADER, 1),
        new Fault.Rush(atMs + 2, Target.LEADER, 1));
  }

  /** A busy leader's machine is suspended during its lease, until another leader is elected. */
  private List<Fault> suspendedLeader(long atMs) {
    return List.of(
        new Fault.Rush(atMs, Target.LEADER, random.pick(3, 10, 30)),
        new Fault.Suspend(atMs + random.between(1, 100), Target.LEADER, timeoutsMs(2, 5)));
  }

  /**
   * A node that cannot reach the leader keeps requesting the vote of a follower that has confirmed
   * the leader's lease. That follower restarts repeatedly.
   */
  private List<Fault> voterRestartsWithinLease(long atMs) {
    Target leaseVoter = anyNode();
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.Partition(atMs, timeoutsMs(6, 10), Fault.Cut.BRIDGE, leaseVoter, 0));
    long at = atMs + timeoutsMs(1, 2);
    for (int remaining = 4; remaining > 0; remaining--) {
      faults.add(
          new Fault.Crash(
              at,
              leaseVoter,
              random.between(1, 1 + knobs.electionTimeoutMs() / 8),
              random.chance(0.5)));
      at += timeoutsMs(1, 2);
    }
    return faults;
  }

  /**
   * A follower loses its disk, and then reaches only a deposed leader that has not stepped down
   * yet. The new leader relies on entries that the follower has lost.
   */
  private List<Fault> diskLossWithTwoLeaders(long atMs) {
    long timeoutMs = knobs.electionTimeoutMs();
    int first = random.nextInt(nodes);
    Target oldLeader = Target.node(first + 1);
    Target lost = Target.node((first + 1) % nodes + 1);
    Target successor = Target.node((first + 2) % nodes + 1);
    long partitionAtMs = atMs + timeoutsMs(1, 2);
    long returnAtMs = partitionAtMs + timeoutMs + random.between(timeoutMs / 5, timeoutMs);
    return List.of(
        new Fault.Transfer(atMs, oldLeader),
        isolate(partitionAtMs, returnAtMs - partitionAtMs, oldLeader),
        new Fault.Rush(
            returnAtMs - random.between(1, 1 + timeoutMs / 5),
            Target.LEADER,
            random.pick(1, 3, 10)),
        isolate(returnAtMs - 1, timeoutsMs(1, 6), successor),
        new Fault.NewDisk(returnAtMs - 1, lost, random.between(1, 1 + timeoutMs / 8)));
  }

  /**
   * An isolated leader appends a long uncommitted log tail, and later receives a snapshot whose
   * index lies within that tail. It crashes between installing the snapshot and updating its log.
   */
  private List<Fault> staleTail(long atMs) {
    Target node = anyNode();
    long partitionAtMs = atMs + timeoutsMs(1, 2);
    long returnAtMs = partitionAtMs + timeoutsMs(3, 8);
    return List.of(
        new Fault.Transfer(atMs, node),
        isolate(partitionAtMs, returnAtMs - partitionAtMs, node),
        new Fault.Rush(partitionAtMs + 1, node, random.pick(200, 400)),
        new Fault.Rush(
            returnAtMs - random.between(1, knobs.electionTimeoutMs()), Target.LEADER, 100),
        new Fault.CrashAtDisk(
            returnAtMs, node, timeoutsMs(0, 2), Fault.DiskPoint.AFTER_SNAPSHOT, 1));
  }

  /**
   * An owner is muted until its workflows are reassigned, and reconnects while the reassignment is
   * being committed. It applies entries slowly, so it may still believe that it owns them. In a
   * variant, leadership moves to a node that it has never contacted.
   */
  private List<Fault> ownerReturnsDuringReassignment(long atMs) {
    int first = random.nextInt(nodes);
    Target leader = Target.node(first + 1);
    Target offline = Target.node((first + 1) % nodes + 1);
    Target otherFollower = Target.node((first + 2) % nodes + 1);
    long timeoutMs = knobs.electionTimeoutMs();
    long partitionAtMs = atMs + timeoutsMs(1, 2);
    long returnAtMs = partitionAtMs + random.between(3 * timeoutMs / 2, 5 * timeoutMs / 2);
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.Transfer(atMs, leader));
    faults.add(new Fault.Rush(partitionAtMs - timeoutMs / 2, leader, 100));
    faults.add(
        new Fault.Partition(partitionAtMs, returnAtMs - partitionAtMs, Fault.Cut.MUTE, offline, 0));
    if (random.chance(0.3)) {
      faults.add(new Fault.Transfer(partitionAtMs + 1, otherFollower));
      return faults;
    }
    faults.add(
        new Fault.SlowApply(
            returnAtMs - 1, offline, 5 * timeoutMs, random.between(timeoutMs / 4, timeoutMs)));
    long slowMs = random.between(timeoutMs / 4, timeoutMs);
    faults.add(new Fault.DiskSlow(partitionAtMs + timeoutMs, leader, 2 * timeoutMs, slowMs));
    faults.add(new Fault.DiskSlow(partitionAtMs + timeoutMs, otherFollower, 2 * timeoutMs, slowMs));
    return faults;
  }

  /**
   * A majority of the disks, or one of two, are lost at once, while a node with data may be
   * unreachable.
   */
  private List<Fault> majorityDiskLoss(long atMs) {
    Target survivor = anyNode();
    long offlineMs = timeoutsMs(1, 8);
    int lost = nodes == 2 ? 1 : (int) random.between(nodes / 2 + 1, nodes);
    Fault unreachable =
        switch (random.nextInt(4)) {
          case 0 -> isolate(atMs, offlineMs, survivor);
          case 1 -> new Fault.Crash(atMs, survivor, offlineMs, random.chance(0.5));
          case 2 -> new Fault.Partition(atMs, offlineMs, Fault.Cut.MUTE, survivor, 0);
          default -> new Fault.Links(atMs, offlineMs, 0.3, 0, 0.3, 0, 10);
        };
    return List.of(
        unreachable,
        new Fault.NewDisks(atMs + random.between(0, 20), survivor, lost, timeoutsMs(0, 2)));
  }

  /** Hundreds of commands are pending on an isolated leader. */
  private List<Fault> flood(long atMs) {
    List<Fault> faults = new ArrayList<>();
    faults.add(isolate(atMs, timeoutsMs(2, 5), Target.LEADER));
    for (int remaining = 1; remaining <= 6; remaining++) {
      faults.add(new Fault.Rush(atMs + 3L * remaining, Target.LEADER, 100));
    }
    return faults;
  }

  /**
   * A node learns of recent client requests from a snapshot, and becomes leader before any node has
   * executed them.
   */
  private List<Fault> leadsAfterSnapshot(long atMs) {
    Target offline = anyNode();
    long offlineMs = timeoutsMs(1, 3);
    long returnAtMs = atMs + offlineMs;
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.Rush(atMs, Target.LEADER, 30));
    faults.add(isolate(atMs + 50, offlineMs - 50, offline));
    faults.add(new Fault.Rush(returnAtMs - random.between(0, 100), Target.LEADER, 200));
    long at = returnAtMs;
    for (int remaining = 6; remaining > 0; remaining--) {
      at += random.between(20, 20 + knobs.electionTimeoutMs() / 4);
      faults.add(new Fault.Transfer(at, offline));
    }
    return faults;
  }

  /** Leadership moves back and forth faster than a slow state machine learns of it. */
  private List<Fault> rapidTransfers(long atMs) {
    List<Fault> faults = new ArrayList<>();
    long durationMs = timeoutsMs(1, 4);
    int node = random.nextInt(nodes) + 1;
    faults.add(new Fault.SlowApply(atMs, Target.node(node), durationMs, timeoutsMs(0, 1)));
    long at = atMs;
    for (int remaining = (int) random.between(2, 6); remaining > 0; remaining--) {
      faults.add(
          new Fault.Transfer(at, remaining % 2 == 0 ? Target.node(node) : Target.LONGEST_LOG));
      at += random.between(5, 1 + knobs.electionTimeoutMs() / 2);
    }
    return faults;
  }

  /** A leader is replaced and reelected while its state machine is stalled in the first term. */
  private List<Fault> reelectionDuringApplyStall(long atMs) {
    Target node = anyNode();
    long offlineMs = atMs + timeoutsMs(1, 3);
    long returnAtMs = offlineMs + random.between(10, 20 + knobs.electionTimeoutMs() / 2);
    return List.of(
        new Fault.Transfer(atMs, node),
        new Fault.SlowApply(offlineMs - 1, node, timeoutsMs(1, 4), timeoutsMs(1, 3)),
        new Fault.Transfer(offlineMs, Target.LONGEST_LOG),
        new Fault.Transfer(returnAtMs, node));
  }

  /**
   * Leadership changes when a membership change is committed, but not yet applied by the successor.
   */
  private List<Fault> failoverDuringMembershipChange(long atMs) {
    List<Fault> faults = new ArrayList<>();
    for (int node = 1; node <= nodes; node++) {
      if (random.chance(0.6)) {
        faults.add(
            new Fault.SlowApply(atMs, Target.node(node), timeoutsMs(3, 8), timeoutsMs(0, 3)));
      }
    }
    Fault.MemberChange change =
        new Fault.MemberChange(random.pick(Fault.Change.values()), random.nextInt(nodes) + 1);
    faults.add(
        new Fault.Membership(
            atMs + 1, List.of(change), random.pick(Fault.Passage.AUTO, Fault.Passage.JOINT)));
    if (random.chance(0.4)) {
      // The transferee learns of the commit together with the request to campaign.
      faults.add(new Fault.Transfer(atMs + 1, anyNode()));
    } else {
      faults.add(
          new Fault.Crash(
              atMs + 1 + random.between(1, 40),
              Target.LEADER,
              timeoutsMs(1, 5),
              random.chance(0.5)));
    }
    return faults;
  }

  /** Power fails everywhere, or at the leader, while writes are on their way to the disks. */
  private List<Fault> crashDuringWrites(long atMs) {
    long later = atMs + random.between(0, 1 + 3 * knobs.syncMicros() / 1_000);
    return List.of(
        new Fault.Rush(atMs, Target.LEADER, random.pick(1, 10, 60)),
        random.chance(0.5)
            ? new Fault.PowerCut(later, timeoutsMs(0, 2))
            : new Fault.CrashAtDisk(
                atMs,
                random.chance(0.7) ? Target.LEADER : Target.LONGEST_LOG,
                timeoutsMs(0, 2),
                random.pick(Fault.DiskPoint.values()),
                (int) random.between(1, 4)));
  }
}
