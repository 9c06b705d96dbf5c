package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.log.MemoryLogStorage;
import io.raftoral.raft.membership.ConfState;
import io.raftoral.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests which messages a leader sends over a congested connection. */
class CongestionTest {
  private static final byte[] DATA = {7};

  private static TestNode candidate() {
    TestNode node =
        new TestNode(
            1,
            new MemoryLogStorage(ConfState.ofVoters(List.of(1L, 2L, 3L))),
            config ->
                config.withPreVote(false).withCheckQuorum(false).withMaxSizePerMessageBytes(1));
    node.raw().campaign();
    node.handleReadys();
    return node;
  }

  private static TestNode elected(TestNode candidate) {
    candidate.step(new Message.VoteResponse(2, 1, 1, true, 0, 0));
    candidate.step(new Message.AppendAccepted(2, 1, 1, 1));
    return candidate;
  }

  /** Returns the types of the messages addressed to node 3. */
  private static List<String> typesSentToNode3(List<Message> sent) {
    return sent.stream().filter(m -> m.to() == 3).map(m -> m.getClass().getSimpleName()).toList();
  }

  @Test
  void congestedFollowerGetsHeartbeatsButNoAppends() {
    TestNode leader = elected(candidate());
    leader.step(new Message.AppendAccepted(3, 1, 1, 1));
    leader.raw().reportCongestion(3, true);
    leader.raw().propose(List.of(DATA));
    assertThat(typesSentToNode3(leader.handleReadys())).isEmpty();
    leader.raw().tick();
    assertThat(typesSentToNode3(leader.handleReadys())).containsExactly("Heartbeat");
    assertThat(typesSentToNode3(leader.step(new Message.AppendAccepted(2, 1, 1, 2))))
        .as("no commit notification is sent either")
        .isEmpty();
    assertThat(leader.status().commit()).isEqualTo(2);
  }

  @Test
  void backlogIsSentWhenCongestionEnds() {
    TestNode leader = elected(candidate());
    leader.step(new Message.AppendAccepted(3, 1, 1, 1));
    leader.raw().reportCongestion(3, true);
    leader.raw().propose(List.of(DATA, DATA, DATA));
    leader.handleReadys();
    leader.raw().reportCongestion(3, false);
    assertThat(
            leader.handleReadys().stream()
                .filter(m -> m.to() == 3)
                .map(m -> ((Message.AppendRequest) m).prevIndex()))
        .containsExactly(1L, 2L, 3L);
    leader.raw().reportCongestion(3, false);
    assertThat(leader.handleReadys()).as("the congestion had already ended").isEmpty();
  }

  @Test
  void newLeaderRespectsCongestionReportedBeforeItsElection() {
    TestNode candidate = candidate();
    candidate.raw().reportCongestion(3, true);
    assertThat(typesSentToNode3(candidate.step(new Message.VoteResponse(2, 1, 1, true, 0, 0))))
        .isEmpty();
    assertThat(candidate.status().role()).isEqualTo(RoleName.LEADER);
    candidate.raw().reportCongestion(3, false);
    assertThat(typesSentToNode3(candidate.handleReadys())).containsExactly("AppendRequest");
  }
}
