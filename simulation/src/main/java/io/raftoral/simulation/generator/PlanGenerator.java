package io.raftoral.simulation.generator;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.OwnerPolicy;
import io.raftoral.simulation.plan.SimPlan.Profile;
import io.raftoral.simulation.plan.SimPlan.Workload;
import io.raftoral.simulation.world.SimRandom;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Generates simulation plans from seeds: the cluster's settings ({@link Knobs}), its workload, and
 * the kinds, frequency and duration of its faults.
 *
 * <p>Most plans are small: a few nodes, a few seconds and one kind of fault. They find bugs
 * quickly, at a twentieth of the cost of a large plan. Every fortieth plan is large, to find bugs
 * that need a long history, many nodes or concurrent faults.
 */
public final class PlanGenerator {
  /** Length of the phase with faults in a large plan. */
  public static final long FAULT_MS = 45_000;

  /** Length of the healed phase. */
  public static final long HEAL_MS = 15_000;

  private static final int MAX_FAULTS = 60;

  private static final long LARGE_EVERY = 40;

  /**
   * The fraction of {@code swarm} plans that run workflows instead of simple registers. It is low,
   * because workflow plans cost ten times as much and have their own profiles.
   */
  private static final double SWARM_WORKFLOW_CHANCE = 0.12;

  /** The maximum compaction threshold of a small plan, in entries. */
  private static final int MAX_SMALL_LOG = 200;

  /**
   * The minimum fault phase of upgrade and deployment plans: long enough for all nodes to be
   * replaced, and for workflows to begin on the new release.
   */
  private static final long UPGRADE_MS = 15_000;

  /** The time until all nodes have announced support for ownership and received their slots. */
  private static final long OWNERSHIP_SETUP_MS = 1_000;

  /**
   * The longest outage of a node with queued side effects. An unconfirmed permit is kept for two
   * seconds.
   */
  private static final long MAX_OUTAGE_MS = 4_500;

  private static final long MAX_OWNERS_JITTER_MICROS = 1_000;

  /**
   * The election timeouts before a small plan's first fault, for electing a leader and starting
   * work.
   */
  private static final long SETTLING_ELECTION_TIMEOUTS = 4;

  /** The kinds of faults that a plan may contain. */
  enum Kind {
    CRASH,
    CRASH_AT_DISK,
    POWER_CUT,
    PARTITION,
    LINKS,
    PAUSE,
    CLOCK_RATE,
    CLOCK_JUMP,
    DISK_SLOW,
    DISK_ERROR,
    SLOW_APPLY,
    BIT_FLIP,
    WIPE,
    TRANSFER,
    MEMBERSHIP,
    RECONFIGURE,
    CONGESTION,
    NEW_DISK,
    SUSPEND
  }

  private PlanGenerator() {}

  /**
   * The plan of a seed.
   *
   * @param nodes the number of voters, or 0 to derive it from the seed
   */
  public static SimPlan generate(long seed, Profile profile, int nodes) {
    if (profile == Profile.BOOTSTRAP) {
      // Each scenario chooses its own hosts and faults.
      return new SimPlan(
          SimPlan.FORMAT,
          seed,
          profile,
          3,
          3,
          Knobs.DEFAULT,
          Workload.DEFAULT,
          List.of(),
          1_000,
          0);
    }
    if (profile == Profile.SLOW) {
      return SlowPlans.generate(seed, nodes);
    }
    if (profile == Profile.SERVER) {
      return ServerPlans.from(generate(seed, Profile.SWARM, nodes));
    }
    if (CatchUpPlans.covers(seed, profile, nodes)) {
      return CatchUpPlans.generate(seed, nodes);
    }
    SimPlan bottleneck = BottleneckPlans.generate(seed, profile, nodes);
    if (bottleneck != null) {
      return bottleneck;
    }
    SimPlan dense = DensePlans.generate(seed, profile, nodes);
    if (dense != null) {
      return dense;
    }
    if (profile == Profile.OWNERS) {
      return owners(seed, nodes);
    }
    if (profile == Profile.QUEUES) {
      return queues(seed, nodes);
    }
    return seed % LARGE_EVERY == 0 ? large(seed, profile, nodes) : small(seed, profile, nodes);
  }

