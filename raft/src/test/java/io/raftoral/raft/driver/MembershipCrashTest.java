package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.driver.TestCluster.Outcome;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfChange.Change;
import io.raftoral.raft.membership.ConfChange.Kind;
import io.raftoral.raft.membership.ConfChange.Transition;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * Tests that a crash during a membership change cannot cause a split brain. Node 3 loses power
 * between two writes, after storing the entry that leaves the joint configuration. It must still
 * know that the preceding entry, which enters the joint configuration, is committed. Otherwise the
 * old voters could elect node 3 while the new voters have a leader of their own.
 */
@Timeout(60)
class MembershipCrashTest {

  @Test
  void aGroupThatGrowsHasOneMajority() {
    assertNoSplitBrain(new TestCluster(5, 3), Set.of(1L, 4L, 5L), add(4), add(5));
  }

  @Test
  void aGroupThatShrinksHasOneMajority() {
    assertNoSplitBrain(new TestCluster(5, 5), Set.of(1L, 2L), remove(4), remove(5));
  }

  @Test
  void aGroupWithAMemberReplacedHasOneMajority() {
    assertNoSplitBrain(new TestCluster(4, 3), Set.of(1L, 4L), add(4), remove(2));
  }

  private static void assertNoSplitBrain(
      TestCluster cluster, Set<Long> leadersSide, Change... changes) {
    cluster.drivers = config -> config.withLimits(DriverLimits.DEFAULTS.withWrites(1, 3_000));
    Node leader = cluster.start().elect(1);
    Node crashingNode = cluster.node(3);
    leader.propose("before");
    cluster.ticks(5);
    // Stall node 3's disk, so that the following writes queue up.
    crashingNode.disk.stalled = true;
    leader.propose("in flight");
    leader.change(new ConfChange(Transition.JOINT_IMPLICIT, List.of(changes)));
    cluster.settle();
    cluster.ticks(5);
    long leaveJointIndex = leader.status().lastIndex();
    assertThat(leader.status().commit())
        .as("the membership change is committed")
        .isEqualTo(leaveJointIndex);
    assertThat(leader.status().confState().votersOutgoing()).isEmpty();
    // One more entry, which reaches the crashing node alone, and is too large to be written with
    // the others.
    cluster.lost = message -> message instanceof Message.AppendRequest && message.to() != 3;
    Outcome contested = leader.propose("x".repeat(4_000));
    assertThat(contested.index).isEqualTo(leaveJointIndex + 1);
    crashingNode.disk.stalled = false;
    while (crashingNode.disk.image(TestCluster.GROUP).lastIndex() < leaveJointIndex) {
      crashingNode.disk.finishOne();
      crashingNode.pump();
    }
    assertThat(crashingNode.disk.image(TestCluster.GROUP).lastIndex()).isEqualTo(leaveJointIndex);
    crashingNode.crash();

    cluster.lost =
        message -> leadersSide.contains(message.from()) != leadersSide.contains(message.to());
    crashingNode.start();
    cluster.ticks(10 * TestCluster.ELECTION);
    assertThat(leader.machine().commands()).as("acknowledged by the new majority").hasSize(3);
    for (Node node : cluster.all()) {
      if (!leadersSide.contains(node.id)) {
        assertThat(node.status().commit())
            .as("committed by node " + node.id)
            .isLessThanOrEqualTo(leaveJointIndex);
      }
    }
  }

  private static Change add(long node) {
    return new Change(Kind.ADD_VOTER, node);
  }

  private static Change remove(long node) {
    return new Change(Kind.REMOVE, node);
  }
}
