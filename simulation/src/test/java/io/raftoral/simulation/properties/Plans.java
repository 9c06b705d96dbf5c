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
 * Fault plans as jqwik draws them. A plan is a cluster, a seed, and one to eight episodes: faults
 * that belong together. jqwik shrinks a plan that fails by taking episodes out and by making
 * numbers smaller.
 */
final class Plans {
  /** Of followers. So short that a run of three seconds has room for many elections. */
  static final long ELECTION_TIMEOUT_MS = 100;

  /**
   * How long faults go on. Then everything is healed, and the simulator has the cluster show what
   * it can do.
   */
  private static final long FAULT_MS = 3_000;

  /** By then there is a leader, and the first writes are in the log. */
  private static final long FIRST_FAULT_MS = 500;

  private static final int MAX_EPISODES = 8;
  private static final int WORKFLOWS = 6;

  private Plans() {}

  /** Clusters of three or five nodes with busy clients, and with one of these episodes at least. */
  static Arbitrary<SimPlan> of(Arbitrary<List<Fault>> episode) {
    return Combinators.combine(
            Arbitraries.longs().dontShrink(),
            Arbitraries.of(3, 5),
            knobs(),
            episode.list().ofMinSize(1).ofMaxSize(MAX_EPISODES))
        .as(
            (seed, nodes, knobs, episodes) ->
                SimPlan.calm(seed, nodes, FAULT_MS)
                    .withKnobs(knobs)
                    .withWorkload(new Workload(3, 200, 20, 2, 40, 0, 0, 0))
                    .withFaults(episodes.stream().flatMap(List::stream).toList()));
  }

  /**
   * The same clusters with random workflows in place of clients. Effects run under a lease alone.
   */
  static Arbitrary<SimPlan> withWorkflows(Arbitrary<SimPlan> plans) {
    return plans
        .filter(plan -> plan.knobs().leaderLease())
        .map(plan -> plan.withWorkload(plan.workload().withWorkflows(WORKFLOWS)));
  }

  /**
   * With and without pre-votes, quorum checks and leases; connections that keep an order or not;
   * logs so short that snapshots are needed, and appends so small that a log takes many to mend.
   */
  private static Arbitrary<Knobs> knobs() {
    Arbitrary<Boolean> either = Arbitraries.of(true, false);
    return Combinators.combine(
            either,
            either,
            either,
            either,
            Arbitraries.of(1_000, 20),
            Arbitraries.of(16 * 1024L, 256L))
        .as(
            (preVote, checkQuorum, lease, ordered, snapshotEntries, appendBytes) ->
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
   * Election time-outs within which a majority that is let alone has a leader and gets on. With
   * pre-votes two or three are enough. Without them, a candidate that lacks entries makes all
   * others wait anew, and that can happen many times in a row before one of those stands that can
   * win.
   */
  static double patience(SimPlan plan) {
    return plan.knobs().preVote() ? 10 : 40;
  }

  // -------------------------------------------------------------------------------------------------- episodes

  /** When an episode begins. */
  static Arbitrary<Long> time() {
    return Arbitraries.longs().between(FIRST_FAULT_MS, FAULT_MS - 1);
  }

  /** How long something lasts: up to ten election time-outs. */
  static Arbitrary<Long> duration() {
    return Arbitraries.longs().between(1, 10 * ELECTION_TIMEOUT_MS);
  }

  /** Which node it hits: the leader as often as all others together. */
  static Arbitrary<Target> target() {
    return Arbitraries.of(
        Target.LEADER,
        Target.LEADER,
        Target.LEADER,
        Target.LONGEST_LOG,
        Target.SHORTEST_LOG,
        Target.node(1));
  }

  /** A process dies, or its machine with what was not synced. */
  static Arbitrary<List<Fault>> crash() {
    return Combinators.combine(time(), target(), duration(), Arbitraries.of(true, false))
        .as((at, who, ms, power) -> List.of(new Fault.Crash(at, who, ms, power)));
  }

  /** A process stands still, and goes on as if nothing had been. */
  static Arbitrary<List<Fault>> pause() {
    return Combinators.combine(time(), target(), duration())
        .as((at, who, ms) -> List.of(new Fault.Pause(at, who, ms)));
  }

  /** A node is asked to take over. */
  static Arbitrary<List<Fault>> transfer() {
    return Combinators.combine(time(), target())
        .as((at, who) -> List.of(new Fault.Transfer(at, who)));
  }

  /** A leader is cut off, alone or with a minority, and clients go on writing to it. */
  static Arbitrary<List<Fault>> overthrow() {
    return Combinators.combine(
            time(), duration(), Arbitraries.of(Fault.Cut.ISOLATE, Fault.Cut.HALVES), writes())
        .as(
            (at, ms, cut, writes) ->
                List.of(
                    new Fault.Partition(at, ms, cut, Target.LEADER, 0),
                    new Fault.Rush(at + 1, Target.LEADER, writes)));
  }

  /** The leader dies in the middle of many writes, as a process or with its machine. */
  static Arbitrary<List<Fault>> deathOfAWriter() {
    return Combinators.combine(
            time(),
            duration(),
            Arbitraries.of(true, false),
            writes(),
            Arbitraries.longs().between(0, 4))
        .as(
            (at, ms, power, writes, after) ->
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
        .as(
            (at, ms, moment, reaction) ->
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
            .as(
                (at, who, ms, traffic, delayMs) ->
                    List.<Fault>of(new Fault.Filter(at, who, ms, traffic, 1, delayMs))),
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
