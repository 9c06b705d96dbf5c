package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.HardState;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

/**
 * Tests edge cases that larger scenarios miss: the state that a role change resets, and the effects
 * of individual responses.
 */
class RoleChangesAndResponsesTest {

  private static RaftConfig basicRaft(RaftConfig config) {
    return config.withPreVote(false).withCheckQuorum(false);
  }

  /** Returns node 1 of a group with this many voters. Its log has entries of these terms. */
  private static TestNode node(int voters, UnaryOperator<RaftConfig> configure, long... terms) {
    List<Long> members = LongStream.rangeClosed(1, voters).boxed().toList();
    MemoryLogStorage storage = new MemoryLogStorage(ConfState.ofVoters(members));
    List<Entry> entries = new ArrayList<>();
    for (long term : terms) {
      entries.add(new Entry.Normal(term, entries.size() + 1, new byte[1]));
    }
    storage.append(entries);
    storage.hardState(new HardState(terms.length == 0 ? 0 : terms[terms.length - 1], 0, 0));
    return new TestNode(1, storage, configure);
  }

  /**
   * Returns node 1 as the leader, after the smallest possible majority has acknowledged its first
   * entry.
   */
  private static TestNode leader(int voters, UnaryOperator<RaftConfig> configure, long... terms) {
    TestNode node = node(voters, configure, terms);
    node.raw().campaign();
    node.handleReadys();
    for (long voter = 2; voter <= voters / 2 + 1; voter++) {
      node.step(new Message.VoteResponse(voter, 1, node.status().term(), true, 0, 0));
    }
    for (long voter = 2; voter <= voters / 2 + 1; voter++) {
      acknowledgeAppend(node, voter, node.status().lastIndex());
    }
    assertThat(node.status().commit()).isEqualTo(terms.length + 1L);
    return node;
  }

  private static List<Message> acknowledgeAppend(TestNode node, long from, long match) {
    return node.step(new Message.AppendAccepted(from, 1, node.status().term(), match));
  }

  private static Status.Peer peer(TestNode node, long id) {
    return node.status().peers().stream()
        .filter(peer -> peer.node() == id)
        .findFirst()
        .orElseThrow();
  }

