package io.raftoral.simulation.properties;

import io.raftoral.simulation.plan.Fault;
import io.raftoral.simulation.plan.Fault.Target;
import io.raftoral.simulation.plan.SimPlan;
import io.raftoral.simulation.plan.SimPlan.Knobs;
import io.raftoral.simulation.plan.SimPlan.Workload;
import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/**
 * Generators of fault plans. A plan has a cluster configuration, a seed, and one to eight episodes
 * (groups of related faults). jqwik shrinks a failing plan by removing episodes and reducing
 * numbers.
 */
final class Plans {
  /** The followers' timeout. Short enough for many elections in a three-second run. */
  static final long ELECTION_TIMEOUT_MS = 100;

  /** Length of the fault phase. Afterwards the simulator heals all faults and checks recovery. */
  private static final long FAULT_MS = 3_000;

  /**
   * The earliest time of a fault. By then there is a leader, and the first writes are in the log.
   */
  private static final long FIRST_FAULT_MS = 500;

  private static final int MAX_EPISODES = 8;
  private static final int WORKFLOWS = 6;

  private Plans() {}

  /** Plans for three or five nodes under client load, with at least one of the given episodes. */
  static Arbitrary<SimPlan> of(Arbitrary<List<Fault>> episode) {
    return Combinators.combine(
            Arbitraries.longs().dontShrink(),
            Arbitraries.of(3, 5),
            knobs(),
            episode.list().ofMinSize(1).ofMaxSize(MAX_EPISODES))
        .as((seed, nodes, knobs, episodes) ->
            SimPlan.calm(seed, nodes, FAULT_MS)
                .withKnobs(knobs)
                .withWorkload(new Workload(3, 200, 20, 2, 40, 0, 0, 0))
                .withFaults(episodes.stream().flatMap(List::stream).toList()));
  }

  /**
   * Replaces the clients with random workflows. Keeps only plans with leases, which side effects
   * require.
   */
  static Arbitrary<SimPlan> withWorkflows(Arbitrary<SimPlan> plans) {
    return plans
        .filter(plan -> plan.knobs().leaderLease())
        .map(plan -> plan.withWorkload(plan.workload().withWorkflows(WORKFLOWS)));
  }

  /**
   * Varies pre-vote, check-quorum, leases and ordered delivery. Includes logs short enough to
   * require snapshots, and appends small enough that repairing a log takes many.
   */
  private static Arbitrary<Knobs> knobs() {
    Arbitrary<Boolean> booleans = Arbitraries.of(true, false);
    return Combinators.combine(
            booleans,
            booleans,
            booleans,
            booleans,
            Arbitraries.of(1_000, 20),
            Arbitraries.of(16 * 1024L, 256L))
        .as((preVote, checkQuorum, lease, ordered, snapshotEntries, appendBytes) ->
            new Knobs(
                5,
                20,
                4,
                preVote,
                checkQuorum || lease,
                lease,
                false,
                200,
                300,
                0,
                ordered,
                20,
                500,
                snapshotEntries,
                64,
                appendBytes,
                20,
                1));
  }

  /**
   * The number of election timeouts within which an undisturbed majority must elect a leader and
   * make progress. With pre-vote, two or three suffice. Without it, a candidate with a stale log
   * resets the other nodes' timers, possibly many times before an electable node campaigns.
   */
  static double recoveryTimeouts(SimPlan plan) {
    return plan.knobs().preVote() ? 10 : 40;
  }

  /** When an episode begins. */
  static Arbitrary<Long> time() {
    return Arbitraries.longs().between(FIRST_FAULT_MS, FAULT_MS - 1);
  }

  /** The duration of a fault: up to ten election timeouts. */
  static Arbitrary<Long> duration() {
    return Arbitraries.longs().between(1, 10 * ELECTION_TIMEOUT_MS);
  }

  /** The node that a fault affects: the leader in half of the cases. */
  static Arbitrary<Target> target() {
    return Arbitraries.of(
        Target.LEADER,
        Target.LEADER,
        Target.LEADER,
        Target.LONGEST_LOG,
        Target.SHORTEST_LOG,
        Target.node(1));
  }

  /** A process crash, or a power loss that also discards unsynced writes. */
  static Arbitrary<List<Fault>> crash() {
    return Combinators.combine(time(), target(), duration(), Arbitraries.of(true, false))
        .as((at, node, ms, power) -> List.of(new Fault.Crash(at, node, ms, power)));
  }

  /** A process pauses, then resumes unaware of the pause. */
  static Arbitrary<List<Fault>> pause() {
    return Combinators.combine(time(), target(), duration())
        .as((at, node, ms) -> List.of(new Fault.Pause(at, node, ms)));
  }

  /** A leadership transfer. */
  static Arbitrary<List<Fault>> transfer() {
    return Combinators.combine(time(), target())
        .as((at, node) -> List.of(new Fault.Transfer(at, node)));
  }

  /** The leader is partitioned, alone or with a minority, while clients keep writing to it. */
  static Arbitrary<List<Fault>> partitionLeader() {
    return Combinators.combine(
            time(), duration(), Arbitraries.of(Fault.Cut.ISOLATE, Fault.Cut.HALVES), writes())
        .as((at, ms, cut, writes) ->
            List.of(
                new Fault.Partition(at, ms, cut, Target.LEADER, 0),
                new Fault.Rush(at + 1, Target.LEADER, writes)));
  }

  /** The leader crashes or loses power during a burst of writes. */
  static Arbitrary<List<Fault>> leaderCrashDuringWrites() {
    return Combinators.combine(
            time(),
            duration(),
            Arbitraries.of(true, false),
            writes(),
            Arbitraries.longs().between(0, 4))
        .as((at, ms, power, writes, after) ->
            List.of(
                new Fault.Rush(at, Target.LEADER, writes),
                new Fault.Crash(at + after, Target.LEADER, ms, power)));
  }

  /** A fault hits each node that takes a certain protocol step. */
  static Arbitrary<List<Fault>> trigger() {
    return Combinators.combine(
            time(),
            duration(),
            Arbitraries.of(Fault.Moment.class),
            Arbitraries.of(Fault.Reaction.class))
        .as((at, ms, moment, reaction) ->
            List.of(
                new Fault.Trigger(at, ms, moment, reaction, 3),
                new Fault.Transfer(at + 1, Target.LONGEST_LOG)));
  }

  /**
   * One class of messages is dropped or delayed, old messages arrive again, or operations are
   * refused.
   */
  static Arbitrary<List<Fault>> messageFaults() {
    return Arbitraries.oneOf(
        Combinators.combine(
                time(),
                target(),
                duration(),
                Arbitraries.of(Fault.Traffic.class),
                Arbitraries.of(0L, 2 * ELECTION_TIMEOUT_MS))
            .as((at, node, ms, traffic, delayMs) ->
                List.<Fault>of(new Fault.Filter(at, node, ms, traffic, 1, delayMs))),
        Combinators.combine(time(), duration())
            .as((at, ms) -> List.<Fault>of(new Fault.Replay(at, ms, 0.3))),
        Combinators.combine(time(), duration())
            .as((at, ms) -> List.<Fault>of(new Fault.Refusals(at, ms, 0.3))));
  }

  /** How many clients write at once. */
  static Arbitrary<Integer> writes() {
    return Arbitraries.of(1, 3, 10, 40);
  }
}
