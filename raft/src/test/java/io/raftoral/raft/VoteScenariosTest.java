package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Regression tests for bugs that real Raft implementations had with votes and elections. Each test
 * name contains the bug's number in {@code raft/scenarios.md}.
 */
@Tag("quick")
class VoteScenariosTest {
  private static final ConfState THREE_VOTERS = ConfState.ofVoters(List.of(1L, 2L, 3L));

  @Test
  void scenario23nodesWithAndWithoutPreVoteElectALeaderTogether() {
    TestCluster cluster = new TestCluster();
    cluster.add(1, THREE_VOTERS, config -> config);
    cluster.add(2, THREE_VOTERS, config -> config.withPreVote(false));
    cluster.add(3, THREE_VOTERS, config -> config.withPreVote(false).withCheckQuorum(false));
    cluster.tick(100);
    assertThat(cluster.leader()).isPositive();
    long old = cluster.leader();
    cluster.isolate(old);
    cluster.tick(200);
    cluster.recover();
    cluster.tick(100);
    ProposalResult result = cluster.propose(cluster.leader(), "a");
    assertThat(result).isInstanceOf(ProposalResult.Appended.class);
    cluster.tick(2);
    cluster.nodes.values().forEach(node -> assertThat(node.applied).contains("a"));
  }

  @Test
  void scenario23nodeWithoutEitherFlagIsNotShutOutByOthersThatCheckTheirQuorum() {
    TestCluster cluster = new TestCluster();
    cluster.add(1, THREE_VOTERS, config -> config.withPreVote(false));
    cluster.add(2, THREE_VOTERS, config -> config.withPreVote(false));
    cluster.add(3, THREE_VOTERS, config -> config.withPreVote(false).withCheckQuorum(false));
    cluster.elect(1);
    cluster.isolate(3);
    cluster.tick(100);
    assertThat(cluster.node(3).status().term()).isGreaterThan(cluster.node(1).status().term());
    cluster.recover();
    cluster.tick(100);
    cluster.propose(cluster.leader(), "a");
    cluster.tick(2);
    assertThat(cluster.node(3).applied).contains("a");
  }

  @Test
  void scenario26preVoteDoesNotCountAsAVote() {
    TestNode node =
        new TestNode(
            1, new MemoryLogStorage(THREE_VOTERS), config -> config.withCheckQuorum(false));
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    assertThat(node.status().term()).isEqualTo(1);
    assertThat(node.status().role())
        .as("a vote for term 1 that this node never asked for")
        .isNotEqualTo(RoleName.LEADER);
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.PreVoteResponse(2, 1, 2, true, 0, 0));
    assertThat(node.status().role()).isEqualTo(RoleName.CANDIDATE);
    node.step(new Message.PreVoteResponse(3, 1, 2, true, 0, 0));
    assertThat(node.status().role()).isEqualTo(RoleName.CANDIDATE);
  }

  @Test
  void scenario27transferTargetSkipsThePreVoteDespiteALiveLeader() {
    TestCluster cluster = TestCluster.of(3, config -> config);
    cluster.tick(25);
    long leader = cluster.leader();
    long target = leader % 3 + 1;
    cluster.raw(leader).transferLeader(target);
    cluster.raw(leader).tick();
    cluster.settle();
    assertThat(cluster.leader()).isEqualTo(target);
  }

  @Test
  void scenario28voteComparesTheWholeLogIncludingUnstableEntries() {
    TestNode node = TestNode.follower(1);
    node.raw().step(new Message.AppendRequest(2, 1, 1, 1, 1, 0, List.of(Entry.Normal.blank(1, 2))));
    assertThat(node.raw().ready().entries()).hasSize(1);
    node.raw().step(new Message.VoteRequest(3, 1, 2, 1, 1, 0, 0, false));
    assertThat(node.raw().ready().messagesAfterPersist())
        .containsExactly(new Message.VoteResponse(1, 3, 2, false, 0, 0));
  }

  @Test
  void scenario29aRefusedVoteIsNoVoteAndCountsOnce() {
    TestNode node = TestNode.follower();
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(2, 1, 1, false, 0, 0));
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    assertThat(node.status().role()).isEqualTo(RoleName.CANDIDATE);
  }

  @Test
  void scenario30aCandidateRemembersAcrossARestartThatItHasVotedForItself() {
    TestNode node = TestNode.follower(1);
    node.raw().campaign();
    node.handleReadys();
    node.crash();
    node.restart();
    assertThat(node.step(new Message.VoteRequest(2, 1, 2, 9, 1, 0, 0, false)))
        .containsExactly(new Message.VoteResponse(1, 2, 2, false, 0, 0));
  }

  @Test
  void scenario49repeatedVoteRequestIsGrantedAgainButCountsOnce() {
    TestNode voter = TestNode.follower(1);
    Message.VoteRequest request = new Message.VoteRequest(2, 1, 2, 1, 1, 0, 0, false);
    Message.VoteResponse granted = new Message.VoteResponse(1, 2, 2, true, 0, 0);
    assertThat(voter.step(request)).containsExactly(granted);
    assertThat(voter.step(request)).containsExactly(granted);
    assertThat(voter.step(new Message.VoteRequest(3, 1, 2, 9, 1, 0, 0, false)))
        .containsExactly(new Message.VoteResponse(1, 3, 2, false, 0, 0));
    TestCluster cluster = TestCluster.of(5);
    cluster.raw(1).campaign();
    cluster.node(1).handleReadys();
    for (int i = 0; i < 3; i++) {
      cluster.node(1).step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    }
    assertThat(cluster.node(1).status().role()).isEqualTo(RoleName.CANDIDATE);
  }

  @Test
  void scenario54nodesThatStartTogetherElectALeader() {
    for (int size = 1; size <= 7; size++) {
      TestCluster cluster = TestCluster.of(size, config -> config);
      cluster.tick(150);
      assertThat(cluster.leader()).as("size %s", size).isPositive();
    }
  }
}