  /** Returns a plan in the current format, with the usual healed phase. */
  static SimPlan plan(
      long seed,
      Profile profile,
      int voters,
      int spares,
      Knobs knobs,
      Workload workload,
      List<Fault> faults,
      long faultMs) {
    return new SimPlan(
        SimPlan.FORMAT, seed, profile, voters, spares, knobs, workload, faults, faultMs, HEAL_MS);
  }

  private static SimPlan small(long seed, Profile profile, int nodes) {
    SimRandom random = SimRandom.named(seed, "plan.small");
    int voters = nodes > 0 ? nodes : random.pick(3, 3, 3, 3, 3, 3, 3, 2, 4, 5);
    List<Kind> all = List.copyOf(kinds(random, profile));
    Set<Kind> kinds = all.isEmpty() ? Set.of() : Set.of(all.get(random.nextInt(all.size())));
    boolean needsSpares = kinds.contains(Kind.MEMBERSHIP) || kinds.contains(Kind.WIPE);
    int spares = needsSpares && voters < SimPlan.MAX_NODES ? random.nextInt(2) : 0;
    int workflows =
        switch (profile) {
          case WORKFLOW -> (int) random.between(2, 8);
          case UPGRADE -> (int) random.between(6, 12);
          case DEPLOY -> 1;
          case SWARM -> random.chance(SWARM_WORKFLOW_CHANCE) ? (int) random.between(1, 6) : 0;
          default -> 0;
        };
    int schedules = workflows > 0 && random.chance(0.2) ? 1 : 0;
    long retentionMs =
        workflows > 0 && profile != Profile.DEPLOY && random.chance(0.3)
            ? random.pick(500L, 1_000L, 3_000L)
            : 0;
    Knobs knobs = quick(knobs(random, kinds, workflows > 0));
    Workload workload =
        workload(random)
            .withWorkflows(workflows)
            .withSchedules(schedules)
            .withRetentionMs(retentionMs)
            .withQueued(queued(seed, workflows, retentionMs))
            .withQuestions(1);
    long atMs = SETTLING_ELECTION_TIMEOUTS * knobs.electionTimeoutMs() + random.between(0, 1_000);
    List<Fault> faults = new ArrayList<>();
    if (kinds.isEmpty() || random.chance(0.6)) {
      faults.addAll(new Scenarios(random, voters + spares, knobs).draw(atMs));
    } else {
      Kind kind = kinds.iterator().next();
      for (int remaining = (int) random.between(1, 3); remaining > 0; remaining--) {
        faults.add(fault(random, kind, atMs, voters, spares, knobs));
        atMs += random.between(0, 3 * knobs.electionTimeoutMs());
      }
    }
    long endMs =
        faults.stream().mapToLong(fault -> fault.atMs() + fault.durationMs()).max().orElse(atMs);
    if (profile == Profile.WORKFLOW && schedules > 0 && random.chance(0.7)) {
      // Other faults of small plans rarely last long enough to make a schedule catch up.
      long outageMs = random.between(2_000, 4_500);
      faults.add(new Fault.PowerCut(endMs + outageMs, outageMs));
      endMs += 2 * outageMs;
    }
    long faultMs =
        endMs + random.between(0, SETTLING_ELECTION_TIMEOUTS * knobs.electionTimeoutMs());
    if (profile == Profile.UPGRADE || profile == Profile.DEPLOY) {
      faultMs = Math.max(faultMs, UPGRADE_MS);
    }
    return plan(seed, profile, voters, spares, knobs, workload, faults, faultMs);
  }

