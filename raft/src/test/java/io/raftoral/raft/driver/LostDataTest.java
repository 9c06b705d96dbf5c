package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.driver.LogStore.LogWrite;
import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.driver.TestCluster.Outcome;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfChange.Change;
import io.raftoral.raft.membership.ConfChange.Kind;
import io.raftoral.raft.membership.ConfChange.Transition;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests nodes that restart with an empty disk and their previous node ID.
 *
 * <p>Such a node may not vote until a leader has readmitted it and it has caught up; {@code
 * DataLossRecovery} describes the protocol.
 */
@Timeout(60)
class LostDataTest {

  private static void assertRecovered(TestCluster cluster, Node node) {
    assertThat(node.failure).isNull();
    assertThat(node.machine().commands())
        .isEqualTo(cluster.elect().machine().commands())
        .isNotEmpty();
    assertThat(node.disk.image(TestCluster.GROUP).hardState().amnesic())
        .as("whether the node is still barred from voting")
        .isFalse();
  }

  @Test
  void wipedFollowerRecoversWithoutALeaderChange() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    leader.propose("one");
    Node wipedNode = cluster.node(3);
    wipedNode.loseData();
    leader.propose("two");
    wipedNode.start();
    for (int i = 0; i < 20; i++) {
      leader.submit("more " + i);
      cluster.ticks(1);
    }
    cluster.ticks(5);
    assertRecovered(cluster, wipedNode);
    assertThat(leader.status().term()).as("nobody else was elected").isEqualTo(term);
    cluster.node(2).crash();
    leader.propose("by the one that is back");
    assertThat(leader.machine().commands()).endsWith("by the one that is back");
  }

  @Test
  void wipedLeaderRecoversAsAFollower() {
    TestCluster cluster = TestCluster.ofThree();
    Node wipedNode = cluster.elect(1);
    wipedNode.propose("one");
    wipedNode.loseData();
    wipedNode.start();
    Node leader = cluster.elect();
    assertThat(leader).isNotSameAs(wipedNode);
    leader.propose("two");
    cluster.ticks(5);
    assertRecovered(cluster, wipedNode);
  }

  @Test
  void wipedLearnerRecovers() {
    TestCluster cluster = new TestCluster(4, 3).start();
    Node leader = cluster.elect(1);
    leader.change(new ConfChange(Transition.AUTO, List.of(new Change(Kind.ADD_LEARNER, 4))));
    cluster.settle();
    leader.propose("one");
    cluster.ticks(2);
    Node wipedNode = cluster.node(4);
    assertThat(wipedNode.machine().commands()).containsExactly("one");
    wipedNode.loseData();
    cluster.groups = config -> config.withMayHaveLostData(true);
    wipedNode.start();
    leader.propose("two");
    cluster.ticks(5);
    assertRecovered(cluster, wipedNode);
  }

  @Test
  void leaderThatJoinedLaterReadmitsAWipedInitialMember() {
    TestCluster cluster = new TestCluster(4, 3).start();
    cluster
        .elect(1)
        .change(new ConfChange(Transition.AUTO, List.of(new Change(Kind.ADD_VOTER, 4))));
    cluster.ticks(5);
    cluster.node(1).group().transferLeadership(4);
    cluster.ticks(5);
    Node leader = cluster.elect();
    assertThat(leader.id).isEqualTo(4);
    leader.propose("one");
    Node wipedNode = cluster.node(2);
    wipedNode.loseData();
    wipedNode.start();
    cluster.ticks(10);
    assertRecovered(cluster, wipedNode);
  }

  @Test
  void wipedFollowerRecoversFromASnapshot() {
    TestCluster cluster = new TestCluster(3);
    cluster.statesWriteThrough = true;
    cluster.groups = config -> config.withCompaction(10, 1 << 20, 0);
    Node leader = cluster.start().elect(1);
    for (int i = 0; i < 50; i++) {
      leader.propose("command " + i);
    }
    Node wipedNode = cluster.node(2);
    wipedNode.loseData();
    wipedNode.start();
    cluster.ticks(60);
    assertRecovered(cluster, wipedNode);
    assertThat(wipedNode.machine().stagings).isPositive();
  }

  @Test
  void wipedNodeWithClockSkewSurvivesACrashBetweenSnapshotAndLogWrite() {
    TestCluster cluster = new TestCluster(3);
    cluster.statesWriteThrough = true;
    cluster.groups = config -> config.withCompaction(10, 1 << 20, 0);
    cluster.all().forEach(node -> node.wallAheadMs = 3_600_000);
    Node leader = cluster.start().elect(1);
    for (int i = 0; i < 50; i++) {
      leader.propose("command " + i);
    }
    Node wipedNode = cluster.node(2);
    wipedNode.loseData();
    wipedNode.wallAheadMs = 0;
    wipedNode.start();
    while (wipedNode.machine().events.stream().noneMatch(event -> event.startsWith("restored"))) {
      if (!cluster.tryStep()) {
        cluster.all().forEach(Node::tick);
      }
    }
    assertThat(wipedNode.disk.image(TestCluster.GROUP).lastIndex())
        .as("the log is not written yet")
        .isZero();
    wipedNode.crashAndRestart();
    cluster.ticks(60);
    assertRecovered(cluster, wipedNode);
  }

  @Test
  void wipedFollowerRecoversInATwoNodeGroup() {
    TestCluster cluster = new TestCluster(2).start();
    Node leader = cluster.elect(1);
    leader.propose("one");
    cluster.node(2).loseData();
    cluster.node(2).start();
    cluster.ticks(5);
    leader.propose("two");
    cluster.ticks(2);
    assertRecovered(cluster, cluster.node(2));
  }

  @Test
  void wipedFollowerCannotRecoverInATwoNodeGroupOnceTheLeaderHasSteppedDown() {
    TestCluster cluster = new TestCluster(2).start();
    Node survivor = cluster.elect(1);
    survivor.propose("one");
    cluster.node(2).loseData();
    cluster.ticks(TestCluster.ELECTION);
    cluster.node(2).start();
    cluster.ticks(5 * TestCluster.ELECTION);
    assertThat(cluster.leader()).isNull();
    assertThat(survivor.failure).isNull();
    assertThat(survivor.machine().commands())
        .as("the state for a stale backup")
        .containsExactly("one");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void wipedFollowerRecoversInATwoNodeGroupDuringAMembershipChange(boolean committed) {
    TestCluster cluster = new TestCluster(3, 2).start();
    Node leader = cluster.elect(1);
    leader.propose("one");
    leader.applyStalled = true;
    cluster.node(2).isolated = !committed;
    leader.change(ConfChange.simple(Kind.ADD_LEARNER, 3));
    cluster.settle();
    cluster.node(2).loseData();
    cluster.node(2).isolated = false;
    cluster.node(2).start();
    cluster.ticks(2);
    leader.applyStalled = false;
    cluster.ticks(5);
    assertThat(leader.leads()).isTrue();
    assertRecovered(cluster, cluster.node(2));
  }

  @Test
  void pausedLeaderThatMissedAThirdVoterDoesNotReadmitAWipedMember() {
    TestCluster cluster = new TestCluster(3, 2).start();
    Node outdated = cluster.node(1);
    Node wipedNode = cluster.elect(2);
    Node added = cluster.node(3);
    wipedNode.change(ConfChange.simple(Kind.ADD_LEARNER, 3));
    cluster.ticks(3);
    long promotion = wipedNode.status().lastIndex() + 1;
    cluster.lost =
        message ->
            message.to() == 1
                && (message instanceof Message.AppendRequest append && append.commit() >= promotion
                    || message instanceof Message.Heartbeat beat && beat.commit() >= promotion);
    wipedNode.change(ConfChange.simple(Kind.ADD_VOTER, 3));
    cluster.ticks(3);
    assertThat(added.status().confState().voters()).contains(3L);

    // Node 1 is elected, and pauses before it has sent an entry.
    wipedNode.crashAndRestart();
    cluster.lost =
        message ->
            message.from() == 1
                ? message instanceof Message.AppendRequest || message instanceof Message.Heartbeat
                : message instanceof Message.PreVoteRequest;
    for (int i = 0; i < 10 * TestCluster.ELECTION && !outdated.leads(); i++) {
      cluster.ticks(1);
    }
    assertThat(outdated.leads()).isTrue();
    assertThat(outdated.status().confState().voters()).containsExactly(1L, 2L);
    outdated.paused = true;
    outdated.isolated = true;
    cluster.lost = _ -> false;
    cluster.elect().propose("paid");
    cluster.ticks(2);

    wipedNode.loseData();
    wipedNode.start();
    added.isolated = true;
    outdated.isolated = false;
    outdated.paused = false;
    cluster.ticks(3);
    outdated.propose("unpaid");
    cluster.ticks(3);

    assertThat(added.machine().commands()).containsExactly("paid");
    assertThat(outdated.machine().commands()).isEmpty();
    added.isolated = false;
    cluster.ticks(2 * TestCluster.ELECTION);
    assertRecovered(cluster, wipedNode);
    assertThat(wipedNode.machine().commands()).containsExactly("paid");
  }

  @Test
  void wipedNodeDoesNotElectACandidateThatLacksAcknowledgedEntries() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    Node laggingNode = cluster.node(2);
    laggingNode.propose("known to everybody");
    leader.propose("known to everybody");
    cluster.ticks(2);
    laggingNode.isolated = true;
    leader.propose("acknowledged by two");
    assertThat(leader.machine().commands()).endsWith("acknowledged by two");
    leader.isolated = true;
    laggingNode.isolated = false;
    Node wipedNode = cluster.node(3);
    wipedNode.loseData();
    wipedNode.start();
    cluster.ticks(20 * TestCluster.ELECTION);
    assertThat(cluster.leader()).as("no reachable node has all committed entries").isNull();
    leader.isolated = false;
    cluster.ticks(TestCluster.ELECTION);
    assertRecovered(cluster, wipedNode);
    assertThat(wipedNode.machine().commands()).endsWith("acknowledged by two");
  }

  @Test
  void recoveryResumesAfterARestart() {
    TestCluster cluster = new TestCluster(3);
    cluster.groups =
        config ->
            GroupConfig.of(
                    config.raft().withMaxSizePerMessageBytes(1),
                    config.bootstrapVoters(),
                    config.random())
                .withCompaction(100, 1 << 20, 10);
    Node leader = cluster.start().elect(1);
    leader.propose("one");
    leader.propose("two");
    Node wipedNode = cluster.node(3);
    wipedNode.loseData();
    wipedNode.start();
    cluster.lost =
        message -> message.to() == 3 && wipedNode.disk.image(TestCluster.GROUP).lastIndex() > 0;
    cluster.ticks(5);
    HardState stored = wipedNode.disk.image(TestCluster.GROUP).hardState();
    assertThat(stored.amnesic()).as("a node with a partial log is still recovering").isTrue();
    cluster.lost = _ -> false;
    wipedNode.crashAndRestart();
    cluster.ticks(5);
    assertRecovered(cluster, wipedNode);
  }

  @Test
  void wipedNodeWaitsForANewLeaderIfReadmissionIsUnsupported() {
    TestCluster cluster = TestCluster.ofThree();
    cluster.oldRelease.addAll(List.of(1L, 2L));
    Node leader = cluster.elect(1);
    leader.propose("one");
    Node wipedNode = cluster.node(3);
    wipedNode.loseData();
    wipedNode.start();
    cluster.ticks(5 * TestCluster.ELECTION);
    assertThat(wipedNode.failure).isNull();
    assertThat(wipedNode.machine().commands())
        .as("the leader assumes that the wiped node still has the entries")
        .isEmpty();
    leader.group().transferLeadership(2);
    cluster.ticks(TestCluster.ELECTION);
    Node successor = cluster.elect();
    successor.propose("two");
    cluster.ticks(5);
    assertRecovered(cluster, wipedNode);
  }

  @Test
  void initialMemberThatStartsLateCatchesUpWithoutANewElection() {
    TestCluster cluster = new TestCluster(3);
    cluster.node(1).start();
    cluster.node(2).start();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    leader.propose("one");
    cluster.node(3).start();
    cluster.ticks(5);
    assertRecovered(cluster, cluster.node(3));
    assertThat(leader.status().term()).isEqualTo(term);
  }

  @Test
  void groupSurvivesLosingItsFirstLeaderImmediately() {
    TestCluster cluster = new TestCluster(3).start();
    // The leader's first entry reaches only one follower before the leader crashes.
    cluster.lost =
        message ->
            message.from() == 1
                && message.to() == 3
                && !(message instanceof Message.PreVoteRequest)
                && !(message instanceof Message.VoteRequest);
    cluster.elect(1).crash();
    cluster.lost = _ -> false;
    assertThat(cluster.elect().propose("one").index).isPositive();
  }

  /** The loser cannot rule out that it has lost its data, including a promise to that leader. */
  @Test
  void loserOfTheFirstElectionCannotVoteUntilReadmitted() {
    TestCluster cluster = new TestCluster(3).start();
    Node rival = cluster.node(3);
    // Node 3 campaigns too, but its vote requests and readmission request are lost.
    cluster.lost = message -> message.from() == 3 && !(message instanceof Message.PreVoteRequest);
    while (rival.status().term() == 0) {
      rival.tick();
      cluster.settle();
    }
    Node leader = cluster.elect(1);
    assertThat(leader.status().term()).isEqualTo(rival.status().term());
    leader.propose("one");
    leader.crash();
    cluster.lost = _ -> false;
    cluster.ticks(20 * TestCluster.ELECTION);
    assertThat(cluster.leader()).isNull();

    leader.start();
    cluster.elect();
    cluster.ticks(5);
    assertRecovered(cluster, rival);
  }

  @ParameterizedTest
  @EnumSource(BootstrapPolicy.class)
  void policyHasNoEffectIfNodesCannotLoseData(BootstrapPolicy policy) {
    TestCluster cluster = new TestCluster(3);
    cluster.bootstrap = policy;
    cluster.groups = config -> config.withMayHaveLostData(false);
    cluster.start().node(3).crash();

    Node leader = cluster.elect();
    leader.propose("one");

    assertThat(leader.machine().commands()).containsExactly("one");
  }

  @Test
  void majorityWithoutDataBootstrapsAGroup() {
    TestCluster cluster = new TestCluster(3);
    cluster.node(2).start();
    cluster.node(3).start();
    Outcome outcome = cluster.elect().propose("one");
    assertThat(outcome.index).isPositive();
  }

  /** Wipes nodes 1 and 2, which bootstrap again while node 3 is partitioned with all the data. */
  private static TestCluster bootstrappedAgain(TestCluster cluster) {
    cluster.elect(1).propose("payment");
    cluster.node(1).propose("invoice");
    cluster.ticks(2);
    wipeAndBootstrapNodes1And2(cluster);
    return cluster;
  }

  private static void wipeAndBootstrapNodes1And2(TestCluster cluster) {
    cluster.node(3).isolated = true;
    for (long id = 1; id <= 2; id++) {
      cluster.node(id).loseData();
      cluster.node(id).start();
    }
    cluster.elect().propose("later 0");
    cluster.elect().propose("later 1");
    cluster.node(3).isolated = false;
  }

  private static void assertStaysSeparate(TestCluster cluster) {
    cluster.ticks(2 * TestCluster.ELECTION);
    cluster.elect().propose("later 2");
    cluster.ticks(5);
    assertThat(cluster.node(3).failure).hasMessageContaining("leads a group that was founded anew");
    assertThat(cluster.node(3).machine().commands()).containsExactly("payment", "invoice");
    assertThat(cluster.node(1).machine().commands())
        .startsWith("later 0", "later 1")
        .endsWith("later 2");
    assertThat(cluster.node(2).machine().commands())
        .isEqualTo(cluster.node(1).machine().commands());
  }

  @Test
  void nodeWithDataRejectsALeaderOfALaterBootstrap() {
    TestCluster cluster = new TestCluster(3);
    cluster.statesWriteThrough = true;
    bootstrappedAgain(cluster.start());
    assertStaysSeparate(cluster);
    cluster.node(3).crashAndRestart();
    assertStaysSeparate(cluster);
    cluster.node(3).loseData();
    cluster.node(3).start();
    cluster.ticks(5);
    assertRecovered(cluster, cluster.node(3));
  }

  @Test
  void nodeWithDataRejectsASnapshotOfALaterBootstrap() {
    TestCluster cluster = new TestCluster(3);
    cluster.statesWriteThrough = true;
    cluster.groups = config -> config.withCompaction(10, 1 << 20, 0);
    bootstrappedAgain(cluster.start());
    cluster.node(3).isolated = true;
    for (int i = 0; i < 50; i++) {
      cluster.elect().propose("more " + i);
    }
    cluster.node(3).crashAndRestart();
    cluster.node(3).isolated = false;
    assertStaysSeparate(cluster);
  }

  @Test
  void formerLeaderRejectsALeaderOfALaterBootstrap() {
    TestCluster cluster = TestCluster.ofThree();
    cluster.elect(3).propose("payment");
    cluster.node(3).propose("invoice");
    wipeAndBootstrapNodes1And2(cluster);
    assertStaysSeparate(cluster);
  }

  @Test
  void nodeWithOnlyUnappliedEntriesRejectsALaterBootstrap() {
    TestCluster cluster = TestCluster.ofThree();
    cluster.node(3).applyStalled = true;
    bootstrappedAgain(cluster);
    assertThat(cluster.node(3).machine().commands()).isEmpty();
    cluster.ticks(TestCluster.ELECTION);
    assertThat(cluster.node(3).failure).hasMessageContaining("founded anew");
  }

  @Test
  void logWithoutABootstrapIdIsDatedWhenItIsOpened() {
    TestCluster cluster = new TestCluster(3);
    cluster.start().elect(1).propose("payment");
    cluster.node(1).propose("invoice");
    cluster.ticks(2);
    for (Node node : cluster.all()) {
      node.crash();
      HardState state = node.disk.image(TestCluster.GROUP).hardState().withFounding(0);
      node.disk
          .image(TestCluster.GROUP)
          .persisted(new LogWrite(TestCluster.GROUP, state, null, List.of(), true));
      node.start();
    }
    cluster.elect();
    cluster.ticks(2 * TestCluster.ELECTION);
    wipeAndBootstrapNodes1And2(cluster);
    assertStaysSeparate(cluster);
  }

  @Test
  void nodeThatBootstrapsAloneStopsIfTheOriginalGroupIsAlive() {
    TestCluster cluster = new TestCluster(3, 1).start();
    for (long id = 2; id <= 3; id++) {
      cluster
          .elect(1)
          .change(new ConfChange(Transition.AUTO, List.of(new Change(Kind.ADD_VOTER, id))));
      cluster.ticks(5);
    }
    Node wipedNode = cluster.node(1);
    wipedNode.propose("payment");
    wipedNode.loseData();
    Node leader = cluster.elect();
    wipedNode.start();
    wipedNode.propose("by itself");
    cluster.ticks(2 * TestCluster.ELECTION);
    assertThat(wipedNode.failure).hasMessageContaining("node " + leader.id + " leads a group");
    leader.propose("invoice");
    assertThat(leader.failure).isNull();
    assertThat(leader.machine().commands()).containsExactly("payment", "invoice");
  }

  @Test
  void noBootstrapHappensWhileANodeWithDataIsReachable() {
    TestCluster cluster = TestCluster.ofThree();
    cluster.elect(1).propose("payment");
    cluster.ticks(2);
    for (long id = 1; id <= 2; id++) {
      cluster.node(id).loseData();
      cluster.node(id).start();
    }
    cluster.ticks(20 * TestCluster.ELECTION);
    assertThat(cluster.leader()).isNull();
    assertThat(cluster.node(3).failure).isNull();
    assertThat(cluster.node(3).machine().commands()).containsExactly("payment");
  }
}
