package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that a leader lease never outlasts the followers' promises not to vote. Scenario numbers
 * refer to {@code raft/scenarios.md}.
 */
class LeaseTest {

  private static TestNode node(boolean lease) {
    MemoryLogStorage storage = new MemoryLogStorage(ConfState.ofVoters(List.of(1L, 2L, 3L)));
    return new TestNode(1, storage, config -> config.withPreVote(false).withLeaderLease(lease));
  }

  private static TestNode leader(boolean lease) {
    TestNode node = node(lease);
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    node.step(new Message.AppendAccepted(2, 1, 1, 1));
    return node;
  }

  private static Message.VoteRequest voteRequest(long from, long term, boolean transfer) {
    return new Message.VoteRequest(from, 1, term, 9, term - 1, 0, 0, transfer);
  }

  @Test
  void thereIsNoLeaseUntilAQuorumHasAnsweredARound() {
    TestNode leader = leader(true);
    assertThat(leader.raw().leaseTicks()).isZero();
    assertThat(leader.raw().leaseStartTick()).isEqualTo(RawNode.NO_LEASE);
    leader.tick(1);
    leader.step(new Message.HeartbeatResponse(2, 1, 1, 3));
    assertThat(leader.raw().leaseStartTick()).isEqualTo(1);
    assertThat(leader.raw().leaseTicks()).isEqualTo(leader.raw().leaseDurationTicks()).isEqualTo(6);
  }

  @Test
  void aNewLeaderDoesNotWaitForItsNextHeartbeatToGetALease() {
    TestNode leader = leader(true);
    leader.step(new Message.HeartbeatResponse(2, 1, 1, 2));
    assertThat(leader.raw().leaseStartTick()).isEqualTo(0);
    assertThat(leader.raw().leaseTicks()).isEqualTo(6);
  }

  @Test
  void scenario18theLeaseRunsFromWhenTheRoundWasSentNotFromWhenItWasAnswered() {
    TestNode leader = leader(true);
    leader.tick(4);
    leader.step(new Message.HeartbeatResponse(2, 1, 1, 3));
    assertThat(leader.raw().leaseTicks()).as("round 3 was sent three ticks ago").isEqualTo(3);
    leader.step(new Message.HeartbeatResponse(3, 1, 1, 5));
    assertThat(leader.raw().leaseTicks()).isEqualTo(5);
    leader.tick(4);
    assertThat(leader.raw().leaseTicks()).isEqualTo(1);
    leader.tick(1);
    assertThat(leader.raw().leaseTicks()).isZero();
    leader.step(new Message.HeartbeatResponse(2, 1, 1, 3));
    assertThat(leader.raw().leaseTicks())
        .as("a duplicate response does not renew the lease")
        .isZero();
  }

  @Test
  void aHeartbeatIsNotAnsweredBeforeTheFirstTermIsDurable() {
    // A node without a stored term would not know after a restart that it may have confirmed a
    // lease, so it confirms none until its term is durable.
    TestNode node = node(true);
    node.raw().step(new Message.Heartbeat(2, 1, 1, 0, 7));
    Ready first = node.raw().ready();
    assertThat(first.messages()).isEmpty();
    assertThat(first.messagesAfterPersist())
        .containsExactly(new Message.HeartbeatResponse(1, 2, 1, 7));
    node.raw().step(new Message.Heartbeat(2, 1, 1, 0, 8));
    Ready second = node.raw().ready();
    assertThat(second.messages()).as("still not durable").isEmpty();
    node.storage.write(first.hardState(), first.snapshot(), first.entries());
    node.raw().persisted(first.number());
    node.raw().step(new Message.Heartbeat(3, 1, 2, 0, 1));
    assertThat(node.raw().ready().messages())
        .as("responses are immediate once a term is durable")
        .hasSize(1);
    TestNode restarted =
        new TestNode(1, node.storage, config -> config.withPreVote(false).withLeaderLease(true));
    assertThat(restarted.step(voteRequest(3, 5, false)))
        .as("the restarted node honours the lease that it confirmed")
        .isEmpty();
  }