  /**
   * Generates a small cluster in which every node owns workflows, with one or occasionally three
   * ownership scenarios.
   */
  private static SimPlan owners(long seed, int nodes) {
    SimRandom random = SimRandom.named(seed, "plan.owners");
    int voters = nodes > 0 ? nodes : random.pick(3, 3, 3, 3, 4, 5);
    Knobs knobs = goodNetwork(random);
    Workload workload =
        workload(random).withWorkflows((int) random.between(2, 3L * voters)).withQuestions(1);
    List<Fault> faults = new ArrayList<>();
    long endMs = OWNERSHIP_SETUP_MS + SETTLING_ELECTION_TIMEOUTS * knobs.electionTimeoutMs();
    for (int remaining = seed % 10 == 0 ? 3 : 1; remaining > 0; remaining--) {
      faults.addAll(
          OwnerScenarios.draw(
              random, endMs + random.between(0, 2 * knobs.electionTimeoutMs()), voters, knobs));
      endMs =
          faults.stream().mapToLong(fault -> fault.atMs() + fault.durationMs()).max().orElse(endMs)
              + 2 * knobs.electionTimeoutMs();
    }
    return plan(seed, Profile.OWNERS, voters, 0, knobs, workload, faults, endMs);
  }

  /**
   * Generates a small cluster with busy queues, in which one node is unresponsive until its
   * unconfirmed permits expire. There are no pauses or clock faults, so the checks can require
   * permits to be released on time.
   */
  private static SimPlan queues(long seed, int nodes) {
    SimRandom random = SimRandom.named(seed, "plan.queues");
    int voters = nodes > 0 ? nodes : random.pick(3, 3, 3, 3, 4);
    Knobs knobs = goodNetwork(random);
    Workload workload =
        workload(random)
            .withWorkflows(1)
            .withQueued((int) random.between(6, 10))
            .withOwners(random.chance(0.9) ? OwnerPolicy.EVERY_NODE : OwnerPolicy.LEADER)
            .withQuestions(1);
    long atMs =
        OWNERSHIP_SETUP_MS
            + SETTLING_ELECTION_TIMEOUTS * knobs.electionTimeoutMs()
            + random.between(0, 1_000);
    Target target = Target.node(random.nextInt(voters) + 1);
    long silentMs = random.between(MAX_OUTAGE_MS / 2, MAX_OUTAGE_MS);
    Fault fault =
        switch (random.nextInt(5)) {
          case 0 -> new Fault.Crash(atMs, target, silentMs, random.chance(0.5));
          // The new process does not confirm its predecessor's permits.
          case 1 ->
              new Fault.Crash(
                  atMs, target, random.between(1, knobs.electionTimeoutMs()), random.chance(0.5));
          case 2 -> new Fault.Partition(atMs, silentMs, Fault.Cut.ISOLATE, target, 0);
          // The node learns of its unconfirmed permits, and must not use them.
          default -> new Fault.Partition(atMs, silentMs, Fault.Cut.MUTE, target, 0);
        };
    return plan(
        seed, Profile.QUEUES, voters, 0, knobs, workload, List.of(fault), atMs + MAX_OUTAGE_MS);
  }

  /** Returns random settings with leader leases, no message loss and little jitter. */
  static Knobs goodNetwork(SimRandom random) {
    Knobs drawn = quick(knobs(random, Set.of(), true));
    return new Knobs(
        drawn.tickMs(),
        drawn.electionTicks(),
        drawn.heartbeatTicks(),
        drawn.preVote(),
        true,
        true,
        false,
        drawn.latencyMicros(),
        Math.min(drawn.jitterMicros(), MAX_OWNERS_JITTER_MICROS),
        0,
        true,
        drawn.writeMicros(),
        Math.min(drawn.syncMicros(), MAX_OWNERS_JITTER_MICROS),
        drawn.snapshotEntries(),
        drawn.maxInFlightMessages(),
        drawn.maxBytesPerMessage(),
        drawn.applyMicros(),
        1);
  }

