package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Generates short plans in which a few kinds of faults occur many times and overlap. Each seed
 * selects its own kinds, because faults that are all enabled at once mostly cancel each other out
 * (Groce et al., "Swarm testing", ISSTA 2012).
 */
final class DensePlans {

  private final SimRandom random;
  private final Knobs knobs;
  private final int voters;
  private final int spares;
  private final boolean hasWorkflows;
  private final long timeoutMs;
  private final long fromMs;
  private final long toMs;
  private final List<Fault> faults = new ArrayList<>();

  private DensePlans(SimRandom random, Knobs knobs, int voters, int spares, boolean hasWorkflows) {
    this.random = random;
    this.knobs = knobs;
    this.voters = voters;
    this.spares = spares;
    this.hasWorkflows = hasWorkflows;
    timeoutMs = knobs.electionTimeoutMs();
    fromMs = (hasWorkflows ? 4 : random.pick(0, 2, 2, 2)) * timeoutMs;
    toMs = fromMs + (hasWorkflows ? random.between(5, 12) : random.between(10, 24)) * timeoutMs;
  }

  /** Returns the plan of a seed; null if the seed has another kind of plan in this profile. */
  static @Nullable SimPlan generate(long seed, Profile profile, int nodes) {
    SimRandom random = SimRandom.named(seed, "plan.dense." + profile);
    if (profile == Profile.MEMBERSHIP && seed % 4 == 2
        || profile == Profile.SWARM && seed % 20 == 14) {
      return membershipPlan(seed, random, profile, nodes);
    }
    if (profile == Profile.OPERATIONS && seed % 6 == 3
        || profile == Profile.WORKFLOW && seed % 12 == 10) {
      return workflowPlan(seed, random, Profile.WAKEUPS, nodes);
    }
    return switch (profile) {
      case OPERATIONS, WAKEUPS, REPAIRS -> workflowPlan(seed, random, profile, nodes);
      case WORKFLOW ->
          seed % 3 == 2
              ? workflowPlan(seed, random, Profile.OPERATIONS, nodes)
              : seed % 6 == 3 ? workflowPlan(seed, random, profile, nodes) : null;
      case OWNERS -> seed % 3 == 0 ? workflowPlan(seed, random, profile, nodes) : null;
      case QUEUES -> seed % 4 == 0 ? workflowPlan(seed, random, Profile.OPERATIONS, nodes) : null;
      case SWARM, ELECTION, PARTITION, CRASH, DISK, MEMBERSHIP ->
          profile == Profile.SWARM && seed % 50 == 25
              ? workflowPlan(seed, random, Profile.OPERATIONS, nodes)
              : seed % 2 == 1 ? registerPlan(seed, random, profile, nodes) : null;
      default -> null;
    };
  }

  private static SimPlan registerPlan(long seed, SimRandom random, Profile profile, int nodes) {
    int voters = nodes > 0 ? nodes : random.pick(3, 3, 3, 3, 3, 2, 4, 5, 5);
    Set<PlanGenerator.Kind> kinds = select(random, PlanGenerator.kinds(random, profile));
    if (profile == Profile.SWARM && random.chance(0.2)) {
      kinds.add(PlanGenerator.Kind.MEMBERSHIP);
    }
    int spares =
        kinds.contains(PlanGenerator.Kind.MEMBERSHIP) && voters < SimPlan.MAX_NODES
            ? random.nextInt(2)
            : 0;
    Knobs randomKnobs = PlanGenerator.quick(PlanGenerator.knobs(random, kinds, false));
    Knobs knobs =
        (random.chance(0.3) ? withFastRoundTrips(randomKnobs) : randomKnobs)
            .with(randomKnobs.tickMs(), random.pick(4, 8, 20, 60, 1_000));
    DensePlans plan = new DensePlans(random, knobs, voters, spares, false);
    plan.addFaults(kinds);
    if (random.chance(0.75)) {
      plan.faults.add(
          new Fault.Load(
              plan.fromMs, plan.toMs - plan.fromMs, plan.timeoutMs / random.pick(2, 5, 10)));
    }
    Workload workload =
        new Workload(
                3,
                2_000,
                plan.timeoutMs / random.pick(1, 3, 6),
                random.pick(2, 5, 30),
                random.pick(10, 40, 70),
                random.pick(0, 16, 200, 900),
                0,
                0)
            .withQuestions(1);
    long calmMs = random.between(0, 6) * plan.timeoutMs;
    if (random.chance(0.2)) {
      plan.addCompetingTails();
    }
    return plan.build(seed, profile, workload, calmMs);
  }

