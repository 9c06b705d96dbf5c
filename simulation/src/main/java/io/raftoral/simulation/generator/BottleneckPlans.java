package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Plans in which work queues up: behind several stalled disks during elections, or on a slow link
 * during a snapshot transfer.
 */
final class BottleneckPlans {
  /** The election timeout of {@link #knobs}. */
  private static final long TIMEOUT_MS = 100;

  private static final int ELECTIONS = 8;

  private BottleneckPlans() {}

  /** Returns the plan of a seed; null if the seed has another kind of plan in this profile. */
  static @Nullable SimPlan generate(long seed, Profile profile, int nodes) {
    SimRandom random = SimRandom.named(seed, "plan.bottleneck");
    int voters = nodes > 0 ? nodes : random.pick(3, 3, 3, 5);
    if (voters < 3) {
      return null;
    }
    if (profile == Profile.ELECTION && seed % 4 == 2) {
      return stalledDisks(seed, random, voters);
    }
    return profile == Profile.PARTITION && seed % 10 == 2 ? slowLink(seed, random, voters) : null;
  }

  private static Knobs knobs(boolean preVote, boolean checkQuorum, int snapshotEntries) {
    return new Knobs(
        10,
        10,
        2,
        preVote,
        checkQuorum,
        false,
        false,
        500,
        300,
        0,
        true,
        20,
        200,
        snapshotEntries,
        64,
        1024,
        20,
        1);
  }

  /**
   * A node's disk stalls under load, and the leader fails. The node loses power during the
   * election, while other stalled disks hold back the votes until after its restart.
   */
  private static SimPlan stalledDisks(long seed, SimRandom random, int voters) {
    List<Fault> faults = new ArrayList<>();
    long atMs = 4 * TIMEOUT_MS;
    for (int election = 0; election < ELECTIONS; election++) {
      // The follower with the lowest ID campaigns first.
      int victim = random.pick(1, 1, 1 + random.nextInt(voters));
      long failoverMs = atMs + random.between(10, TIMEOUT_MS);
      long powerLossMs = failoverMs + random.between(TIMEOUT_MS, 3 * TIMEOUT_MS / 2);
      faults.add(new Fault.Transfer(atMs - TIMEOUT_MS / 2, Target.node(victim % voters + 1)));
      faults.add(new Fault.DiskStall(atMs, Target.node(victim), powerLossMs - atMs + 1));
      faults.add(new Fault.Load(atMs, failoverMs - atMs, 10));
      faults.add(
          random.chance(0.5)
              ? new Fault.Crash(failoverMs, Target.LEADER, random.pick(1L, 4 * TIMEOUT_MS), true)
              : new Fault.Partition(
                  failoverMs,
                  random.between(TIMEOUT_MS, 4 * TIMEOUT_MS),
                  Fault.Cut.ISOLATE,
                  Target.LEADER,
                  0));
      faults.add(new Fault.Crash(powerLossMs, Target.node(victim), random.between(1, 10), true));
      for (int node = 1; node <= voters; node++) {
        if (node != victim && random.chance(0.7)) {
          long endMs = powerLossMs + random.between(TIMEOUT_MS, 2 * TIMEOUT_MS);
          faults.add(new Fault.DiskStall(failoverMs, Target.node(node), endMs - failoverMs));
        }
      }
      atMs = powerLossMs + random.between(4 * TIMEOUT_MS, 6 * TIMEOUT_MS);
    }
    return PlanGenerator.plan(
        seed,
        Profile.ELECTION,
        voters,
        0,
        knobs(random.chance(0.3), random.chance(0.5), random.pick(20, 1_000)),
        new Workload(2, 2_000, TIMEOUT_MS, 4, 40, 0, 0, 0).withQuestions(1),
        faults,
        atMs);
  }

  /** A node needs a snapshot over a link that takes up to six retry intervals for each chunk. */
  private static SimPlan slowLink(long seed, SimRandom random, int voters) {
    Target follower = Target.node(1 + random.nextInt(voters));
    long returnMs = 15 * TIMEOUT_MS;
    long slowMs = random.between(20 * TIMEOUT_MS, 50 * TIMEOUT_MS);
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.Crash(5 * TIMEOUT_MS, follower, 10 * TIMEOUT_MS, random.chance(0.5)));
    faults.add(new Fault.Load(5 * TIMEOUT_MS, 10 * TIMEOUT_MS, 10));
    faults.add(new Fault.Bandwidth(returnMs, follower, slowMs, random.pick(1_000, 2_000, 5_000)));
    if (random.chance(0.3)) {
      faults.add(new Fault.Transfer(returnMs + random.between(0, slowMs), Target.LONGEST_LOG));
    }
    return PlanGenerator.plan(
        seed,
        Profile.PARTITION,
        voters,
        0,
        knobs(true, true, 8),
        new Workload(2, 2_000, TIMEOUT_MS, 30, 40, 16, 0, 0).withQuestions(1),
        faults,
        returnMs + slowMs);
  }
}
