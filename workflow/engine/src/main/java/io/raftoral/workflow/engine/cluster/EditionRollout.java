package io.raftoral.workflow.engine.cluster;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.engine.state.model.TypeTrait;
import io.raftoral.workflow.wire.FormatFeature;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.List;

/** Keeps edition 2 code from getting an edition 1 run only because the cluster is not ready yet. */
public final class EditionRollout {
  private EditionRollout() {}

  /**
   * Whether starts of a type have to wait for its announcement or for format 6. They do not if a
   * member still declares edition 1: runs keep that edition until the deployment is complete.
   */
  public static boolean isPending(ClusterCapabilities cluster, String type, int version) {
    WorkflowType<?, ?> local = cluster.types().find(type, version);
    if (local != null && local.edition() < 2) {
      return false;
    }
    TypeVersion key = new TypeVersion(type, version);
    List<NodeTypes> members =
        cluster.nodes().stream()
            .filter(node -> cluster.isMember(node.node()) && node.types().contains(key))
            .toList();
    return members.isEmpty()
        ? local != null
        : !FormatFeature.EDITIONS.isIn(cluster.format())
            && TypeTrait.EDITION_2.agreedBy(members).contains(key);
  }

  /** Refuses a start that has to wait, with a retryable error. */
  public static void requireComplete(ClusterCapabilities cluster, String type, int version) {
    if (isPending(cluster, type, version)) {
      String what = "edition 2 of workflow type " + type;
      cluster.requireFormat(FormatFeature.EDITIONS.since(), what);
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          what + " has not been announced to the cluster yet; try again");
    }
  }
}