  @Test
  void preVoteDoesNotCountAsADurableFirstTerm() {
    TestNode node = node(true);
    node.raw().step(new Message.PreVoteRequest(2, 1, 1, 0, 0, 0, 0));
    node.raw().persisted(node.raw().ready().number());
    node.raw().step(new Message.Heartbeat(2, 1, 1, 0, 7));
    assertThat(node.raw().ready().messages()).isEmpty();
  }

  @Test
  void soleVoterAlwaysHasALease() {
    TestNode node =
        new TestNode(
            1,
            new MemoryLogStorage(ConfState.ofVoters(List.of(1L))),
            config -> config.withLeaderLease(true));
    node.raw().campaign();
    node.handleReadys();
    assertThat(node.raw().leaseTicks()).isEqualTo(6);
    node.tick(50);
    assertThat(node.raw().leaseTicks()).isEqualTo(6);
  }

  @Test
  void leaseRequiresLeadershipAndTheLeaseSetting() {
    TestNode leader = leader(false);
    leader.tick(1);
    leader.step(new Message.HeartbeatResponse(2, 1, 1, 2));
    assertThat(leader.raw().leaseTicks()).isZero();
    assertThat(node(true).raw().leaseTicks()).isZero();
    assertThat(node(true).raw().leaseStartTick()).isEqualTo(RawNode.NO_LEASE);
  }

  @Test
  void scenario19transferSuspendsTheLeaseAndTimeoutNowEndsItForTheTerm() {
    TestNode leader = leader(true);
    leader.tick(1);
    leader.step(new Message.HeartbeatResponse(2, 1, 1, 3));
    leader.raw().transferLeader(3);
    leader.handleReadys();
    assertThat(leader.raw().leaseTicks())
        .as("node 3 lacks entries and was told nothing yet")
        .isZero();
    for (int i = 4; i <= 13; i++) {
      leader.tick(1);
      leader.step(new Message.HeartbeatResponse(2, 1, 1, i));
    }
    assertThat(leader.status().transferee()).isZero();
    assertThat(leader.raw().leaseTicks()).as("the transfer was given up").isEqualTo(6);
    leader.raw().transferLeader(2);
    assertThat(leader.handleReadys()).containsExactly(new Message.TimeoutNow(1, 2, 1));
    for (int i = 14; i <= 25; i++) {
      leader.tick(1);
      leader.step(new Message.HeartbeatResponse(2, 1, 1, i));
      assertThat(leader.raw().leaseTicks()).isZero();
    }
    assertThat(leader.status().role()).isEqualTo(RoleName.LEADER);
  }

  @Test
  void aFollowerIgnoresCandidatesWhileItHearsFromALeaderUnlessItIsATransfer() {
    TestNode follower = node(true);
    follower.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    follower.tick(9);
    assertThat(follower.step(voteRequest(3, 2, false))).isEmpty();
    assertThat(follower.step(new Message.PreVoteRequest(3, 1, 2, 9, 1, 0, 0))).isEmpty();
    assertThat(follower.status().term()).isEqualTo(1);
    assertThat(follower.step(voteRequest(3, 2, true)))
        .containsExactly(new Message.VoteResponse(1, 3, 2, true, 0, 0, 7));
  }

  @Test
  void followerMayVoteAfterAnElectionTimeoutWithoutHeartbeats() {
    TestNode follower = node(true);
    follower.raw().fixElectionTimeout(20);
    follower.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    follower.tick(10);
    assertThat(follower.step(voteRequest(3, 2, false)))
        .containsExactly(new Message.VoteResponse(1, 3, 2, true, 0, 0, 8));
  }

  @Test
  void followerHonoursAConfirmedLeaseInANewerTerm() {
    TestNode follower = node(true);
    follower.raw().fixElectionTimeout(20);
    follower.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    // A late response from an old election moves this node to term 7, where it knows no leader.
    follower.step(new Message.VoteResponse(3, 1, 7, false, 0, 0));
    assertThat(follower.status().term()).isEqualTo(7);
    assertThat(follower.step(voteRequest(3, 8, false))).isEmpty();
    assertThat(follower.step(voteRequest(3, 7, false))).isEmpty();
    assertThat(follower.step(new Message.PreVoteRequest(3, 1, 7, 9, 1, 0, 0))).isEmpty();
    follower.tick(10);
    assertThat(follower.step(voteRequest(3, 8, false))).hasSize(1);
  }

