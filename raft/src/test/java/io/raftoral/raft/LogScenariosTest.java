package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.log.LogStorage;
import io.raftoral.raft.log.MemoryLogStorage;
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
 * Regression tests for bugs that real Raft implementations had with log, snapshots, storage and
 * reads. Each test name contains the bug's number in {@code raft/scenarios.md}.
 */
@Tag("quick")
class LogScenariosTest {
  private static final ConfState THREE_VOTERS = ConfState.ofVoters(List.of(1L, 2L, 3L));

  private static Message.InstallSnapshot snapshot(
      long term, long index, long snapshotTerm, ConfState confState) {
    SnapshotMetadata metadata = new SnapshotMetadata(index, snapshotTerm, confState);
    return new Message.InstallSnapshot(2, 1, term, new Snapshot(metadata, new byte[0]));
  }

  @Test
  void scenario3acknowledgedEntriesSurviveTheLossOfUnsyncedWrites() {
    TestCluster cluster = TestCluster.of(3);
    cluster.elect(1);
    // Only the leader learns that the entry is committed, and it is not restarted.
    cluster.drop(m -> m instanceof Message.AppendRequest append && append.entries().isEmpty());
    cluster.propose(1, "a");
    assertThat(cluster.node(1).applied).containsExactly("a");
    cluster.recover();
    cluster.nodes.values().forEach(TestNode::crash);
    cluster.node(2).restart();
    cluster.node(3).restart();
    cluster.elect(3);
    assertThat(cluster.node(3).applied).containsExactly("a");
  }

  @Test
  void scenario16and17reusedContextsAndLateResponsesDoNotConfirmLaterReads() {
    TestCluster cluster = TestCluster.of(3);
    cluster.elect(1);
    cluster.raw(2).readIndex(5);
    cluster.collect();
    List<Message> delayedResponses = new ArrayList<>();
    cluster.drop(m -> m instanceof Message.ReadIndexResponse && delayedResponses.add(m));
    cluster.settle();
    cluster.recover();
    assertThat(delayedResponses).hasSize(1);
    cluster.propose(1, "a");
    cluster.node(2).crash();
    cluster.node(2).restart();
    cluster.tick(1);
    // Reuse the context after the restart, and then deliver the response to the first read.
    cluster.raw(2).readIndex(5);
    cluster.node(2).raw().step(delayedResponses.getFirst());
    cluster.collect();
    assertThat(cluster.node(2).reads).isEmpty();
    cluster.settle();
    assertThat(cluster.node(2).reads).containsExactly(new ReadState(5, 2));
  }

  @Test
  void scenario21aSingleNodeAnswersNoReadAfterARestartBeforeItHasCommittedInItsTerm() {
    MemoryLogStorage storage = new MemoryLogStorage(ConfState.ofVoters(List.of(1L)));
    storage.append(List.of(Entry.Normal.blank(1, 1), new Entry.Normal(1, 2, new byte[] {1})));
    storage.hardState(new HardState(1, 1, 1));
    RawNode node = new RawNode(RaftConfig.defaults(1).withPreVote(false), storage, new Random(1));
    Ready early = node.ready();
    node.advance(early);
    node.campaign();
    node.persisted(node.ready().number());
    assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
    assertThat(node.readIndex(1)).isTrue();
    Ready ready = node.ready();
    assertThat(ready.readStates())
        .as("entry 2 was acknowledged to a client before the crash")
        .isEmpty();
    storage.write(ready.hardState(), null, ready.entries());
    node.persisted(ready.number());
    assertThat(node.ready().readStates()).containsExactly(new ReadState(1, 3));
  }

  @Test
  void scenario31anAppendCommitsNoMoreThanItHasVerifiedEvenIfItIsEmpty() {
    TestNode node = TestNode.follower(1, 1, 1);
    assertThat(node.step(new Message.AppendRequest(2, 1, 2, 1, 1, 3, List.of())))
        .containsExactly(new Message.AppendAccepted(1, 2, 2, 1));
    assertThat(node.status().commit())
        .as("entries 2 and 3 may differ from the leader's")
        .isEqualTo(1);
  }

  @Test
  void scenario33anAppendWhosePreviousEntryWasCompactedIsNoConflict() {
    TestNode node = TestNode.follower(1, 1, 1);
    node.step(new Message.Heartbeat(2, 1, 1, 3, 1));
    node.compact();
    assertThat(
            node.step(
                new Message.AppendRequest(2, 1, 1, 1, 1, 3, List.of(Entry.Normal.blank(1, 2)))))
        .containsExactly(new Message.AppendAccepted(1, 2, 1, 3));
    assertThat(node.status().lastIndex()).isEqualTo(3);
  }

  @Test
  void scenario34snapshotOfKnownEntriesDoesNotReplaceTheLog() {
    TestNode node = TestNode.follower(1, 1, 1);
    node.step(new Message.Heartbeat(2, 1, 1, 2, 1));
    assertThat(node.step(snapshot(1, 1, 1, THREE_VOTERS)))
        .containsExactly(new Message.AppendAccepted(1, 2, 1, 2));
    assertThat(node.step(snapshot(1, 3, 1, THREE_VOTERS)))
        .contains(new Message.AppendAccepted(1, 2, 1, 3));
    assertThat(node.status().commit())
        .as("the log contains the snapshot: it is committed, not replaced")
        .isEqualTo(3);
    assertThat(node.terms()).hasSize(3);
    node.step(snapshot(2, 3, 2, THREE_VOTERS));
    assertThat(node.status().lastTerm())
        .as("a snapshot that conflicts with committed entries is ignored")
        .isEqualTo(1);
  }

