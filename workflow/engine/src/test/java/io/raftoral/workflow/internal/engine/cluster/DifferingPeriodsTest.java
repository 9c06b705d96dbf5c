package io.raftoral.workflow.internal.engine.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.membership.ConfState;
import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.state.apply.DeploymentState;
import io.raftoral.workflow.internal.engine.state.apply.SchemaState;
import io.raftoral.workflow.internal.engine.state.model.Announcement;
import io.raftoral.workflow.internal.engine.state.model.Command;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The leader, node 1, deletes nothing that a reachable voter is configured to keep for longer. */
class DifferingPeriodsTest {
  private static final List<Long> VOTERS = List.of(1L, 2L, 3L, 4L, 5L);
  private static final long LEARNER = 6;

  @Test
  void theLongestPeriodOfTheReachableVotersApplies() {
    WorkflowTypes types = new WorkflowTypes(List.of());
    ClusterCapabilities cluster =
        new ClusterCapabilities(
            types,
            Set.of(),
            new Deployments(
                "n1",
                types,
                _ -> 1,
                () ->
                    new DeploymentState.Snapshot(
                        List.of(), null, SchemaState.Schemas.NONE, List.of())));
    cluster.setMembers(new ConfState(VOTERS, List.of(LEARNER), List.of(), List.of(), false));
    Random random = new Random(1);
    for (int trial = 0; trial < 300; trial++) {
      Set<Long> reachable = new HashSet<>(VOTERS);
      reachable.removeIf(node -> node != 1 && random.nextInt(3) == 0);
      cluster.setReachability(node -> node == LEARNER || reachable.contains(node));
      long ownMs = random.nextLong(1, 1L << 32);
      long expectedMs = ownMs;
      // Node 1's announcement is that of its previous process.
      for (long node = 1; node <= LEARNER; node++) {
        Duration period = Duration.ofMillis(random.nextLong(1, 1L << 32));
        int form = random.nextInt(5);
        cluster.announced(announcement(node, period, form));
        if (form != 0
            && node != 1
            && node != LEARNER
            && (reachable.contains(node) || reachable.size() < 3)) {
          expectedMs = Math.max(expectedMs, period.toMillis());
        }
      }

      List<RetentionPolicy> others = cluster.otherRetentions("n1");
      assertThat(
              new RetentionPolicy(ownMs, List.of())
                  .longestPeriodMs("order", RunStatus.FAILED, others))
          .isEqualTo(expectedMs);
      assertThat(RetentionPolicy.KEEP_ALL.longestPeriodMs("order", RunStatus.FAILED, others))
          .isEqualTo(EngineConfig.KEEP_FOREVER);
      assertThat(cluster.longestBackupWindow("n1", Duration.ofMillis(ownMs))).hasMillis(expectedMs);
    }
  }

  /**
   * Gives failed orders no period (form 0), or one in each way that releases since 0.6.0 announce.
   */
  private static Command.NodeTypes announcement(long node, Duration period, int form) {
    String selector =
        List.of("other/*", "*/COMPLETED", "*/FAILED", "order/*", "order/FAILED").get(form);
    return new Command.NodeTypes(
        node,
        "n" + node,
        List.of(
            Announcement.settingEntry("retention", form == 1 ? period : "forever"),
            Announcement.settingEntry(
                "retention rules", List.of(selector + " " + period, "refund/* PT99999H")),
            Announcement.settingEntry(
                "payloadStore.backupWindow", form == 0 ? Duration.ZERO : period)));
  }
}
