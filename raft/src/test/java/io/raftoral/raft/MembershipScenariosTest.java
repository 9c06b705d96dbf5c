package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Regression tests for bugs that real Raft implementations had with changes of the membership. Each
 * test name contains the bug's number in {@code raft/scenarios.md}.
 */
@Tag("quick")
class MembershipScenariosTest {
  private static final ConfState THREE_VOTERS = ConfState.ofVoters(List.of(1L, 2L, 3L));

  private static Message.InstallSnapshot snapshot(
      long term, long index, long snapshotTerm, ConfState confState) {
    SnapshotMetadata metadata = new SnapshotMetadata(index, snapshotTerm, confState);
    return new Message.InstallSnapshot(2, 1, term, new Snapshot(metadata, new byte[0]));
  }

  private static ConfChange add(long node) {
    return ConfChange.simple(ConfChange.Kind.ADD_VOTER, node);
  }

  @Test
  void scenario9aCandidateWithAnUnappliedCommittedConfChangeDoesNotCampaign() {
    MemoryLogStorage storage = new MemoryLogStorage(THREE_VOTERS);
    storage.append(
        List.of(
            Entry.Normal.blank(1, 1),
            new Entry.Membership(1, 2, add(4)),
            Entry.Normal.blank(1, 3)));
    storage.hardState(new HardState(1, 0, 3));
    RawNode node = new RawNode(RaftConfig.defaults(1).withPreVote(false), storage, new Random(1));
    node.campaign();
    assertThat(node.status().role()).isEqualTo(RoleName.FOLLOWER);
    Ready ready = node.ready();
    node.applyConfChange(add(4));
    node.advance(ready);
    node.campaign();
    assertThat(node.status().role()).isEqualTo(RoleName.CANDIDATE);
  }