  @Test
  void newTermResetsTheElectionTimer() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft, 1, 1);
    node.raw().fixElectionTimeout(10);
    node.tick(9);
    node.step(new Message.VoteRequest(2, 1, 2, 1, 1, 0, 0, false));
    node.tick(9);
    assertThat(node.status().role())
        .as("the timer was reset although the vote was rejected")
        .isEqualTo(RoleName.FOLLOWER);
    node.tick(1);
    assertThat(node.status().role()).isEqualTo(RoleName.CANDIDATE);
  }

  @Test
  void campaigningResetsTheElectionTimer() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft);
    node.raw().fixElectionTimeout(10);
    node.tick(9);
    node.raw().campaign();
    node.tick(9);
    assertThat(node.status().term()).isEqualTo(1);
    node.tick(1);
    assertThat(node.status().term()).isEqualTo(2);
  }

  @Test
  void aNewLeaderHasAWholeElectionTimeoutToHearFromItsQuorum() {
    TestNode node = node(3, config -> config.withPreVote(false));
    node.raw().fixElectionTimeout(20);
    node.raw().campaign();
    node.tick(9);
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    node.tick(9);
    assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
    node.tick(1);
    assertThat(node.status().role()).isEqualTo(RoleName.FOLLOWER);
  }

  @Test
  void leaderCountsItsOldEntriesImmediatelyAndNewOnesOnceDurable() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft, 1, 1);
    node.raw().campaign();
    node.handleReadys();
    node.raw().step(new Message.VoteResponse(2, 1, 2, true, 0, 0));
    Status.Peer self = peer(node, 1);
    assertThat(self.replication()).isEqualTo(Status.Replication.REPLICATE);
    assertThat(self.match()).isEqualTo(2);
    assertThat(self.next()).isEqualTo(3);
    assertThat(self.recentlyActive()).isTrue();
    node.handleReadys();
    assertThat(peer(node, 1).match()).isEqualTo(3);
    assertThat(node.status().commit()).isZero();
  }

  @Test
  void leaderChangeAloneProducesAReady() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft);
    node.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    assertThat(node.raw().hasReady()).isFalse();
    node.raw().forgetLeader();
    assertThat(node.raw().hasReady()).isTrue();
    assertThat(node.raw().ready().softState()).isEqualTo(new SoftState(0, RoleName.FOLLOWER));
  }

  @Test
  void snapshotIdentifiesTheLeader() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft);
    node.step(new Message.VoteRequest(3, 1, 1, 0, 0, 0, 0, false));
    assertThat(node.status().leader()).isZero();
    node.step(new Message.InstallSnapshot(3, 1, 1, snapshot(4, 1)));
    assertThat(node.status().leader()).isEqualTo(3);
  }

  @Test
  void lostTermIsDetectedWithASingleEntryLog() {
    MemoryLogStorage storage = new MemoryLogStorage(ConfState.ofVoters(List.of(1L)));
    storage.append(List.of(Entry.Normal.blank(5, 1)));
    storage.hardState(new HardState(4, 0, 0));
    assertThatThrownBy(() -> new RawNode(RaftConfig.defaults(1), storage, new Random(1)))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessage(
            "node 1, term 4, index 1: the log ends in term 5: the storage lost the term it had acknowledged");
  }

  @Test
  void rejectedVoteCountsButDoesNotCommitNormalEntries() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft, 1, 1);
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(2, 1, 2, false, 1, 1));
    assertThat(node.status().role()).isEqualTo(RoleName.CANDIDATE);
    node.step(new Message.VoteResponse(3, 1, 2, false, 2, 1));
    assertThat(node.status().commit())
        .as("a voter's commit index is adopted only if it commits a membership change")
        .isZero();
    assertThat(node.status().role()).as("two of three refused").isEqualTo(RoleName.FOLLOWER);
  }

  @Test
  void followerWithALiveLeaderIgnoresVoteRequests() {
    TestNode node = node(3, config -> config.withPreVote(false));
    node.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    assertThat(node.step(new Message.VoteRequest(3, 1, 2, 9, 1, 0, 0, false))).isEmpty();
    assertThat(node.status().term()).isEqualTo(1);
  }

  @Test
  void preVoteForTheCurrentTermDependsOnTheExistingVote() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft, 1);
    Message.PreVoteRequest request = new Message.PreVoteRequest(3, 1, 1, 1, 1, 0, 0);
    assertThat(node.step(request))
        .containsExactly(new Message.PreVoteResponse(1, 3, 1, true, 0, 0));
    node.step(new Message.VoteRequest(2, 1, 1, 1, 1, 0, 0, false));
    assertThat(node.step(request))
        .containsExactly(new Message.PreVoteResponse(1, 3, 1, false, 0, 0));
  }

  @Test
  void anEmptyAppendAtTheBeginningOfTheLogIsAccepted() {
    assertThat(
            node(3, RoleChangesAndResponsesTest::basicRaft)
                .step(new Message.AppendRequest(2, 1, 1, 0, 0, 0, List.of())))
        .containsExactly(new Message.AppendAccepted(1, 2, 1, 0));
  }

  @Test
  void snapshotOfKnownEntriesIsAcknowledgedOnlyUpToItsIndex() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft, 1, 1, 1, 1, 1);
    assertThat(node.step(new Message.InstallSnapshot(2, 1, 2, snapshot(3, 1))))
        .as("entries after the snapshot may differ from the leader's")
        .containsExactly(new Message.AppendAccepted(1, 2, 2, 3));
    assertThat(node.status().lastIndex()).isEqualTo(5);
  }

  private static Snapshot snapshot(long index, long term) {
    return new Snapshot(
        new SnapshotMetadata(index, term, ConfState.ofVoters(List.of(1L, 2L, 3L))), new byte[0]);
  }

  @Test
  void caughtUpMemberLeavesProbingAfterItsAcknowledgement() {
    TestNode node = leader(3, RoleChangesAndResponsesTest::basicRaft);
    node.raw().reportUnreachable(2);
    assertThat(peer(node, 2).replication()).isEqualTo(Status.Replication.PROBE);
    acknowledgeAppend(node, 2, 0);
    assertThat(peer(node, 2).replication())
        .as("a stale acknowledgement does not end probing")
        .isEqualTo(Status.Replication.PROBE);
    acknowledgeAppend(node, 2, 1);
    assertThat(peer(node, 2).replication()).isEqualTo(Status.Replication.REPLICATE);
  }

  @Test
  void heartbeatResponseTriggersAProbeOfACaughtUpMember() {
    TestNode node = leader(3, RoleChangesAndResponsesTest::basicRaft);
    node.raw().reportUnreachable(2);
    assertThat(node.step(new Message.HeartbeatResponse(2, 1, 1, 1)))
        .containsExactly(new Message.AppendRequest(1, 2, 1, 1, 1, 1, List.of()));
  }

  @Test
  void duplicateAcknowledgementDoesNotResendTimeoutNow() {
    TestNode node = leader(3, RoleChangesAndResponsesTest::basicRaft);
    node.raw().transferLeader(2);
    assertThat(node.handleReadys()).containsExactly(new Message.TimeoutNow(1, 2, 1));
    assertThat(acknowledgeAppend(node, 2, 1)).isEmpty();
  }

  @Test
  void aTransferHasAWholeElectionTimeout() {
    TestNode node = leader(3, RoleChangesAndResponsesTest::basicRaft);
    node.tick(9);
    node.raw().transferLeader(2);
    node.tick(9);
    assertThat(node.status().transferee()).isEqualTo(2);
    node.tick(1);
    assertThat(node.status().transferee()).isZero();
  }

  @Test
  void heartbeatUpdatesTheSentCommitIndex() {
    TestNode node = leader(3, RoleChangesAndResponsesTest::basicRaft);
    acknowledgeAppend(node, 3, 1);
    node.raw().propose(List.of(new byte[1]));
    node.handleReadys();
    acknowledgeAppend(node, 2, 2);
    // The append that tells node 3 of commit index 2 is lost. The heartbeat carries only commit
    // index 1.
    node.tick(1);
    assertThat(acknowledgeAppend(node, 3, 2))
        .containsExactly(new Message.AppendRequest(1, 3, 1, 2, 1, 2, List.of()));
  }

  @Test
  void aRejectionHintWithoutATermIsUsedUnchanged() {
    TestNode node = leader(3, RoleChangesAndResponsesTest::basicRaft, 1, 1, 1, 1);
    List<Message> sent = node.step(new Message.AppendRejected(3, 1, 2, 4, 2, 0));
    assertThat(sent)
        .singleElement()
        .isInstanceOfSatisfying(
            Message.AppendRequest.class, append -> assertThat(append.prevIndex()).isEqualTo(2));
  }

  @Test
  void aReadIsReleasedWhenASmallerQuorumHasConfirmedIt() {
    TestNode node = leader(4, RoleChangesAndResponsesTest::basicRaft);
    node.raw().proposeConfChange(ConfChange.simple(ConfChange.Kind.REMOVE, 4));
    node.handleReadys();
    node.raw().readIndex(7);
    List<Message> heartbeats = node.handleReadys();
    long round = ((Message.Heartbeat) heartbeats.getFirst()).round();
    node.step(new Message.HeartbeatResponse(2, 1, 1, round));
    assertThat(node.reads).as("two of four voters are not a quorum").isEmpty();
    acknowledgeAppend(node, 2, 2);
    acknowledgeAppend(node, 3, 2);
    assertThat(node.reads)
        .as("two of three voters are a quorum")
        .containsExactly(new ReadState(7, 1));
  }

  @Test
  void parkedReadResumesWhenASmallerQuorumCommitsTheFirstEntry() {
    TestNode node = node(3, RoleChangesAndResponsesTest::basicRaft);
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    node.raw().readIndex(7);
    node.raw().applyConfChange(ConfChange.simple(ConfChange.Kind.REMOVE, 2));
    node.handleReadys();
    assertThat(node.reads).as("only one of two voters has the leader's first entry").isEmpty();
    node.raw().applyConfChange(ConfChange.simple(ConfChange.Kind.REMOVE, 3));
    node.handleReadys();
    assertThat(node.reads).containsExactly(new ReadState(7, 1));
  }

  @Test
  void removedLeaderCannotConfirmReadsAlone() {
    TestNode node = leader(2, config -> basicRaft(config).withStepDownOnRemoval(false));
    node.raw().proposeConfChange(ConfChange.simple(ConfChange.Kind.REMOVE, 1));
    node.handleReadys();
    acknowledgeAppend(node, 2, 2);
    assertThat(node.status().confState().voters()).containsExactly(2L);
    node.raw().readIndex(7);
    node.handleReadys();
    assertThat(node.reads).isEmpty();
    assertThat(node.raw().proposeConfChange(ConfChange.simple(ConfChange.Kind.ADD_VOTER, 1)))
        .isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.NOT_A_MEMBER, 1));
  }

  @Test
  void theLimitOnUncommittedBytesMayBeReachedButNotExceeded() {
    TestNode node = leader(3, config -> basicRaft(config).withMaxUncommittedSizeBytes(20));
    assertThat(node.raw().propose(List.of(new byte[8])))
        .isInstanceOf(ProposalResult.Appended.class);
    assertThat(node.raw().propose(List.of(new byte[12])))
        .isInstanceOf(ProposalResult.Appended.class);
    assertThat(node.raw().propose(List.of(new byte[1]))).isInstanceOf(ProposalResult.Refused.class);
    assertThat(node.raw().proposeConfChange(ConfChange.simple(ConfChange.Kind.ADD_LEARNER, 9)))
        .as("a membership change counts towards the limit")
        .isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.OVERLOADED, 1));
    assertThat(node.raw().propose(List.of(new byte[0])))
        .as("an empty proposal does not count towards the limit")
        .isInstanceOf(ProposalResult.Appended.class);
  }

  @Test
  void oversizedProposalIsAcceptedAloneAndEmptyProposalsAlways() {
    TestNode node = leader(3, config -> basicRaft(config).withMaxUncommittedSizeBytes(20));
    assertThat(node.raw().propose(List.of(new byte[100])))
        .isInstanceOf(ProposalResult.Appended.class);
    assertThat(node.raw().propose(List.of(new byte[1]))).isInstanceOf(ProposalResult.Refused.class);
    assertThat(node.raw().propose(List.of(new byte[0])))
        .isInstanceOf(ProposalResult.Appended.class);
  }

  @Test
  void theMarginOfALeaseIsRoundedUp() {
    TestNode node = node(3, config -> config.withTicks(25, 1).withLeaderLease(true));
    assertThat(node.raw().leaseDurationTicks()).isEqualTo(25 - 3 - 3);
  }

  @Test
  void aPreVoteThatIsRefusedStillTellsThatAMembershipChangeIsCommitted() {
    MemoryLogStorage storage = new MemoryLogStorage(ConfState.ofVoters(List.of(1L, 2L, 3L)));
    storage.append(
        List.of(
            new Entry.Membership(1, 1, ConfChange.simple(ConfChange.Kind.REMOVE, 3)),
            new Entry.Normal(1, 2, new byte[1])));
    storage.hardState(new HardState(1, 0, 0));
    TestNode node = new TestNode(1, storage, RoleChangesAndResponsesTest::basicRaft);
    node.step(new Message.PreVoteRequest(2, 1, 2, 1, 1, 1, 1));
    assertThat(node.status().commit()).isEqualTo(1);
  }

  @Test
  void applyConfChangeReturnsTheNewConfiguration() {
    ConfChange change = ConfChange.simple(ConfChange.Kind.ADD_VOTER, 4);
    assertThat(
            node(3, RoleChangesAndResponsesTest::basicRaft).raw().applyConfChange(change).voters())
        .containsExactly(1L, 2L, 3L, 4L);
  }
}
