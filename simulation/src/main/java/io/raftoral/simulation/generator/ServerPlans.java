package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Generates the plans of the {@code server} profile, which tests the standalone Raft server. They
 * are derived from {@code swarm} plans, so that they include every kind of fault.
 */
final class ServerPlans {
  private ServerPlans() {}

  static SimPlan from(SimPlan swarm) {
    SimRandom random = SimRandom.named(swarm.seed(), "plan.server");
    Knobs swarmKnobs = swarm.knobs();
    // Like a production server: pre-vote, quorum checks, no lease reads and one group.
    Knobs knobs =
        new Knobs(
            swarmKnobs.tickMs(),
            swarmKnobs.electionTicks(),
            swarmKnobs.heartbeatTicks(),
            true,
            true,
            swarmKnobs.leaderLease(),
            false,
            swarmKnobs.latencyMicros(),
            swarmKnobs.jitterMicros(),
            swarmKnobs.loss(),
            swarmKnobs.ordered(),
            swarmKnobs.writeMicros(),
            swarmKnobs.syncMicros(),
            swarmKnobs.snapshotEntries(),
            swarmKnobs.maxInFlightMessages(),
            swarmKnobs.maxBytesPerMessage(),
            swarmKnobs.applyMicros(),
            1);
    Workload clients = swarm.workload();
    Workload workload =
        new Workload(
                clients.clients(),
                clients.operations(),
                Math.max(20, clients.thinkMs()),
                clients.keys(),
                clients.readPercent(),
                clients.valueBytes(),
                0,
                0)
            .withQuestions(1);
    List<Fault> faults = new ArrayList<>(swarm.faults());
    int spares = swarm.spares();
    List<PlanGenerator.Kind> extraFaultKinds = new ArrayList<>();
    if (random.chance(0.3)) {
      spares = Math.max(spares, Math.min(2, SimPlan.MAX_NODES - swarm.nodes()));
      extraFaultKinds.addAll(Collections.nCopies(3, PlanGenerator.Kind.MEMBERSHIP));
    }
    for (PlanGenerator.Kind kind :
        List.of(PlanGenerator.Kind.NEW_DISK, PlanGenerator.Kind.CLOCK_JUMP)) {
      if (random.chance(0.3)) {
        extraFaultKinds.add(kind);
      }
    }
    for (PlanGenerator.Kind kind : extraFaultKinds) {
      faults.add(
          PlanGenerator.fault(
              random,
              kind,
              random.between(swarm.faultMs() / 4, swarm.faultMs()),
              swarm.nodes(),
              spares,
              knobs));
    }
    return new SimPlan(
        SimPlan.FORMAT,
        swarm.seed(),
        Profile.SERVER,
        swarm.nodes(),
        spares,
        knobs,
        workload,
        faults,
        swarm.faultMs(),
        swarm.healMs());
  }
}
