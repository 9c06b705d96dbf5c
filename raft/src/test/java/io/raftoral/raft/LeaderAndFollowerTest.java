package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfChange.Kind;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.message.Snapshot;
import io.raftoral.raft.message.SnapshotMetadata;
import java.util.List;
import java.util.function.UnaryOperator;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Tests how leaders and followers handle requests, membership and limits, by passing messages to a
 * single node.
 */
class LeaderAndFollowerTest {
  private static final ConfState THREE_VOTERS = ConfState.ofVoters(List.of(1L, 2L, 3L));
  private static final byte[] DATA = {7};

  private static TestNode node(ConfState confState, UnaryOperator<RaftConfig> configure) {
    return new TestNode(
        1,
        new MemoryLogStorage(confState),
        config -> configure.apply(config.withPreVote(false).withCheckQuorum(false)));
  }

  private static TestNode follower() {
    TestNode node = node(THREE_VOTERS, config -> config);
    node.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    return node;
  }

  /** Leads term 1 of nodes 1 to 3, with its blank entry committed. */
  private static TestNode leader(UnaryOperator<RaftConfig> configure) {
    TestNode node = node(THREE_VOTERS, configure);
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    node.step(new Message.AppendAccepted(2, 1, 1, 1));
    return node;
  }

  private static TestNode leader() {
    return leader(config -> config);
  }

  private static ConfChange change(Kind kind, long node) {
    return ConfChange.simple(kind, node);
  }

  @Test
  void followerForwardsLocalRequestsToTheLeader() {
    TestNode node = follower();
    ConfChange change = change(Kind.ADD_VOTER, 4);
    assertThat(node.raw().propose(List.of(DATA))).isEqualTo(new ProposalResult.Forwarded(2));
    assertThat(node.raw().proposeConfChange(change)).isEqualTo(new ProposalResult.Forwarded(2));
    node.raw().transferLeader(3);
    assertThat(node.handleReadys())
        .containsExactly(
            new Message.ForwardedProposal(1, 2, List.of(DATA)),
            new Message.ForwardedConfChange(1, 2, change),
            new Message.ForwardedTransfer(1, 2, 3));
  }

  @Test
  void followerRelaysPeerRequestsButNotBackToTheSender() {
    TestNode node = follower();
    ConfChange change = change(Kind.ADD_VOTER, 4);
    node.raw().step(new Message.ForwardedProposal(3, 1, List.of(DATA)));
    node.raw().step(new Message.ForwardedConfChange(3, 1, change));
    node.raw().step(new Message.ReadIndexRequest(3, 1, 9));
    node.raw().step(new Message.ForwardedTransfer(3, 1, 3));
    assertThat(node.handleReadys())
        .containsExactly(
            new Message.ForwardedProposal(3, 2, List.of(DATA)),
            new Message.ForwardedConfChange(3, 2, change),
            new Message.ReadIndexRequest(3, 2, 9),
            new Message.ForwardedTransfer(3, 2, 3));
    assertThat(node.step(new Message.ReadIndexRequest(2, 1, 9))).isEmpty();
  }

  @Test
  void disablingForwardingDropsProposalsButStillRelaysReads() {
    TestNode node = node(THREE_VOTERS, config -> config.withForwardProposals(false));
    node.step(new Message.Heartbeat(2, 1, 1, 0, 1));
    node.raw().step(new Message.ForwardedProposal(3, 1, List.of(DATA)));
    node.raw().step(new Message.ForwardedConfChange(3, 1, change(Kind.ADD_VOTER, 4)));
    node.raw().step(new Message.ReadIndexRequest(3, 1, 9));
    assertThat(node.handleReadys()).containsExactly(new Message.ReadIndexRequest(3, 2, 9));
  }

  @Test
  void nothingIsForwardedWithoutALeader() {
    TestNode node = node(THREE_VOTERS, config -> config);
    node.raw().step(new Message.ForwardedProposal(3, 1, List.of(DATA)));
    node.raw().transferLeader(2);
    assertThat(node.raw().readIndex(1)).isFalse();
    assertThat(node.handleReadys()).isEmpty();
  }

