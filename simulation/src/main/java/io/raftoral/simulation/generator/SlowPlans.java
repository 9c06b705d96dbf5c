package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.List;

/**
 * Generates the plans of the {@code slow} profile. Consecutive seeds take the scenarios in turn.
 */
final class SlowPlans {
  /** The detector ignores the first minute of a process. */
  private static final long SICK_MS = 63_000;

  /** The production timeouts, to which the detector's thresholds relate. */
  private static final Knobs KNOBS =
      new Knobs(
          100, 10, 1, true, true, true, false, 200, 300, 0, true, 20, 1_000, 100_000, 4_096,
          1 << 20, 20, 1);

  private enum Scenario {
    SLOW_LINKS,
    HUNG_DISK,
    MASKED_DISK,
    FAILING_EFFECTS,
    SECOND_FAILURE,
    SAME_FOR_ALL,
    UNEQUAL_REGIONS,
    FOLLOWS_LEADER,
    NO_QUORUM,
    SLOW_SOLE_OWNER,
    MIXED
  }

  private SlowPlans() {}

  static SimPlan generate(long seed, int requestedNodes) {
    SimRandom random = SimRandom.named(seed, "plan.slow");
    Scenario scenario = Scenario.values()[Math.floorMod(seed, Scenario.values().length)];
    int nodes =
        requestedNodes > 0
            ? requestedNodes
            : scenario == Scenario.NO_QUORUM ? 5 : random.pick(3, 3, 3, 5);
    Target sick = Target.node(1 + random.nextInt(nodes));
    Target other = Target.node(1 + sick.node() % nodes);
    long forMs = random.between(15_000, 25_000);
    long endMs = SICK_MS + forMs + (scenario == Scenario.FAILING_EFFECTS ? 105_000 : 50_000);
    Fault slowLinks = new Fault.LinksSlow(SICK_MS, sick, forMs, random.between(40, 200));
    boolean soleOwner = scenario == Scenario.SLOW_SOLE_OWNER;
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.Transfer(10_000, soleOwner ? sick : random.pick(sick, other)));
    switch (scenario) {
      case SLOW_LINKS ->
          faults.addAll(
              List.of(slowLinks, new Fault.Transfer(SICK_MS + forMs + 12_000, Target.LONGEST_LOG)));
      case SLOW_SOLE_OWNER -> faults.add(slowLinks);
      case HUNG_DISK -> faults.add(new Fault.DiskSlow(SICK_MS, sick, forMs, forMs));
      case MASKED_DISK ->
          faults.add(new Fault.DiskSlow(SICK_MS, sick, forMs, random.between(50, 300)));
      case FAILING_EFFECTS ->
          faults.add(new Fault.EffectsFail(SICK_MS, sick, forMs, random.pick(0L, 4_000L)));
      case SECOND_FAILURE ->
          faults.addAll(
              List.of(
                  slowLinks,
                  new Fault.Crash(SICK_MS + random.between(6_000, 10_000), other, 15_000, true)));
      case SAME_FOR_ALL -> {
        int kind = random.nextInt(3);
        long ms = random.between(30, 60);
        for (int node = 1; node <= nodes; node++) {
          faults.add(sickness(kind, SICK_MS, Target.node(node), forMs, ms));
        }
      }
      case UNEQUAL_REGIONS -> {
        faults.add(new Fault.LinksSlow(0, sick, endMs, random.between(30, 80)));
        for (int node = 1; node <= nodes; node++) {
          faults.add(new Fault.Shutdown(SICK_MS + 8_000L * node, Target.node(node), 3_000));
        }
      }
      case FOLLOWS_LEADER -> {
        for (long atMs = SICK_MS; atMs < endMs; atMs += 1_000) {
          faults.add(new Fault.LinksSlow(atMs, Target.LEADER, 1_000, 60));
        }
      }
      case NO_QUORUM -> {
        for (int node = 1; node <= nodes / 2 + 1; node++) {
          faults.add(new Fault.Crash(SICK_MS, Target.node(node), forMs, true));
        }
      }
      case MIXED -> {
        for (int i = 0; i < 3; i++) {
          long atMs = SICK_MS + random.between(0, 20_000);
          faults.add(
              sickness(
                  random.nextInt(3),
                  atMs,
                  random.pick(sick, sick, other),
                  forMs,
                  random.pick(50L, 300L, 2_000L)));
          atMs += random.between(4_000, 12_000);
          Target target = random.pick(sick, other, Target.LEADER);
          faults.add(
              random.<Fault>pick(
                  new Fault.Crash(atMs, target, 3_000, true),
                  new Fault.Partition(atMs, 8_000, random.pick(Fault.Cut.values()), target, 0)));
        }
      }
    }
    OwnerPolicy owners =
        soleOwner || random.chance(0.15) ? OwnerPolicy.LEADER : OwnerPolicy.EVERY_NODE;
    SimPlan.Workload workload =
        new SimPlan.Workload(0, 0, 300 / nodes, 1, 0, 0, 90 * nodes, 0)
            .withOwners(owners)
            .withQuestions(1);
    return PlanGenerator.plan(seed, SimPlan.Profile.SLOW, nodes, 0, KNOBS, workload, faults, endMs);
  }

  private static Fault sickness(int kind, long atMs, Target node, long forMs, long ms) {
    return switch (kind) {
      case 0 -> new Fault.LinksSlow(atMs, node, forMs, ms);
      case 1 -> new Fault.DiskSlow(atMs, node, forMs, ms);
      default -> new Fault.EffectsFail(atMs, node, forMs, ms);
    };
  }
}
