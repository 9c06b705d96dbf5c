package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Tests the votes of a node that has lost its data, and has been readmitted but has no log yet. It
 * forms a quorum with a replaced member, in the membership that this member still believes in.
 */
@ParameterizedClass
@EnumSource(VotesDuringCatchUpTest.ReplacedLog.class)
class VotesDuringCatchUpTest {
  /** What the replaced member has stored. */
  enum ReplacedLog {
    COMMITTED,
    UNCOMMITTED,
    /** After a rollback, an older release took the record of a bootstrap vote for an ID. */
    UNCOMMITTED_WITH_RESERVED_ID,
    EMPTY,
    /** It was empty, and has won a bootstrap election with the recovering node's vote. */
    RIVAL_BOOTSTRAP
  }

  @Parameter ReplacedLog replacedLog = ReplacedLog.COMMITTED;

  private final TestCluster cluster = new TestCluster(4, 3);
  private final Node leader = cluster.node(1);
  private final Node recovering = cluster.node(2);
  private final Node replaced = cluster.node(3);
  private final Node replacement = cluster.node(4);

  @BeforeEach
  void replaceOneMemberAndReadmitAnother() {
    cluster.start().elect(leader.id);
    switch (replacedLog) {
      case COMMITTED -> {}
      case UNCOMMITTED -> replaced.crash();
      case UNCOMMITTED_WITH_RESERVED_ID -> restartOthersWithReservedId();
      case EMPTY, RIVAL_BOOTSTRAP -> replaced.loseData();
    }
    leader.propose("ordered");
    cluster.ticks(2);
    replaced.crash();
    assertThat(stored(replaced).commit() > 0).isEqualTo(replacedLog == ReplacedLog.COMMITTED);
    leader.change(ConfChange.simple(ConfChange.Kind.ADD_VOTER, replacement.id));
    cluster.ticks(5);
    leader.change(ConfChange.simple(ConfChange.Kind.REMOVE, replaced.id));
    cluster.ticks(5);
    leader.propose("paid");

    recovering.loseData();
    if (replacedLog == ReplacedLog.RIVAL_BOOTSTRAP) {
      bootstrapWithTheReplacedMember();
    }
    cluster.lost =
        message ->
            message instanceof Message.AppendRequest append
                && append.to() == recovering.id
                && append.from() != replaced.id
                && append.prevIndex() == 0;
    if (!recovering.running) {
      recovering.start();
    }
    cluster.ticks(5);
    assertThat(recovering.status().lastIndex()).isZero();
    if (replacedLog != ReplacedLog.UNCOMMITTED_WITH_RESERVED_ID) {
      assertThat(stored(recovering).founding()).isEqualTo(stored(leader).founding());
    }
  }

  private void bootstrapWithTheReplacedMember() {
    leader.isolated = replacement.isolated = true;
    cluster.lost = m -> m instanceof Message.AppendRequest || m instanceof Message.Heartbeat;
    recovering.start();
    replaced.start();
    cluster.elect(replaced.id).crash();
    leader.isolated = replacement.isolated = false;
  }

  private static HardState stored(Node node) {
    return node.disk.image(TestCluster.GROUP).hardState();
  }

  private void restartOthersWithReservedId() {
    long id = stored(leader).founding() | 1L << 62;
    for (Node node : List.of(leader, recovering, replaced)) {
      node.crash();
      node.disk
          .image(TestCluster.GROUP)
          .persisted(
              new LogStore.LogWrite(
                  TestCluster.GROUP, stored(node).withFounding(id), null, List.of(), true));
    }
    leader.start();
    recovering.start();
    for (int ticks = 0; ticks < 10; ticks++) {
      recovering.tick(); // A restarted node does not vote until any lease has expired.
    }
    cluster.elect(leader.id);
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
    assertThat(replaced.leads() || recovering.leads())
        .as("a node without a committed write leads")
        .isFalse();

    leader.isolated = replacement.isolated = false;
    assertRecovers();
  }

  private void assertRecovers() {
    cluster.lost = _ -> false;
    cluster.elect().propose("shipped");
    cluster.ticks(15);
    assertThat(recovering.machine().commands()).containsExactly("ordered", "paid", "shipped");
    assertThat(stored(recovering).amnesic()).isFalse();
  }
}