  @Test
  void scenario10rejectedVoteRequestRevealsACommittedMembershipChange() {
    // A completed joint change removed nodes 2 and 3. Node 1 has all entries, but does not know
    // that the change is committed. Node 4 knows but has a shorter log, so node 1 must reject it,
    // and only node 1 can win.
    ConfState joint =
        new ConfState(List.of(1L, 4L), List.of(), THREE_VOTERS.voters(), List.of(), false);
    MemoryLogStorage storage = new MemoryLogStorage(joint);
    storage.append(
        List.of(
            Entry.Normal.blank(1, 1),
            new Entry.Membership(1, 2, ConfChange.leaveJoint()),
            Entry.Normal.blank(1, 3)));
    storage.hardState(new HardState(1, 0, 1));
    TestNode node =
        new TestNode(1, storage, config -> config.withPreVote(false).withCheckQuorum(false));
    node.handleReadys();
    Message.VoteRequest request = new Message.VoteRequest(4, 1, 2, 2, 1, 2, 1, false);
    assertThat(node.step(request)).contains(new Message.VoteResponse(1, 4, 2, false, 1, 1));
    assertThat(node.status().confState()).isEqualTo(ConfState.ofVoters(List.of(1L, 4L)));
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(4, 1, 3, true, 0, 0));
    assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
  }

  @Test
  void scenario10aCandidacyEndsWhenARefusalShowsThatAnotherConfigurationIsInForce() {
    MemoryLogStorage storage = new MemoryLogStorage(THREE_VOTERS);
    storage.append(List.of(Entry.Normal.blank(1, 1), new Entry.Membership(1, 2, add(4))));
    storage.hardState(new HardState(1, 0, 1));
    TestNode node = new TestNode(1, storage, config -> config.withCheckQuorum(false));
    node.handleReadys();
    node.raw().campaign();
    node.handleReadys();
    assertThat(node.status().role()).isEqualTo(RoleName.PRE_CANDIDATE);
    node.step(new Message.PreVoteResponse(2, 1, 1, false, 2, 1));
    assertThat(node.status().role()).isEqualTo(RoleName.FOLLOWER);
    assertThat(node.status().confState().voters()).containsExactly(1L, 2L, 3L, 4L);
  }

  @Test
  void scenario12eachHalfOfAJointConfigurationNeedsItsOwnMajority() {
    MemoryLogStorage storage =
        new MemoryLogStorage(
            new ConfState(List.of(1L, 4L, 5L), List.of(), THREE_VOTERS.voters(), List.of(), false));
    TestNode node =
        new TestNode(1, storage, config -> config.withPreVote(false).withCheckQuorum(false));
    node.raw().campaign();
    node.handleReadys();
    node.step(new Message.VoteResponse(4, 1, 1, true, 0, 0));
    node.step(new Message.VoteResponse(5, 1, 1, true, 0, 0));
    assertThat(node.status().role())
        .as("all incoming voters agree, but only one of the three outgoing voters")
        .isEqualTo(RoleName.CANDIDATE);
    node.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
  }

  @Test
  void scenario14removedNodeCannotDisruptAGroupWithALeader() {
    TestCluster cluster = TestCluster.of(3, config -> config);
    cluster.tick(25);
    long leader = cluster.leader();
    long removed = leader % 3 + 1;
    cluster.isolate(removed);
    cluster.raw(leader).proposeConfChange(ConfChange.simple(ConfChange.Kind.REMOVE, removed));
    cluster.settle();
    long term = cluster.node(leader).status().term();
    cluster.recover();
    cluster.drop(m -> m.to() == removed);
    cluster.tick(100);
    assertThat(cluster.leader()).isEqualTo(leader);
    assertThat(cluster.node(leader).status().term()).isEqualTo(term);
  }

  @Test
  void scenario37membershipChangeCoveredByASnapshotIsIgnored() {
    RawNode node =
        new RawNode(
            RaftConfig.defaults(1).withPreVote(false),
            new MemoryLogStorage(THREE_VOTERS),
            new Random(1));
    Entry.Membership supersededChange = new Entry.Membership(1, 2, add(4));
    node.step(
        new Message.AppendRequest(
            2, 1, 1, 0, 0, 2, List.of(Entry.Normal.blank(1, 1), supersededChange)));
    ConfState newer = ConfState.ofVoters(List.of(1L, 2L, 5L));
    node.step(
        new Message.InstallSnapshot(
            2, 1, 1, new Snapshot(new SnapshotMetadata(9, 1, newer), new byte[0])));
    assertThat(node.applyConfChange(supersededChange)).isEqualTo(newer);
    assertThat(node.applyConfChange(new Entry.Membership(1, 9, add(4)))).isEqualTo(newer);
    assertThat(node.status().confState()).isEqualTo(newer);
    ConfState next = node.applyConfChange(new Entry.Membership(1, 10, add(4)));
    assertThat(next.voters()).containsExactly(1L, 2L, 4L, 5L);
  }

  @Test
  void scenario38nodeAcceptsASnapshotFromBeforeItWasAdded() {
    TestNode node =
        new TestNode(1, new MemoryLogStorage(ConfState.EMPTY), config -> config.withPreVote(false));
    ConfState votersWithoutNode1 = ConfState.ofVoters(List.of(2L, 3L));
    node.step(snapshot(2, 5, 1, votersWithoutNode1));
    assertThat(node.status().confState()).isEqualTo(votersWithoutNode1);
    node.raw().campaign();
    assertThat(node.status().role()).isEqualTo(RoleName.FOLLOWER);
    node.step(
        new Message.AppendRequest(2, 1, 2, 5, 1, 6, List.of(new Entry.Membership(2, 6, add(1)))));
    assertThat(node.status().confState().voters()).containsExactly(1L, 2L, 3L);
  }

  @Test
  void scenario48jointConfigurationIsLeftEvenIfAppliedDuringATransfer() {
    TestCluster cluster =
        TestCluster.of(3, config -> config.withPreVote(false).withCheckQuorum(false));
    cluster.elect(1);
    cluster
        .raw(1)
        .proposeConfChange(
            new ConfChange(
                ConfChange.Transition.JOINT_IMPLICIT,
                List.of(new ConfChange.Change(ConfChange.Kind.ADD_LEARNER, 4))));
    cluster.collect();
    cluster.drop(m -> m instanceof Message.TimeoutNow || m.to() == 3);
    cluster.raw(1).transferLeader(3);
    cluster.settle();
    assertThat(cluster.node(1).status().confState().autoLeave()).isTrue();
    cluster.recover();
    cluster.drop(m -> m instanceof Message.TimeoutNow);
    cluster.tickOnly(1, 10);
    assertThat(cluster.node(1).status().transferee()).isZero();
    assertThat(cluster.node(1).status().confState())
        .isEqualTo(new ConfState(List.of(1L, 2L, 3L), List.of(4L), List.of(), List.of(), false));
  }

  @Test
  void scenario53enteringAJointConfigurationIsDecidedByTheOldMajorityAlone() {
    TestCluster cluster = TestCluster.of(3);
    cluster.elect(1);
    List<ConfChange.Change> changes = new ArrayList<>();
    for (long id = 4; id <= 6; id++) {
      changes.add(new ConfChange.Change(ConfChange.Kind.ADD_VOTER, id));
      changes.add(new ConfChange.Change(ConfChange.Kind.REMOVE, id - 3));
    }
    cluster.raw(1).proposeConfChange(new ConfChange(ConfChange.Transition.AUTO, changes));
    cluster.settle();
    assertThat(cluster.node(1).status().confState().votersOutgoing()).containsExactly(1L, 2L, 3L);
    assertThat(cluster.node(1).status().commit())
        .as("leaving the joint configuration needs the new voters, which are not running")
        .isEqualTo(2);
    for (long id = 4; id <= 6; id++) {
      cluster.add(id, THREE_VOTERS, config -> config.withPreVote(false).withCheckQuorum(false));
    }
    cluster.tick(3);
    assertThat(cluster.node(4).status().confState())
        .isEqualTo(ConfState.ofVoters(List.of(4L, 5L, 6L)));
  }
}