  @Test
  void candidateIgnoresForwardedRequests() {
    TestNode node = node(THREE_VOTERS, config -> config);
    node.raw().campaign();
    node.handleReadys();
    long term = node.status().term();
    node.raw().step(new Message.ForwardedProposal(3, 1, List.of(DATA)));
    node.raw().step(new Message.ForwardedConfChange(3, 1, change(Kind.ADD_VOTER, 4)));
    node.raw().step(new Message.ReadIndexRequest(3, 1, 9));
    node.raw().step(new Message.ForwardedTransfer(3, 1, 3));
    node.raw().step(new Message.TimeoutNow(3, 1, term));
    node.raw().step(new Message.HeartbeatResponse(3, 1, term, 1));
    node.raw().step(new Message.AppendAccepted(3, 1, term, 0));
    node.raw().transferLeader(2);
    assertThat(node.raw().readIndex(1)).isFalse();
    assertThat(node.raw().hasReady()).isFalse();
    assertThat(node.status().role()).isEqualTo(RoleName.CANDIDATE);
  }

  @Test
  void leaderAcceptsForwardedRequests() {
    TestNode node = leader();
    node.step(new Message.ForwardedProposal(3, 1, List.of(DATA)));
    node.step(new Message.ForwardedConfChange(3, 1, change(Kind.ADD_LEARNER, 4)));
    assertThat(node.status().lastIndex()).isEqualTo(3);
    node.step(new Message.ForwardedTransfer(3, 1, 2));
    assertThat(node.status().transferee()).isEqualTo(2);
    assertThat(node.raw().propose(List.of(DATA)))
        .isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.TRANSFERRING, 1));
  }

  @Test
  void forwardedReadIsConfirmedToItsSender() {
    TestNode node = leader();
    assertThat(node.step(new Message.ReadIndexRequest(3, 1, 9)))
        .containsExactly(
            new Message.Heartbeat(1, 2, 1, 1, 2), new Message.Heartbeat(1, 3, 1, 0, 2));
    assertThat(node.step(new Message.HeartbeatResponse(2, 1, 1, 2)))
        .containsExactly(new Message.ReadIndexResponse(1, 3, 1, 9, 1));
    assertThat(node.step(new Message.HeartbeatResponse(3, 1, 1, 2)))
        .as("node 3 lacks entries, and the read is answered already")
        .noneMatch(m -> m instanceof Message.ReadIndexResponse);
  }

  @Test
  void invalidOrPrematureMembershipChangeIsRejected() {
    TestNode node = node(ConfState.ofVoters(List.of(1L)), config -> config);
    node.raw().campaign();
    node.handleReadys();
    assertThat(node.raw().proposeConfChange(change(Kind.REMOVE, 1)))
        .isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.INVALID_CHANGE, 1));
    assertThat(node.status().lastIndex()).isEqualTo(1);
    assertThat(node.raw().proposeConfChange(change(Kind.ADD_LEARNER, 2)))
        .isEqualTo(new ProposalResult.Appended(1, 2, 2));
    assertThat(node.raw().proposeConfChange(change(Kind.ADD_LEARNER, 3)))
        .isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.CHANGE_PENDING, 1));
  }

  @Test
  void withoutValidationALeaderAcceptsEveryMembershipChange() {
    TestNode node = leader(config -> config.withValidateConfChanges(false));
    node.raw().proposeConfChange(change(Kind.ADD_VOTER, 4));
    assertThat(node.raw().proposeConfChange(change(Kind.ADD_VOTER, 5)))
        .isEqualTo(new ProposalResult.Appended(1, 3, 3));
  }

  @Test
  void removedLeaderThatDoesNotStepDownRejectsProposals() {
    TestNode node = leader(config -> config.withStepDownOnRemoval(false));
    node.raw().proposeConfChange(change(Kind.REMOVE, 1));
    node.handleReadys();
    node.step(new Message.AppendAccepted(2, 1, 1, 2));
    assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
    assertThat(node.status().peers()).extracting(Status.Peer::node).containsExactly(2L, 3L);
    assertThat(node.raw().propose(List.of(DATA)))
        .isEqualTo(new ProposalResult.Refused(ProposalResult.Reason.NOT_A_MEMBER, 1));
  }

  @Test
  void aNewMemberIsSentMissingEntriesImmediately() {
    TestNode node = leader();
    node.raw().proposeConfChange(change(Kind.ADD_LEARNER, 4));
    node.handleReadys();
    assertThat(node.step(new Message.AppendAccepted(2, 1, 1, 2)))
        .anyMatch(m ->
            m instanceof Message.AppendRequest append
                && append.to() == 4
                && !append.entries().isEmpty());
    assertThat(node.status().peers().get(3))
        .isEqualTo(new Status.Peer(4, Status.Replication.PROBE, 0, 2, true, true, 0, true, 0, 0));
  }

  @Test
  void shrinkingTheQuorumCommitsPendingEntries() {
    TestNode node = leader();
    node.raw().proposeConfChange(change(Kind.REMOVE, 3));
    node.raw().propose(List.of(DATA));
    node.handleReadys();
    node.step(new Message.AppendAccepted(2, 1, 1, 2));
    node.raw().proposeConfChange(change(Kind.REMOVE, 2));
    node.handleReadys();
    assertThat(node.status().commit()).isEqualTo(2);
    node.step(new Message.AppendAccepted(2, 1, 1, 4));
    assertThat(node.status().commit()).isEqualTo(4);
    assertThat(node.raw().propose(List.of(DATA))).isInstanceOf(ProposalResult.Appended.class);
    node.handleReadys();
    assertThat(node.status().commit()).as("node 1 decides alone").isEqualTo(5);
  }

  @Test
  void aTransferIsGivenUpIfTheTransfereeIsRemoved() {
    TestNode node = leader();
    node.raw().proposeConfChange(change(Kind.REMOVE, 3));
    node.raw().transferLeader(3);
    node.handleReadys();
    assertThat(node.status().transferee()).isEqualTo(3);
    node.step(new Message.AppendAccepted(2, 1, 1, 2));
    assertThat(node.status().transferee()).isZero();
    assertThat(node.raw().propose(List.of(DATA))).isInstanceOf(ProposalResult.Appended.class);
  }

  @Test
  void leadershipIsTransferredOnlyToAnotherVoter() {
    TestNode node = leader();
    node.raw().proposeConfChange(change(Kind.ADD_LEARNER, 4));
    node.handleReadys();
    node.step(new Message.AppendAccepted(2, 1, 1, 2));
    for (long target : List.of(1L, 4L, 9L)) {
      node.raw().transferLeader(target);
      assertThat(node.status().transferee()).isZero();
    }
    node.raw().transferLeader(3);
    node.raw().transferLeader(2);
    assertThat(node.status().transferee()).as("the later transfer request wins").isEqualTo(2);
    node.raw().transferLeader(1);
    assertThat(node.status().transferee())
        .as("a transfer to the leader itself aborts the pending transfer")
        .isZero();
  }

  @Test
  void readsThatWaitAreBounded() {
    TestNode node = node(THREE_VOTERS, config -> config);
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    int acceptedReads = 0;
    while (node.raw().readIndex(acceptedReads)) {
      acceptedReads++;
    }
    assertThat(acceptedReads).isEqualTo(1 << 16);
    node.step(new Message.AppendAccepted(2, 1, 1, 1));
    assertThat(node.raw().readIndex(0)).isFalse();
    node.step(new Message.HeartbeatResponse(2, 1, 1, acceptedReads + 1));
    assertThat(node.reads).hasSize(acceptedReads);
    assertThat(node.raw().readIndex(0)).isTrue();
  }

  @Test
  void forwardedReadsAreBoundedAndTheOldestIsForgotten() {
    TestNode node = follower();
    for (int i = 0; i <= 4096; i++) {
      assertThat(node.raw().readIndex(i)).isTrue();
    }
    List<Message> requests = node.handleReadys();
    answer(node, requests.getFirst());
    assertThat(node.reads).isEmpty();
    answer(node, requests.get(1));
    answer(node, requests.get(1));
    answer(node, requests.getLast());
    assertThat(node.reads).containsExactly(new ReadState(1, 5), new ReadState(4096, 5));
  }

  private static void answer(TestNode node, Message request) {
    long ticket = ((Message.ReadIndexRequest) request).context();
    node.step(new Message.ReadIndexResponse(2, 1, 1, ticket, 5));
  }

  @Test
  void leaderIgnoresNonMembersAndMessagesForOtherRoles() {
    TestNode node = leader();
    Status before = node.status();
    node.raw().step(new Message.AppendAccepted(9, 1, 1, 1));
    node.raw().step(new Message.AppendRejected(9, 1, 1, 1, 0, 0));
    node.raw().step(new Message.HeartbeatResponse(9, 1, 1, 1));
    node.raw().step(new Message.VoteResponse(3, 1, 1, true, 0, 0));
    node.raw().step(new Message.TimeoutNow(3, 1, 1));
    node.raw().step(new Message.ReadIndexResponse(3, 1, 1, 1, 1));
    node.raw().reportSnapshot(9, true);
    node.raw().reportUnreachable(9);
    node.raw().reportSnapshot(2, true);
    assertThat(node.raw().hasReady()).isFalse();
    assertThat(node.status()).isEqualTo(before);
  }

  @Test
  void leaderStepsDownOnlyWhenItsQuorumIsUnresponsive() {
    TestNode node = leader(config -> config.withCheckQuorum(true));
    for (int i = 0; i < 5; i++) {
      node.tick(9);
      node.step(new Message.HeartbeatResponse(3, 1, 1, 1));
      node.tick(1);
      assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
    }
    node.tick(10);
    assertThat(node.status().role()).isEqualTo(RoleName.FOLLOWER);
    assertThat(node.status().term()).isEqualTo(1);
  }

  @Test
  void leadershipTransfersDoNotPostponeTheQuorumCheck() {
    // Bit i of the schedule starts a transfer before tick i, to alternating targets.
    for (int schedule = 0; schedule < 1 << 10; schedule++) {
      TestNode node = leader(config -> config.withCheckQuorum(true));
      node.step(new Message.HeartbeatResponse(3, 1, 1, 1));
      node.tick(10);
      for (int tick = 0; tick < 10; tick++) {
        assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
        if ((schedule & (1 << tick)) != 0) {
          node.raw().transferLeader(node.status().transferee() == 2 ? 3 : 2);
        }
        node.tick(1);
      }
      assertThat(node.status().role()).as("schedule %d", schedule).isEqualTo(RoleName.FOLLOWER);
    }
  }

  @Test
  void appendsAreSplitAtTheSizeLimit() {
    TestNode node = leader(config -> config.withMaxSizePerMessageBytes(60));
    node.raw().propose(List.of(DATA, DATA, DATA));
    assertThat(entryCountsSentToNode2(node.handleReadys())).containsExactly(2);
    assertThat(node.status().peers().get(1).inFlightBytes())
        .isEqualTo(2L * new Entry.Normal(1, 1, DATA).sizeBytes());
    assertThat(entryCountsSentToNode2(node.step(new Message.AppendAccepted(2, 1, 1, 3))))
        .as("what is left goes out with the new commit index")
        .containsExactly(1);
  }

  private static List<Integer> entryCountsSentToNode2(List<Message> sent) {
    return sent.stream()
        .filter(m -> m.to() == 2)
        .map(m -> ((Message.AppendRequest) m).entries().size())
        .toList();
  }

  @Test
  void aTransfereeThatCatchesUpIsToldToCampaign() {
    TestNode node = leader();
    node.raw().transferLeader(3);
    node.handleReadys();
    assertThat(node.step(new Message.AppendAccepted(2, 1, 1, 1))).isEmpty();
    assertThat(node.step(new Message.AppendAccepted(3, 1, 1, 1)))
        .contains(new Message.TimeoutNow(1, 3, 1));
  }

  @Test
  void snapshotIsSentToAResponsiveMemberOnceAvailable() {
    TestNode node = leader();
    node.raw().propose(List.of(DATA));
    node.handleReadys();
    node.step(new Message.AppendAccepted(2, 1, 1, 2));
    node.storage.compact(2);
    // Node 3 has not responded yet, and its log ends before the compacted index.
    assertThat(node.step(new Message.AppendRejected(3, 1, 1, 1, 0, 0)))
        .as("a stale rejection is ignored")
        .isEmpty();
    node.raw().reportUnreachable(3);
    assertThat(node.step(new Message.HeartbeatResponse(3, 1, 1, 1)))
        .as("no snapshot has been created yet")
        .isEmpty();
    node.storage.createSnapshot(2, THREE_VOTERS, new byte[0]);
    assertThat(node.step(new Message.HeartbeatResponse(3, 1, 1, 1)))
        .singleElement()
        .isInstanceOf(Message.InstallSnapshot.class);
    assertThat(node.status().peers().get(2).replication()).isEqualTo(Status.Replication.SNAPSHOT);
  }

  @Test
  void unresponsiveMemberGetsNoSnapshotUntilItResponds() {
    TestNode node = leader(config -> config.withCheckQuorum(true));
    node.step(new Message.AppendAccepted(3, 1, 1, 1));
    node.raw().propose(List.of(DATA, DATA));
    node.handleReadys();
    node.step(new Message.AppendAccepted(2, 1, 1, 3));
    node.compact();
    node.raw().reportUnreachable(3);
    node.tick(10);
    node.raw().propose(List.of(DATA));
    assertThat(node.handleReadys()).isNotEmpty().allMatch(message -> message.to() == 2);
    assertThat(node.step(new Message.HeartbeatResponse(3, 1, 1, 1)))
        .singleElement()
        .isInstanceOf(Message.InstallSnapshot.class);
  }

  @Test
  void leadersAndPreCandidatesOfAnOlderTermLearnOfTheNewerOneWhateverTheFlags() {
    Message.AppendRequest append = new Message.AppendRequest(2, 1, 1, 0, 0, 0, List.of());
    Message.Heartbeat heartbeat = new Message.Heartbeat(2, 1, 1, 0, 1);
    TestNode plain = node(THREE_VOTERS, config -> config);
    TestNode preVoteNode = node(THREE_VOTERS, config -> config.withPreVote(true));
    TestNode checkQuorumNode = node(THREE_VOTERS, config -> config.withCheckQuorum(true));
    for (TestNode node : List.of(plain, preVoteNode, checkQuorumNode)) {
      node.step(new Message.Heartbeat(3, 1, 5, 0, 1));
      assertThat(node.step(append)).containsExactly(new Message.AppendAccepted(1, 2, 5, 0));
      assertThat(node.step(heartbeat)).containsExactly(new Message.AppendAccepted(1, 2, 5, 0));
    }
    assertThat(checkQuorumNode.step(new Message.PreVoteRequest(2, 1, 1, 0, 0, 0, 0)))
        .containsExactly(new Message.PreVoteResponse(1, 2, 5, false, 0, 0));
    assertThat(checkQuorumNode.step(new Message.VoteRequest(2, 1, 1, 0, 0, 0, 0, false))).isEmpty();
  }

  @Test
  void preVoteIsGrantedForANewerTermOrToTheCandidateAlreadyVotedFor() {
    TestNode node = node(THREE_VOTERS, config -> config);
    node.step(new Message.VoteRequest(2, 1, 3, 0, 0, 0, 0, false));
    assertThat(node.step(new Message.PreVoteRequest(3, 1, 3, 0, 0, 0, 0)))
        .as("the vote of term 3 is given")
        .containsExactly(new Message.PreVoteResponse(1, 3, 3, false, 0, 0));
    assertThat(node.step(new Message.PreVoteRequest(2, 1, 3, 0, 0, 0, 0)))
        .containsExactly(new Message.PreVoteResponse(1, 2, 3, true, 0, 0));
    assertThat(node.step(new Message.PreVoteRequest(3, 1, 4, 0, 0, 0, 0)))
        .containsExactly(new Message.PreVoteResponse(1, 3, 4, true, 0, 0));
    assertThat(node.status().term()).isEqualTo(3);
    assertThat(node.status().vote()).isEqualTo(2);
    node.step(new Message.AppendRequest(2, 1, 3, 0, 0, 0, List.of(Entry.Normal.blank(3, 1))));
    assertThat(node.step(new Message.PreVoteRequest(3, 1, 4, 0, 0, 0, 0)))
        .as("the candidate's log is shorter")
        .containsExactly(new Message.PreVoteResponse(1, 3, 3, false, 0, 0));
    assertThat(node.step(new Message.PreVoteRequest(3, 1, 3, 1, 3, 0, 0)))
        .as("the leader of term 3 is known")
        .containsExactly(new Message.PreVoteResponse(1, 3, 3, false, 0, 0));
  }

  static List<ConfState> configurations() {
    return List.of(
        ConfState.ofVoters(List.of(1L)),
        new ConfState(List.of(2L, 3L), List.of(1L, 4L), List.of(), List.of(), false),
        new ConfState(List.of(1L, 4L), List.of(), List.of(1L, 2L, 3L), List.of(), false),
        new ConfState(List.of(2L, 4L), List.of(5L), List.of(1L, 2L, 3L), List.of(1L, 3L), true));
  }

  @ParameterizedTest
  @MethodSource("configurations")
  void snapshotRestoresItsConfiguration(ConfState confState) {
    TestNode node = follower();
    Snapshot snapshot = new Snapshot(new SnapshotMetadata(9, 1, confState), new byte[0]);
    node.step(new Message.InstallSnapshot(2, 1, node.status().term(), snapshot));
    assertThat(node.status().confState()).isEqualTo(confState);
    node.crash();
    node.restart();
    assertThat(node.status().confState()).isEqualTo(confState);
  }
}
