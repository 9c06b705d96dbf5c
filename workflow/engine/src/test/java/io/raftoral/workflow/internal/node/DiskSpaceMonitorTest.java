package io.raftoral.workflow.internal.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.RoleName;
import io.raftoral.raft.Status;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import io.raftoral.transport.NodeCondition;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Tests what the leader does when it or other members are low on disk space. Node 1 is the leader,
 * nodes 2 and 3 are voters, and node 4 is a learner.
 */
class DiskSpaceMonitorTest {
  private static final long MIB = 1 << 20;

  private static Status.Peer peer(long node, long match, boolean active) {
    return new Status.Peer(
        node, Status.Replication.REPLICATE, match, match + 1, node == 4, false, 0, active, 0, 0);
  }

  private static DiskSpaceMonitor.LowDiskAction chooseAction(
      NodeCondition own, Map<Long, NodeCondition> others, Status.Peer... peers) {
    ConfState members =
        new ConfState(List.of(1L, 2L, 3L), List.of(4L), List.of(), List.of(), false);
    Status status =
        new Status(
            1,
            RoleName.LEADER,
            7,
            1,
            1,
            Message.NOBODY,
            5_000,
            5_000,
            1,
            5_000,
            7,
            0,
            members,
            0,
            List.of(peers));
    return DiskSpaceMonitor.LowDiskAction.of(
        own, status, id -> others.getOrDefault(id, NodeCondition.SILENT), id -> "n" + id);
  }

  private static NodeCondition low(long mib) {
    return new NodeCondition(mib * MIB, true);
  }

  private static NodeCondition ample(long mib) {
    return new NodeCondition(mib * MIB, false);
  }

  private static final Status.Peer[] HEALTHY_PEERS = {
    peer(2, 5_000, true), peer(3, 5_000, true), peer(4, 5_000, true)
  };

  @Test
  void aLeaderContinuesIfItAndMostVotersHaveFreeSpace() {
    assertThat(chooseAction(ample(900), Map.of(2L, low(1)), HEALTHY_PEERS))
        .isEqualTo(DiskSpaceMonitor.LowDiskAction.NONE);
    assertThat(chooseAction(ample(900), Map.of(), HEALTHY_PEERS))
        .as("nodes of release 0.1.0")
        .isEqualTo(DiskSpaceMonitor.LowDiskAction.NONE);
  }

  @Test
  void leadershipMovesToTheVoterWithTheMostFreeSpace() {
    Map<Long, NodeCondition> others = Map.of(2L, ample(900), 3L, ample(4_000), 4L, ample(9_000));
    assertThat(chooseAction(low(100), others, HEALTHY_PEERS))
        .isEqualTo(new DiskSpaceMonitor.LowDiskAction(3, null));
  }

  @Test
  void anUnresponsiveOrLaggingVoterIsSkipped() {
    Map<Long, NodeCondition> others = Map.of(2L, ample(900), 3L, ample(4_000));
    assertThat(
            chooseAction(low(100), others, peer(2, 4_900, true), peer(3, 5_000, false)).successor())
        .isEqualTo(2);
    assertThat(
            chooseAction(low(100), others, peer(2, 4_900, true), peer(3, 3_000, true)).successor())
        .isEqualTo(2);
  }

  @Test
  void withoutAClearlyBetterVoterTheLeaderStaysAndRejectsNewWork() {
    DiskSpaceMonitor.LowDiskAction withSimilarSpace =
        chooseAction(low(100), Map.of(2L, low(110), 3L, ample(260)), HEALTHY_PEERS);
    assertThat(withSimilarSpace.successor()).isEqualTo(Message.NOBODY);
    assertThat(withSimilarSpace.refusal()).contains("n1 has only 100 MiB");

    assertThat(chooseAction(low(0), Map.of(), HEALTHY_PEERS).refusal())
        .as("nodes of release 0.1.0")
        .contains("n1 has only 0 MiB");
  }

  @Test
  void aLeaderRejectsNewWorkIfMostVotersLackFreeSpace() {
    DiskSpaceMonitor.LowDiskAction action =
        chooseAction(ample(900), Map.of(2L, low(1), 3L, low(2)), HEALTHY_PEERS);
    assertThat(action.successor()).isEqualTo(Message.NOBODY);
    assertThat(action.refusal()).contains("n2 1 MiB, n3 2 MiB");
  }
}
