package io.raftoral.workflow.engine.cluster;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.base.RecordedRule;
import io.raftoral.workflow.engine.state.model.Command.NodeTypes;
import io.raftoral.workflow.engine.state.model.TypeTrait;
import io.raftoral.workflow.wire.FormatFeature;
import io.raftoral.workflow.wire.TypeVersion;
import java.util.List;

/** Keeps a new run from getting an older edition only because the cluster is not ready yet. */
public final class EditionRollout {
  private EditionRollout() {}

  /**
   * Whether starts of a type have to wait for its announcement, or for the format of its edition.
   * They do not if a member of 0.10.0 still announces an older edition: runs keep that edition
   * until the deployment is complete.
   */
  public static boolean isPending(ClusterCapabilities cluster, String type, int version) {
    return pendingEdition(cluster, type, version) != 0;
  }

  /** Returns the edition for which starts have to wait, or 0. */
  private static int pendingEdition(ClusterCapabilities cluster, String type, int version) {
    WorkflowType<?, ?> local = cluster.types().find(type, version);
    if (local != null && local.oldRules().edition() == 1) {
      return 0;
    }
    TypeVersion key = new TypeVersion(type, version);
    List<NodeTypes> members = membersWith(cluster, key);
    if (members.isEmpty()) {
      return local == null ? 0 : local.oldRules().edition();
    }
    int possible = TypeTrait.newestEdition(cluster.format());
    if (possible == RecordedRule.CURRENT_EDITION) {
      return 0;
    }
    int agreed = TypeTrait.agreedEditions(members).getOrDefault(key, 1);
    return agreed > possible ? agreed : 0;
  }

  /** Returns the edition that a run gets if it starts now. */
  public static int ofNewRuns(ClusterCapabilities cluster, WorkflowType<?, ?> type) {

    TypeVersion key = new TypeVersion(type.name(), type.version());
    return Math.min(
        TypeTrait.agreedEditions(membersWith(cluster, key)).getOrDefault(key, 1),
        TypeTrait.newestEdition(cluster.format()));
  }

  private static List<NodeTypes> membersWith(ClusterCapabilities cluster, TypeVersion key) {
    return cluster.nodes().stream()
        .filter(node -> cluster.isMember(node.node()) && node.types().contains(key))
        .toList();
  }

  /** Refuses a start that has to wait, with a retryable error. */
  public static void requireComplete(ClusterCapabilities cluster, String type, int version) {
    int edition = pendingEdition(cluster, type, version);
    if (edition != 0) {
      String what = "workflow type " + type;
      cluster.requireFormat(
          (edition == 2 ? FormatFeature.EDITIONS : FormatFeature.EDITION_3).since(), what);
      throw new RefusedException(
          RefusedException.Code.UNAVAILABLE,
          what + " has not been announced to the cluster yet; try again");
    }
  }
}