  @ParameterizedTest
  @ValueSource(ints = {5, 10, 11, 19, 20, 50, 100, 1000})
  void scenario20leaseExpiresBeforeTheFastestFollowerMayVote(int electionTicks) {
    TestNode follower =
        new TestNode(
            1,
            new MemoryLogStorage(ConfState.ofVoters(List.of(1L, 2L, 3L))),
            config -> config.withTicks(electionTicks, 1).withPreVote(false).withLeaderLease(true));
    follower.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    // The leader measures its lease by a real clock, which may be slow by a tenth; two ticks may
    // reach the follower at once, and the leader's heartbeat belongs to a tick that was due up to
    // one tick length earlier.
    int duration = follower.raw().leaseDurationTicks();
    follower.tick(
        duration == 0 ? 0 : (duration + 1) * (100 + RawNode.MAX_CLOCK_DRIFT_PERCENT) / 100 + 2);
    assertThat(follower.step(voteRequest(3, 2, false))).isEmpty();
  }

  @Test
  void aRestartedNodeWaitsBecauseItMayHaveConfirmedALease() {
    TestNode follower = node(true);
    follower.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    follower.crash();
    follower.restart();
    follower.raw().fixElectionTimeout(20);
    assertThat(follower.step(voteRequest(3, 2, false))).isEmpty();
    follower.raw().campaign();
    assertThat(follower.status().role()).isEqualTo(RoleName.FOLLOWER);
    follower.tick(10);
    assertThat(follower.step(voteRequest(3, 2, false))).hasSize(1);
  }

  @Test
  void nodeVotesImmediatelyIfItIsNewOrLeasesAreDisabled() {
    assertThat(node(true).step(voteRequest(3, 2, false))).hasSize(1);
    TestNode restarted = node(false);
    restarted.storage.hardState(new HardState(1, 0, 0));
    restarted.restart();
    assertThat(restarted.step(voteRequest(3, 2, false))).hasSize(1);
  }

  @Test
  void followerNeitherCampaignsNorForgetsItsLeaderDuringALease() {
    TestNode follower = node(true);
    follower.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    follower.raw().campaign();
    follower.raw().forgetLeader();
    assertThat(follower.status().role()).isEqualTo(RoleName.FOLLOWER);
    assertThat(follower.status().leader()).isEqualTo(2);
    TestNode unbound = node(false);
    unbound.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    unbound.raw().forgetLeader();
    assertThat(unbound.status().leader()).isZero();
    assertThat(unbound.step(voteRequest(3, 2, false))).hasSize(1);
  }

  @Test
  void leaseReadsAreAnsweredAtOnceWhileThereIsALeaseAndByAQuorumOtherwise() {
    MemoryLogStorage storage = new MemoryLogStorage(ConfState.ofVoters(List.of(1L, 2L, 3L)));
    TestNode leader =
        new TestNode(1, storage, c -> c.withPreVote(false).withReadMode(RaftConfig.ReadMode.LEASE));
    leader.raw().campaign();
    leader.handleReadys();
    leader.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    leader.step(new Message.AppendAccepted(2, 1, 1, 1));
    leader.raw().readIndex(1);
    assertThat(leader.handleReadys()).contains(new Message.Heartbeat(1, 2, 1, 1, 3));
    assertThat(leader.reads).isEmpty();
    leader.step(new Message.HeartbeatResponse(2, 1, 1, 3));
    assertThat(leader.reads).containsExactly(new ReadState(1, 1));
    leader.raw().readIndex(2);
    assertThat(leader.handleReadys()).isEmpty();
    assertThat(leader.reads).contains(new ReadState(2, 1));
    leader.tick(7);
    leader.raw().readIndex(3);
    leader.handleReadys();
    assertThat(leader.reads).doesNotContain(new ReadState(3, 1));
  }

  @Test
  void appendsSuppressVotesLikeHeartbeats() {
    TestNode follower = node(true);
    follower.step(new Message.AppendRequest(2, 1, 1, 0, 0, 0, List.of(Entry.Normal.blank(1, 1))));
    assertThat(follower.step(voteRequest(3, 2, false))).isEmpty();
  }
}
