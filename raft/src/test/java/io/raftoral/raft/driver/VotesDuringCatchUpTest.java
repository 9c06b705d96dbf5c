package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/**
 * Tests the votes of a node that has lost its data, and has been readmitted but has no log yet. It
 * forms a quorum with a replaced member, in the membership that this member still believes in.
 */
class VotesDuringCatchUpTest {
  private final TestCluster cluster = new TestCluster(4, 3);
  private final Node leader = cluster.node(1);
  private final Node recovering = cluster.node(2);
  private final Node replaced = cluster.node(3);
  private final Node replacement = cluster.node(4);

  @BeforeEach
  void replaceOneMemberAndReadmitAnother() {
    cluster.start().elect(leader.id).propose("ordered");
    cluster.ticks(2);
    replaced.crash();
    leader.change(ConfChange.simple(ConfChange.Kind.ADD_VOTER, replacement.id));
    cluster.ticks(5);
    leader.change(ConfChange.simple(ConfChange.Kind.REMOVE, replaced.id));
    cluster.ticks(5);
    leader.propose("paid");

    recovering.loseData();
    cluster.lost =
        message ->
            message instanceof Message.AppendRequest append
                && append.to() == recovering.id
                && append.from() != replaced.id
                && append.prevIndex() == 0;
    recovering.start();
    cluster.ticks(5);
    assertThat(recovering.status().lastIndex()).isZero();
    assertThat(recovering.disk.image(TestCluster.GROUP).hardState().founding())
        .isEqualTo(leader.disk.image(TestCluster.GROUP).hardState().founding());
  }

  @Test
  void replacedMemberIsNotElected() {
    assertReplacedMemberIsNotElected();
  }

  @Test
  void replacedMemberIsNotElectedAfterARestart() {
    recovering.crashAndRestart();

    assertReplacedMemberIsNotElected();
  }

  @Test
  void replacedMemberIsNotElectedAfterAFailover() {
    leader.crash();
    assertThat(cluster.elect()).isSameAs(replacement);

    assertReplacedMemberIsNotElected();
  }

  @Test
  void replacedMemberIsNotElectedAfterAFailoverAndARestart() {
    leader.crash();
    assertThat(cluster.elect()).isSameAs(replacement);
    recovering.crashAndRestart();
    cluster.ticks(5);
    leader.start();

    assertReplacedMemberIsNotElected();
  }

  @Test
  void restartedNodeCatchesUpFromTheLeaderThatItElected() {
    leader.crash();
    cluster.elect();
    recovering.crashAndRestart();

    assertRecovers();
  }

  @Test
  void upToDateMemberReplacesAFailedLeader() {
    leader.crash();

    assertRecovers();
  }

  private void assertReplacedMemberIsNotElected() {
    leader.isolated = replacement.isolated = true;
    replaced.start();
    cluster.ticks(3 * TestCluster.ELECTION);
    assertThat(replaced.leads()).as("a node without a committed write leads").isFalse();

    leader.isolated = replacement.isolated = false;
    assertRecovers();
  }

  private void assertRecovers() {
    cluster.lost = _ -> false;
    cluster.elect().propose("shipped");
    cluster.ticks(15);
    assertThat(recovering.machine().commands()).containsExactly("ordered", "paid", "shipped");
    assertThat(recovering.disk.image(TestCluster.GROUP).hardState().amnesic()).isFalse();
  }
}