  /**
   * A cluster of an unusual size whose leader changes during each of a series of membership
   * changes.
   */
  private static SimPlan membershipPlan(long seed, SimRandom random, Profile profile, int nodes) {
    int voters = nodes > 0 ? nodes : random.pick(1, 1, 2, 2, 4, 4, 6, 7);
    int spares = Math.min(2, SimPlan.MAX_NODES - voters);
    Knobs drawn = PlanGenerator.quick(PlanGenerator.knobs(random, Set.of(), false));
    Knobs knobs = drawn.with(drawn.tickMs(), random.pick(8, 1_000));
    DensePlans plan = new DensePlans(random, knobs, voters, spares, false);
    for (long atMs = 3 * plan.timeoutMs;
        atMs < plan.toMs;
        atMs += 1 + plan.randomElectionTimeoutsMs(1, 4)) {
      plan.addInterruptedChange(atMs);
    }
    return plan.build(
        seed,
        profile,
        new Workload(2, 2_000, plan.timeoutMs / 2, 2, 40, 0, 0, 0).withQuestions(1),
        0);
  }

  private void addInterruptedChange(long atMs) {
    Fault change =
        PlanGenerator.fault(random, PlanGenerator.Kind.MEMBERSHIP, atMs, voters, spares, knobs);
    faults.add(change);
    if (change instanceof Fault.Membership joint
        && joint.passage() == Fault.Passage.JOINT_EXPLICIT) {
      faults.add(
          new Fault.Membership(
              atMs + randomElectionTimeoutsMs(0, 3), List.of(), Fault.Passage.AUTO));
    }
    // The change is then appended, replicated, committed or applied.
    long interruptMs =
        atMs + random.between(0, 2 + 4 * (knobs.latencyMicros() + knobs.syncMicros()) / 1_000);
    long durationMs = randomElectionTimeoutsMs(1, 2);
    faults.add(
        switch (random.nextInt(3)) {
          case 0 -> new Fault.Crash(interruptMs, Target.LEADER, durationMs, true);
          case 1 ->
              new Fault.Partition(
                  interruptMs,
                  durationMs,
                  random.pick(Fault.Cut.ISOLATE, Fault.Cut.HALVES),
                  Target.LEADER,
                  0);
          default -> new Fault.Transfer(interruptMs, anyNode());
        });
  }

  private static SimPlan workflowPlan(long seed, SimRandom random, Profile profile, int nodes) {
    Knobs randomKnobs = withFastRoundTrips(PlanGenerator.goodNetwork(random));
    Knobs knobs = randomKnobs.with(randomKnobs.tickMs(), random.pick(12, 12, 40, 200));
    DensePlans plan = new DensePlans(random, knobs, nodes > 0 ? nodes : 3, 0, true);
    plan.addFaults(
        select(
            random,
            EnumSet.of(
                PlanGenerator.Kind.CRASH,
                PlanGenerator.Kind.POWER_CUT,
                PlanGenerator.Kind.PARTITION,
                PlanGenerator.Kind.LINKS,
                PlanGenerator.Kind.TRANSFER,
                PlanGenerator.Kind.PAUSE,
                PlanGenerator.Kind.SLOW_APPLY,
                PlanGenerator.Kind.DISK_SLOW)));
    Workload workload = Workload.DEFAULT.withWorkflows((int) random.between(3, 7)).withQuestions(1);
    if (profile == Profile.WAKEUPS) {
      return plan.build(seed, profile, workload.withWorkflows((int) random.between(8, 14)), 0);
    }
    if (profile != Profile.OPERATIONS && profile != Profile.REPAIRS) {
      return plan.build(
          seed,
          profile,
          workload.withQueued(profile == Profile.WORKFLOW ? random.pick(0, 0, 5) : 0),
          0);
    }
    return plan.build(seed, profile, workload.withRetentionMs(random.pick(0L, 0L, 800L)), 0);
  }

