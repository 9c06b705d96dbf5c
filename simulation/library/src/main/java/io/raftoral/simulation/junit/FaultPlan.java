package io.raftoral.simulation.junit;

import io.raftoral.simulation.faults.FaultList;
import io.raftoral.simulation.faults.FaultSearch;
import io.raftoral.simulation.faults.PlannedFault;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The faults of one simulated test. The test supplies the workload, and the plan strikes its steps,
 * calls, requests and commits. jqwik generates and shrinks plans without a provider method:
 *
 * <pre>{@code
 * @Property(tries = 100)
 * void anOrderIsChargedOnce(@ForAll FaultPlan faults) {
 *   Bank bank = new Bank();
 *   VirtualCluster.of(3).register(Checkout.class, bank).faults(faults).run(cluster -> {
 *     cluster.start(Checkout::run, "order-42", order).result();
 *     assertThat(bank.charges).hasSize(1);
 *   });
 * }
 * }</pre>
 *
 * <p>The kinds of fault have these names. Later releases may add kinds, and faults to a kind.
 *
 * <dl>
 *   <dt>{@code crash}
 *   <dd>A node crashes or loses power, or all nodes lose power.
 *   <dt>{@code partition}
 *   <dd>A node is cut off from the others, in one direction or both.
 *   <dt>{@code message}
 *   <dd>Messages between nodes are lost, duplicated and reordered.
 *   <dt>{@code pause}
 *   <dd>A node's process stalls.
 *   <dt>{@code disk}
 *   <dd>A node's disk is slow. Or it is lost, if the other nodes can replace its data.
 *   <dt>{@code snapshot}
 *   <dd>A follower is down, catches up from a snapshot, and is asked to lead.
 *   <dt>{@code call}
 *   <dd>A {@link SimulatedCall} is delayed by up to six minutes (15 seconds in a task), cannot
 *       connect, or loses its reply.
 *   <dt>{@code client}
 *   <dd>A call of {@link VirtualCluster#client()} is refused, or has an unknown outcome.
 * </dl>
 *
 * <p>Node faults end within seconds. The last two kinds together strike at most three calls. That
 * can exhaust a retry policy of three attempts, but never a default one.
 *
 * <p>These kinds exceed those limits, so a generated plan has them only after {@link #with}:
 *
 * <dl>
 *   <dt>{@code outage}
 *   <dd>For up to two hours, the {@link SimulatedCall}s of one step name, or of all steps, cannot
 *       connect.
 *   <dt>{@code downtime}
 *   <dd>All nodes are down for up to two hours, from a step, or from just before a timer or a
 *       schedule is due.
 *   <dt>{@code worker}
 *   <dd>The workers of {@link SimulatedCluster.Builder#worker} crash and are replaced. That counts
 *       as one of the three failed calls.
 * </dl>
 *
 * <p>Instances are immutable.
 *
 * @see SimulatedCluster.Builder#faults
 */
public final class FaultPlan {
  final FaultList contents;

  private FaultPlan(FaultList contents) {
    this.contents = contents;
  }

  /**
   * Generates a plan, for test frameworks other than jqwik. Another release may generate another
   * plan from the same seed, so use {@link #parse} in a regression test.
   */
  public static FaultPlan fromSeed(long seed) {

    return new FaultPlan(FaultSearch.generate(seed));
  }

  /**
   * Returns the plan that a failure report or {@link #toString} has printed, in this or an earlier
   * release. A test fails if a fault that names its target, such as {@code crash 1000ms after step
   * charge}, never strikes. A fault that numbers its target does nothing in that case.
   *
   * @throws IllegalArgumentException if the text is not a plan
   */
  public static FaultPlan parse(String text) {

    return new FaultPlan(FaultList.parse(text));
  }

  /**
   * Returns a copy that also has the faults of these optional kinds: {@code outage}, {@code
   * downtime} or {@code worker}.
   *
   * @throws IllegalArgumentException if a kind is not one of these
   */
  public FaultPlan with(String... kinds) {
    for (String kind : kinds) {
      if (!PlannedFault.Kind.named(kind).isOptional()) {
        throw new IllegalArgumentException(
            "\"" + kind + "\" is not an optional kind of fault; select it with only(…)");
      }
    }
    return new FaultPlan(contents.enable(named(kinds)));
  }

  /**
   * Returns a copy with only the faults of these kinds, which may be optional ones.
   *
   * @throws IllegalArgumentException if a kind is unknown
   */
  public FaultPlan only(String... kinds) {
    return new FaultPlan(contents.enable(named(kinds)).filter(named(kinds)::contains));
  }

  /**
   * Returns a copy without the faults of these kinds.
   *
   * @throws IllegalArgumentException if a kind is unknown
   */
  public FaultPlan without(String... kinds) {
    List<PlannedFault.Kind> excluded = named(kinds);
    return new FaultPlan(contents.filter(kind -> !excluded.contains(kind)));
  }

  private static List<PlannedFault.Kind> named(String... kinds) {
    return Arrays.stream(kinds).map(PlannedFault.Kind::named).toList();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof FaultPlan that && contents.equals(that.contents);
  }

  @Override
  public int hashCode() {
    return contents.hashCode();
  }

  /** Returns the text that {@link #parse} accepts. */
  @Override
  public String toString() {
    return contents.toString();
  }
}