  @Test
  void scenario35aSnapshotReplacesAConflictingTail() {
    TestNode node = TestNode.follower(1, 2, 2, 2, 2);
    node.step(snapshot(3, 3, 3, THREE_VOTERS));
    assertThat(node.status().lastIndex()).isEqualTo(3);
    assertThat(node.status().lastTerm()).isEqualTo(3);
    assertThat(node.terms()).isEmpty();
    assertThat(
            node.step(
                new Message.AppendRequest(2, 1, 3, 3, 3, 4, List.of(Entry.Normal.blank(3, 4)))))
        .contains(new Message.AppendAccepted(1, 2, 3, 4));
  }

  @Test
  void scenario39aStateMachineAheadOfTheCommitIndexRaisesIt() {
    TestNode node = TestNode.follower(1, 1, 1);
    RawNode raw =
        new RawNode(RaftConfig.defaults(1).withAppliedIndex(2), node.storage, new Random(1));
    assertThat(raw.status().commit()).isEqualTo(2);
    assertThat(raw.status().applied()).isEqualTo(2);
  }

  @Test
  void scenario39and41aLogThatLacksWhatWasAppliedOrCommittedIsRefused() {
    TestNode node = TestNode.follower(1, 1, 1);
    assertThatThrownBy(() ->
            new RawNode(RaftConfig.defaults(1).withAppliedIndex(4), node.storage, new Random(1)))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessageContaining("node 1, term 1, index 4")
        .hasMessageContaining("the log ends at 3");
    node.storage.hardState(new HardState(1, 0, 9));
    assertThatThrownBy(() -> new RawNode(RaftConfig.defaults(1), node.storage, new Random(1)))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessageContaining("index 9");
    node.storage.hardState(new HardState(1, 0, 3));
    node.storage.compact(2);
    assertThatThrownBy(() ->
            new RawNode(RaftConfig.defaults(1).withAppliedIndex(1), node.storage, new Random(1)))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessageContaining("compacted past the applied index");
  }

  @Test
  void scenario50unreadableLogStopsTheNode() {
    LogStorage broken =
        new LogStorage() {
          private final MemoryLogStorage delegate = TestNode.follower(1, 1, 1).storage;

          @Override
          public HardState hardState() {
            return delegate.hardState();
          }

          @Override
          public ConfState confState() {
            return delegate.confState();
          }

          @Override
          public long firstIndex() {
            return delegate.firstIndex();
          }

          @Override
          public long lastIndex() {
            return delegate.lastIndex();
          }

          @Override
          public long term(long index) {
            return delegate.term(index);
          }

          @Override
          public List<Entry> entries(long from, long to, long maxBytes) {
            return List.of();
          }

          @Override
          public Snapshot snapshot() {
            return delegate.snapshot();
          }
        };
    RawNode node = new RawNode(RaftConfig.defaults(1).withPreVote(false), broken, new Random(1));
    node.campaign();
    node.persisted(node.ready().number());
    node.step(new Message.VoteResponse(2, 1, 2, true, 0, 0));
    assertThatThrownBy(() -> node.step(new Message.AppendRejected(2, 1, 2, 3, 1, 1)))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessageContaining("returned no entries");
  }

  @Test
  void scenario52aLogOfANewerTermThanTheHardStateShowsALostVote() {
    TestNode node = TestNode.follower(1, 5);
    node.storage.hardState(new HardState(4, 0, 0));
    assertThatThrownBy(() -> new RawNode(RaftConfig.defaults(1), node.storage, new Random(1)))
        .isInstanceOf(RaftInvariantViolation.class)
        .hasMessageContaining("the log ends in term 5");
  }

  @Test
  void scenario52secondLeaderInATermIsRejected() {
    TestNode follower = TestNode.follower(1);
    follower.step(new Message.Heartbeat(2, 1, 3, 0, 1));
    assertThat(follower.step(new Message.Heartbeat(3, 1, 3, 0, 1))).isEmpty();
    List<Entry> entries = List.of(Entry.Normal.blank(3, 2));
    assertThat(follower.step(new Message.AppendRequest(3, 1, 3, 1, 1, 0, entries))).isEmpty();
    assertThat(follower.status().leader()).isEqualTo(2);
    assertThat(follower.status().lastIndex()).isEqualTo(1);
    assertThat(follower.status().rejectedMessages()).isEqualTo(2);
    TestNode leader = TestNode.follower();
    leader.raw().campaign();
    leader.handleReadys();
    leader.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    assertThat(leader.step(new Message.Heartbeat(3, 1, 1, 0, 1))).isEmpty();
    assertThat(leader.status().role()).isEqualTo(RoleName.LEADER);
    assertThat(leader.status().rejectedMessages()).isEqualTo(1);
  }
}