  /**
   * Makes round trips far shorter than a heartbeat interval, so that a request that waits for a
   * heartbeat is noticed.
   */
  private static Knobs withFastRoundTrips(Knobs knobs) {
    return new Knobs(
        knobs.tickMs(),
        knobs.electionTicks(),
        Math.max(1, knobs.electionTicks() / 4),
        knobs.preVote(),
        knobs.checkQuorum(),
        knobs.leaderLease(),
        knobs.leaseReads(),
        100,
        100,
        0,
        true,
        20,
        200,
        knobs.snapshotEntries(),
        knobs.maxInFlightMessages(),
        knobs.maxBytesPerMessage(),
        20,
        knobs.groups());
  }

  private static Set<PlanGenerator.Kind> select(SimRandom random, Set<PlanGenerator.Kind> from) {
    List<PlanGenerator.Kind> all = List.copyOf(from);
    Set<PlanGenerator.Kind> selected = EnumSet.noneOf(PlanGenerator.Kind.class);
    for (long remaining = random.between(1, 3); remaining > 0 && !all.isEmpty(); remaining--) {
      selected.add(all.get(random.nextInt(all.size())));
    }
    return selected;
  }

  private SimPlan build(long seed, Profile profile, Workload workload, long calmMs) {
    return PlanGenerator.plan(
        seed, profile, voters, spares, knobs, workload, faults, toMs + calmMs);
  }

  private void addFaults(Set<PlanGenerator.Kind> kinds) {
    // Fault durations are multiples of the election timeout. Generate them from a shorter timeout,
    // so that a quorum is often available between faults.
    Knobs shortTimeoutKnobs = knobs.with(Math.max(2, knobs.tickMs() / 3), knobs.snapshotEntries());
    for (PlanGenerator.Kind kind : kinds) {
      repeat(() -> {
        Fault fault =
            PlanGenerator.fault(random, kind, anyTime(), voters, spares, shortTimeoutKnobs);
        faults.add(fault);
        if (fault instanceof Fault.Membership change
            && change.passage() == Fault.Passage.JOINT_EXPLICIT) {
          faults.add(
              new Fault.Membership(
                  change.atMs() + randomElectionTimeoutsMs(0, 4), List.of(), Fault.Passage.AUTO));
        }
      });
    }
    if (random.chance(0.5)) {
      repeat(this::addLeaderChange);
    }
    if (random.chance(0.4)) {
      repeat(this::addSnapshotCatchUp);
    }
    if (random.chance(0.2)) {
      repeat(() ->
          faults.add(new Fault.Shutdown(anyTime(), anyNode(), randomElectionTimeoutsMs(0, 2))));
    }
    if (random.chance(0.4)) {
      addFilters();
    }
    if (random.chance(0.4)) {
      faults.add(new Fault.Replay(fromMs, toMs - fromMs, random.pick(0.05, 0.3)));
    }
    if (random.chance(0.3)) {
      faults.add(new Fault.Refusals(fromMs, toMs - fromMs, random.pick(0.05, 0.3)));
    }
    for (int remaining = random.nextInt(4); remaining > 0; remaining--) {
      addTrigger();
    }
  }

  private void addLeaderChange() {
    long atMs = anyTime();
    faults.add(
        new Fault.Partition(
            atMs,
            randomElectionTimeoutsMs(1, 3),
            random.pick(Fault.Cut.ISOLATE, Fault.Cut.MUTE, Fault.Cut.HALVES),
            Target.LEADER,
            0));
    if (!hasWorkflows) {
      // Each burst of writes (a Rush) adds a separate entry to the partitioned leader's uncommitted
      // log tail.
      for (int burst = random.nextInt(4); burst >= 0; burst--) {
        faults.add(new Fault.Rush(atMs + 10L * burst, Target.LEADER, random.pick(1, 3, 12)));
      }
      if (random.chance(0.3)) {
        // The tail reaches beyond the successor's snapshot, and the node dies while it installs the
        // snapshot.
        faults.add(new Fault.Rush(atMs + 1, Target.LEADER, 60));
        faults.add(
            new Fault.CrashAtDisk(atMs, Target.LEADER, 1, Fault.DiskPoint.AFTER_SNAPSHOT, 1));
      } else if (random.chance(0.3)) {
        faults.add(
            new Fault.DiskSlow(
                atMs,
                Target.LEADER,
                randomElectionTimeoutsMs(2, 4),
                randomElectionTimeoutsMs(0, 3)));
      }
    }
  }

