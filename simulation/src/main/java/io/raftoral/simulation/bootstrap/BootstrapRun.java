package io.raftoral.simulation.bootstrap;

import io.raftoral.simulation.check.Invariant.Violation;
import io.raftoral.simulation.trace.Trace;
import io.raftoral.simulation.trace.Trace.TraceLine;
import io.raftoral.simulation.world.World;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The result of running one of the {@link BootstrapScenarios}, which check that nodes with empty
 * disks do not create a second cluster.
 *
 * @param violation null if every invariant held
 */
public record BootstrapRun(
    @Nullable Violation violation, long faults, long elections, long messages, long committed) {
  /** Runs the scenario of the world's seed. */
  public static BootstrapRun in(World world, Trace trace) {
    BootstrapCluster cluster = new BootstrapCluster(world, trace);
    try {
      new BootstrapScenarios(cluster, cluster.random).run(world.seed());
    } catch (BootstrapCluster.ScenarioAborted e) {
      Violation found = Objects.requireNonNull(cluster.violation());
      trace.add(world.nowNanos(), TraceLine.Kind.VIOLATION, found.node(), 0, found.invariant());
    }
    return new BootstrapRun(
        cluster.violation(),
        cluster.faults,
        cluster.elections,
        cluster.messages,
        cluster.committed.size());
  }
}
