package io.raftoral.simulation.workload;

import io.raftoral.simulation.workflow.EngineThreads;
import io.raftoral.simulation.workflow.EngineWorkload;
import io.raftoral.simulation.workflow.WorkflowCluster;
import io.raftoral.simulation.world.World;
import java.util.Map;

/** The workload of a profile. By default, its finished runs are those of the reference state. */
abstract class ClusterWorkload implements EngineWorkload {
  final World world;
  final WorkflowCluster cluster;
  final ReferenceState reference;
  final EngineThreads.Kind threads;

  ClusterWorkload(
      World world, WorkflowCluster cluster, ReferenceState reference, EngineThreads.Kind threads) {
    this.world = world;
    this.cluster = cluster;
    this.reference = reference;
    this.threads = threads;
  }

  @Override
  public ReferenceState reference() {
    return reference;
  }

  @Override
  public EngineThreads.Kind threads() {
    return threads;
  }

  @Override
  public long finished() {
    return reference.runs().finished();
  }

  @Override
  public void audit() {
    cluster.onEachNode(new EngineAudit(cluster, Map.of())::look);
  }
}
