package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import io.raftoral.raft.trace.Tracer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests what node 1 of three may do while its writes are in flight. */
class SlowDiskTest {
  private final AsyncNode node =
      new AsyncNode(
          RaftConfig.defaults(1)
              .withPreVote(false)
              .withCheckQuorum(false)
              .withMaxInFlight(8, 2_000),
          ConfState.ofVoters(List.of(1L, 2L, 3L)),
          new Random(1),
          Tracer.NONE,
          (applier, entry) -> {});

  private List<Message> process() {
    List<Message> sent = node.takeReadys();
    while (!node.toApply.isEmpty()) {
      node.apply();
    }
    return sent;
  }

  private void sync() {
    node.write(Integer.MAX_VALUE);
    process();
  }

  private List<Message> receiveCommitted(long prevTerm, Entry entry) {
    node.raw.step(
        new Message.AppendRequest(
            2, 1, entry.term(), entry.index() - 1, prevTerm, entry.index(), List.of(entry)));
    return process();
  }

  private void followTermOne() {
    receiveCommitted(0, Entry.Normal.blank(1, 1));
    sync();
  }

  private void receiveVotes() {
    node.raw.campaign();
    node.raw.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    node.raw.step(new Message.VoteResponse(3, 1, 1, true, 0, 0));
  }

  /**
   * After a crash it could win the same term again, and append other entries at the same indexes.
   */
  @Test
  void candidateDoesNotLeadATermThatItHasNotStored() {
    receiveVotes();
    assertThat(process()).noneMatch(Message.AppendRequest.class::isInstance);
    sync();
    assertThat(node.status().role()).isEqualTo(RoleName.LEADER);
  }

  @Test
  void leaderAppliesOnceBothFollowersHaveStoredTheEntry() {
    node.raw.enableEarlyApply();
    receiveVotes();
    process();
    sync();
    sync();
    node.raw.propose(List.of(new byte[1]));
    node.raw.step(new Message.AppendAccepted(2, 1, 1, 2));
    process();
    assertThat(node.applied).isEqualTo(1);
    node.raw.step(new Message.AppendAccepted(3, 1, 1, 2));
    process();
    assertThat(node.applied).isEqualTo(2);
  }

  @Test
  void followerAppliesEarlyOnlyIfEnabledAndDoesNotAcknowledge() {
    followTermOne();
    assertThat(receiveCommitted(1, Entry.Normal.blank(1, 2))).isEmpty();
    assertThat(node.applied).isEqualTo(1);
    node.raw.enableEarlyApply();
    assertThat(process()).isEmpty();
    assertThat(node.applied).isEqualTo(2);
  }

  @Test
  void firstEntryOfATermWaitsForTheDisk() {
    node.raw.enableEarlyApply();
    followTermOne();
    receiveCommitted(1, Entry.Normal.blank(2, 2));
    assertThat(node.applied).isEqualTo(1);
    sync();
    receiveCommitted(2, Entry.Normal.blank(2, 3));
    assertThat(node.applied).isEqualTo(3);
  }

  @Test
  void membershipChangeWaitsForTheDisk() {
    node.raw.enableEarlyApply();
    followTermOne();
    receiveCommitted(
        1,
        new Entry.Membership(
            1,
            2,
            new ConfChange(
                ConfChange.Transition.AUTO,
                List.of(new ConfChange.Change(ConfChange.Kind.ADD_LEARNER, 4)))));
    receiveCommitted(1, Entry.Normal.blank(1, 3));
    assertThat(node.applied).isEqualTo(1);
    sync();
    assertThat(node.applied).isEqualTo(3);
  }

  @Test
  void atMostHalfOfTheReplicationWindowIsAppliedEarly() {
    node.raw.enableEarlyApply();
    followTermOne();
    for (int index = 2; index <= 9; index++) {
      receiveCommitted(1, Entry.Normal.blank(1, index));
    }
    assertThat(node.applied).isEqualTo(5);
    sync();
    for (int index = 10; index <= 12; index++) {
      receiveCommitted(1, new Entry.Normal(1, index, new byte[500 - Entry.OVERHEAD_BYTES]));
    }
    assertThat(node.applied).isEqualTo(11);
  }
}