  private static SimPlan large(long seed, Profile profile, int nodes) {
    SimRandom random = SimRandom.named(seed, "plan");
    int voters = nodes > 0 ? nodes : drawNodes(random);
    Set<Kind> kinds = kinds(random, profile);
    boolean needsSpares = kinds.contains(Kind.MEMBERSHIP) || kinds.contains(Kind.WIPE);
    int spares = needsSpares ? random.nextInt(Math.min(3, SimPlan.MAX_NODES - voters + 1)) : 0;
    int workflows = workflows(SimRandom.named(seed, "plan.workflows"), profile);
    SimRandom scheduleRandom = SimRandom.named(seed, "plan.schedules");
    int schedules =
        workflows > 0 && scheduleRandom.chance(0.4) ? (int) scheduleRandom.between(1, 2) : 0;
    Knobs knobs = knobs(random, kinds, workflows > 0);
    SimRandom retentionRandom = SimRandom.named(seed, "plan.retention");
    long retentionMs =
        workflows > 0 && profile != Profile.DEPLOY && retentionRandom.chance(0.4)
            ? retentionRandom.pick(1_000L, 3_000L, 8_000L)
            : 0;
    Workload workload =
        workload(random)
            .withWorkflows(workflows)
            .withSchedules(schedules)
            .withRetentionMs(retentionMs)
            .withQueued(queued(seed, workflows, retentionMs));
    List<Fault> faults = faults(SimRandom.named(seed, "plan.faults"), kinds, voters, spares, knobs);
    return plan(seed, profile, voters, spares, knobs, workload, faults, FAULT_MS);
  }

  /**
   * Returns the number of queued workflows. It is 0 if IDs are reused, because the checks identify
   * these runs by ID.
   */
  private static int queued(long seed, int workflows, long retentionMs) {
    SimRandom random = SimRandom.named(seed, "plan.queue");
    return workflows > 0 && retentionMs == 0 && random.chance(0.25)
        ? (int) random.between(4, 10)
        : 0;
  }

  /** Favors three and five nodes, the usual sizes. One or two nodes can hardly disagree. */
  private static int drawNodes(SimRandom random) {
    int drawn = random.nextInt(100);
    return drawn < 3 ? 1 : drawn < 8 ? 2 : drawn < 55 ? 3 : drawn < 67 ? 4 : 5;
  }

  static Set<Kind> kinds(SimRandom random, Profile profile) {
    EnumSet<Kind> kinds = EnumSet.noneOf(Kind.class);
    switch (profile) {
      case SWARM -> {
        for (Kind kind : Kind.values()) {
          if (random.chance(0.4)) {
            kinds.add(kind);
          }
        }
      }
      case ELECTION -> kinds.addAll(List.of(Kind.LINKS, Kind.TRANSFER, Kind.PAUSE, Kind.CRASH));
      case PARTITION -> kinds.addAll(List.of(Kind.PARTITION, Kind.LINKS, Kind.CONGESTION));
      case CRASH -> kinds.addAll(List.of(Kind.CRASH, Kind.CRASH_AT_DISK, Kind.POWER_CUT));
      case DISK ->
          kinds.addAll(
              List.of(
                  Kind.DISK_SLOW,
                  Kind.DISK_ERROR,
                  Kind.CRASH_AT_DISK,
                  Kind.BIT_FLIP,
                  Kind.WIPE,
                  Kind.NEW_DISK));
      case MEMBERSHIP ->
          kinds.addAll(List.of(Kind.MEMBERSHIP, Kind.CRASH, Kind.PARTITION, Kind.TRANSFER));
      case WORKFLOW ->
          kinds.addAll(
              List.of(
                  Kind.CRASH,
                  Kind.PARTITION,
                  Kind.TRANSFER,
                  Kind.PAUSE,
                  Kind.SUSPEND,
                  Kind.CRASH_AT_DISK,
                  Kind.SLOW_APPLY));
      case DEPLOY ->
          kinds.addAll(
              List.of(Kind.CRASH, Kind.PARTITION, Kind.TRANSFER, Kind.PAUSE, Kind.SLOW_APPLY));
      case UPGRADE -> kinds.addAll(List.of(Kind.CRASH, Kind.TRANSFER, Kind.RECONFIGURE));
      case BOOTSTRAP, OWNERS, QUEUES, OPERATIONS, WAKEUPS, REPAIRS, SLOW, SERVER ->
          throw new IllegalArgumentException("these plans have scenarios alone");
    }
    return kinds;
  }

  /** Returns the number of workflows to start, or 0 if the plan replicates registers instead. */
  private static int workflows(SimRandom random, Profile profile) {
    return switch (profile) {
      case WORKFLOW, UPGRADE -> (int) random.between(4, 30);
      case DEPLOY -> (int) random.between(1, 4);
      case SWARM -> random.chance(SWARM_WORKFLOW_CHANCE) ? (int) random.between(2, 20) : 0;
      default -> 0;
    };
  }

