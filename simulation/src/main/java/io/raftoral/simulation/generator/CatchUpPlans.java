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

/**
 * Plans in which a wiped follower catches up under continuous writes. It installs its snapshot for
 * longer than the transfer timeout of one second, while the log grows by dozens of compaction
 * thresholds. In every second plan, the follower crashes during the installation.
 */
final class CatchUpPlans {
  private static final int SEED_INTERVAL = 20;
  private static final long WIPE_MS = 1_000;

  /** A short log, and appends so small that the backlog takes many round trips. */
  private static final Knobs KNOBS =
      new Knobs(10, 10, 2, true, true, true, false, 500, 300, 0, true, 20, 200, 8, 2, 1024, 20, 1);

  private CatchUpPlans() {}

  static boolean covers(long seed, Profile profile, int nodes) {
    return profile == Profile.DISK && seed % SEED_INTERVAL == 2 && (nodes == 0 || nodes >= 3);
  }

  static SimPlan generate(long seed, int nodes) {
    SimRandom random = SimRandom.named(seed, "plan.catch-up");
    Target follower = Target.node(3);
    long installMs = random.between(1_200, 2_000);
    List<Fault> faults = new ArrayList<>();
    faults.add(new Fault.NewDisk(WIPE_MS, follower, 400));
    faults.add(new Fault.SlowApply(WIPE_MS, follower, 2 * installMs, installMs));
    if (seed / SEED_INTERVAL % 2 == 1) {
      faults.add(new Fault.Crash(WIPE_MS + random.between(700, installMs), follower, 2_000, true));
    }
    return PlanGenerator.plan(
        seed,
        Profile.DISK,
        Math.max(3, nodes),
        0,
        KNOBS,
        new Workload(3, 2_000, 20, 30, 10, 900, 0, 0),
        faults,
        WIPE_MS + 4 * installMs);
  }
}