  /** A node misses a part of the log, and becomes the leader right after it has caught up. */
  private void addSnapshotCatchUp() {
    Target node = Target.node(1 + random.nextInt(voters));
    long atMs = anyTime();
    long offlineMs = randomElectionTimeoutsMs(1, 3);
    faults.add(
        random.chance(0.6)
            ? new Fault.Partition(atMs, offlineMs, Fault.Cut.ISOLATE, node, 0)
            : new Fault.Crash(atMs, node, offlineMs, random.chance(0.5)));
    faults.add(new Fault.Transfer(atMs + offlineMs + randomElectionTimeoutsMs(0, 1), node));
  }

  /**
   * Leaders come and go while no append arrives, so each keeps a tail of its own term. An older
   * tail may then overwrite a newer one, as in figure 8 of the Raft paper.
   */
  private void addCompetingTails() {
    long beginMs = fromMs + randomElectionTimeoutsMs(1, 2);
    long atMs = beginMs;
    for (long leaders = random.between(2, 4); leaders > 0; leaders--) {
      long downMs = randomElectionTimeoutsMs(2, 3);
      faults.add(new Fault.Rush(atMs + 1, Target.LEADER, random.pick(1, 3, 12)));
      faults.add(new Fault.Partition(atMs + 2, downMs, Fault.Cut.ISOLATE, Target.LEADER, 0));
      atMs += downMs;
    }
    for (int node = 1; node <= voters; node++) {
      faults.add(
          new Fault.Filter(
              beginMs, Target.node(node), atMs - beginMs, Fault.Traffic.APPENDS, 1, 0));
    }
  }

  private void addFilters() {
    Fault.Traffic traffic =
        hasWorkflows && random.chance(0.6)
            ? random.pick(Fault.Traffic.REQUESTS, Fault.Traffic.RESPONSES)
            : random.pick(Fault.Traffic.values());
    repeat(() ->
        faults.add(
            new Fault.Filter(
                anyTime(),
                anyNode(),
                randomElectionTimeoutsMs(1, 4),
                traffic,
                random.pick(0.3, 1.0),
                random.pick(0L, timeoutMs / 2, 3 * timeoutMs))));
  }

  private void addTrigger() {
    Fault.Reaction reaction = random.pick(Fault.Reaction.values());
    if (reaction == Fault.Reaction.PAUSE && knobs.leaseReads()) {
      // Lease reads assume that processes do not pause.
      reaction = Fault.Reaction.POWER_CUT;
    }
    faults.add(
        new Fault.Trigger(
            fromMs,
            toMs - fromMs,
            random.pick(Fault.Moment.values()),
            reaction,
            (int) random.between(1, hasWorkflows ? 2 : 6)));
  }

  private void repeat(Runnable action) {
    for (long remaining = hasWorkflows ? random.between(1, 2) : random.between(2, 5);
        remaining > 0;
        remaining--) {
      action.run();
    }
  }

  /** Returns a random time, which is often just after an earlier fault begins or ends. */
  private long anyTime() {
    if (faults.isEmpty() || random.chance(0.7)) {
      return random.between(fromMs, toMs - timeoutMs);
    }
    Fault earlier = faults.get(random.nextInt(faults.size()));
    return Math.min(
        toMs, earlier.atMs() + random.pick(0L, earlier.durationMs()) + random.between(0, 20));
  }

  private Target anyNode() {
    return PlanGenerator.target(random, voters + spares);
  }

  private long randomElectionTimeoutsMs(int from, int to) {
    return 1 + random.between(from * timeoutMs, to * timeoutMs);
  }
}