  /** Returns random cluster settings. Workflow plans need a leader lease to run side effects. */
  static Knobs knobs(SimRandom random, Set<Kind> kinds, boolean needsLease) {
    boolean lease = random.chance(0.4) || needsLease;
    // A lease needs a timeout of many ticks, or its safety margins would consume it.
    int electionTicks = (int) (lease ? random.between(20, 40) : random.between(6, 14));
    return new Knobs(
        lease ? random.between(10, 25) : random.between(20, 60),
        electionTicks,
        (int) random.between(1, Math.max(1, electionTicks / 4)),
        random.chance(0.8),
        lease || random.chance(0.8),
        lease,
        lease && !kinds.contains(Kind.PAUSE) && !kinds.contains(Kind.SUSPEND) && random.chance(0.6),
        random.between(50, 2_000),
        random.between(20, 5_000),
        random.chance(0.3) ? random.unit() * 0.1 : 0,
        random.chance(0.7),
        random.between(5, 200),
        random.between(50, 8_000),
        random.chance(0.6) ? (int) random.between(10, 120) : 1_000,
        (int) random.between(1, 64),
        random.pick(256L, 1024L, 4096L, 65536L),
        random.pick(10L, 20L, 100L, 5_000L),
        random.chance(0.25) ? (int) random.between(2, 3) : 1);
  }

  /** Shortens the log and the election timeout. With a lease, ticks are already short. */
  static Knobs quick(Knobs knobs) {
    long tickMs = knobs.leaderLease() ? knobs.tickMs() : knobs.tickMs() / 2;
    return knobs.with(tickMs, Math.min(knobs.snapshotEntries(), MAX_SMALL_LOG));
  }

  private static Workload workload(SimRandom random) {
    return new Workload(
        (int) random.between(2, 6),
        2_000,
        // Clients that hardly ever write leave logs equal, so that almost any node can win an
        // election.
        random.chance(0.75) ? random.between(5, 150) : random.between(300, 3_000),
        (int) random.between(1, 5),
        random.chance(0.85) ? (int) random.between(20, 60) : (int) random.between(85, 98),
        random.pick(0, 16, 200),
        0,
        0);
  }

  private static List<Fault> faults(
      SimRandom random, Set<Kind> kinds, int voters, int spares, Knobs knobs) {
    List<Fault> faults = new ArrayList<>();
    if (kinds.isEmpty()) {
      return faults;
    }
    List<Kind> kindList = List.copyOf(kinds);
    long meanGapMs = random.between(500, 6_000);
    long atMs = random.between(0, 3_000);
    double scenarioChance = random.pick(0.0, 0.1, 0.3);
    while (atMs < FAULT_MS && faults.size() < MAX_FAULTS) {
      Kind kind = kindList.get(random.nextInt(kindList.size()));
      faults.add(fault(random, kind, atMs, voters, spares, knobs));
      if (random.chance(scenarioChance)) {
        faults.addAll(
            new Scenarios(random, voters + spares, knobs).draw(atMs + random.between(0, 1_000)));
      }
      // Many bugs need two faults within one election.
      if (random.chance(0.25)) {
        long secondFaultAtMs =
            atMs + random.between(0, random.chance(0.5) ? 20 : knobs.electionTimeoutMs());
        faults.add(
            fault(
                random,
                kindList.get(random.nextInt(kindList.size())),
                secondFaultAtMs,
                voters,
                spares,
                knobs));
      }
      if (faults.getLast() instanceof Fault.Membership change
          && change.passage() == Fault.Passage.JOINT_EXPLICIT) {
        long leaveMs = change.atMs() + random.between(1, 6 * knobs.electionTimeoutMs());
        faults.add(new Fault.Membership(leaveMs, List.of(), Fault.Passage.AUTO));
      }
      atMs += 1 + random.exponential((double) meanGapMs);
    }
    return faults;
  }

  static Fault fault(SimRandom random, Kind kind, long atMs, int voters, int spares, Knobs knobs) {
    Target target = target(random, voters + spares);
    long timeout = knobs.electionTimeoutMs();
    long shortMs = random.between(1, 2 * timeout);
    long longMs = random.between(1, 12 * timeout);
    return switch (kind) {
      case CRASH ->
          new Fault.Crash(atMs, target, random.chance(0.5) ? shortMs : longMs, random.chance(0.5));
      case CRASH_AT_DISK ->
          new Fault.CrashAtDisk(
              atMs,
              target,
              shortMs,
              random.pick(Fault.DiskPoint.values()),
              (int) random.between(1, 20));
      case POWER_CUT -> new Fault.PowerCut(atMs, shortMs);
      case PARTITION ->
          new Fault.Partition(
              atMs,
              longMs,
              random.pick(Fault.Cut.values()),
              target,
              random.chance(0.2) ? random.between(timeout / 2, 2 * timeout) : 0);
      case LINKS ->
          new Fault.Links(
              atMs,
              longMs,
              random.chance(0.7) ? random.unit() * 0.5 : 0,
              random.chance(0.4) ? random.unit() * 0.3 : 0,
              random.chance(0.4) ? random.unit() * 0.3 : 0,
              random.chance(0.3) ? random.unit() * 0.05 : 0,
              random.chance(0.4) ? 1 + random.unit() * 30 : 1);
      case PAUSE -> new Fault.Pause(atMs, target, random.chance(0.5) ? shortMs : longMs);
      case SUSPEND -> new Fault.Suspend(atMs, target, random.chance(0.5) ? shortMs : longMs);
      case CLOCK_RATE ->
          new Fault.ClockRate(
              atMs,
              target,
              longMs,
              knobs.leaderLease() ? 0.96 + random.unit() * 0.08 : 0.5 + random.unit() * 1.5);
      case CLOCK_JUMP ->
          new Fault.ClockJump(atMs, target, random.pick(14_400_000L, -3_600_000L, 5_000L, -5_000L));
      case DISK_SLOW -> new Fault.DiskSlow(atMs, target, longMs, random.between(10, 2 * timeout));
      case DISK_ERROR -> new Fault.DiskError(atMs, target, shortMs, random.chance(0.5));
      case SLOW_APPLY -> new Fault.SlowApply(atMs, target, longMs, random.between(1, 2 * timeout));
      case WIPE -> new Fault.Wipe(atMs, target);
      case NEW_DISK -> new Fault.NewDisk(atMs, target, random.chance(0.5) ? shortMs : longMs);
      case RECONFIGURE -> {
        boolean preVote = random.chance(0.5);
        // Leases rely on followers that refuse to vote, so they require check-quorum.
        boolean checkQuorum = knobs.leaderLease() || random.chance(0.5);
        yield new Fault.Reconfigure(
            atMs, target, shortMs, preVote, checkQuorum, (int) random.between(1, 64));
      }
      case BIT_FLIP -> new Fault.BitFlip(atMs, target);
      case TRANSFER -> new Fault.Transfer(atMs, target);
      case CONGESTION -> new Fault.Congestion(atMs, target, random.chance(0.5) ? shortMs : longMs);
      case MEMBERSHIP -> membership(random, atMs, voters + spares);
    };
  }

  private static Fault membership(SimRandom random, long atMs, int all) {
    int size = random.chance(0.6) ? 1 : (int) random.between(1, Math.min(3, all));
    List<Fault.MemberChange> changes = new ArrayList<>();
    int first = random.nextInt(all);
    for (int i = 0; i < size; i++) {
      changes.add(
          new Fault.MemberChange(random.pick(Fault.Change.values()), (first + i) % all + 1));
    }
    Fault.Passage passage =
        random.pick(
            Fault.Passage.AUTO,
            Fault.Passage.AUTO,
            Fault.Passage.JOINT,
            Fault.Passage.JOINT_EXPLICIT);
    return new Fault.Membership(atMs, changes, passage);
  }

  static Target target(SimRandom random, int all) {
    return switch (random.nextInt(10)) {
      case 0, 1, 2, 3, 4 -> Target.LEADER;
      case 5 -> Target.LONGEST_LOG;
      case 6 -> Target.SHORTEST_LOG;
      default -> Target.node(random.nextInt(all) + 1);
    };
  }
}
