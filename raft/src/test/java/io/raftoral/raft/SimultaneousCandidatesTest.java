package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.message.Message;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that simultaneous candidates do not split the vote. */
class SimultaneousCandidatesTest {
  private static final int ELECTION_TICKS = 50;

  /** Returns a cluster that has lost its leader, and in which no node has campaigned since. */
  private static TestCluster leaderless(int size) {
    TestCluster cluster = TestCluster.of(size, config -> config.withTicks(ELECTION_TICKS, 5));
    cluster.elect(size);
    cluster.isolate(size);
    for (long id = 1; id < size; id++) {
      cluster.raw(id).forgetLeader();
    }
    return cluster;
  }

  @ParameterizedTest
  @CsvSource({"3, 1, 2", "3, 2, 1", "5, 1, 3", "5, 4, 2"})
  void lowerIdWinsBetweenSimultaneousCandidates(int size, long first, long second) {
    TestCluster cluster = leaderless(size);
    long term = cluster.raw(first).status().term();
    cluster.raw(first).campaign();
    cluster.raw(second).campaign();
    cluster.settle();
    long winner = Math.min(first, second);
    assertThat(cluster.raw(winner).status().role()).isEqualTo(RoleName.LEADER);
    assertThat(cluster.raw(winner).status().term()).isEqualTo(term + 1);
  }

  @Test
  void grantingAPreVoteDelaysTheVotersOwnCampaign() {
    TestCluster cluster = leaderless(3);
    RawNode second = cluster.raw(2);
    second.fixElectionTimeout(ELECTION_TICKS);
    for (int i = 1; i < ELECTION_TICKS; i++) {
      second.tick();
    }
    cluster.raw(1).campaign();
    cluster.collect();
    Message preVoteRequest =
        cluster.wire.stream().filter(message -> message.to() == 2).findFirst().orElseThrow();
    cluster.wire.clear();
    cluster.deliver(preVoteRequest);
    second.tick();
    second.tick();
    assertThat(second.status().role()).isEqualTo(RoleName.FOLLOWER);
    cluster.isolate(1);
    second.tick();
    second.tick();
    assertThat(second.status().role())
        .as("node 2 campaigns once it has stopped yielding to node 1")
        .isEqualTo(RoleName.PRE_CANDIDATE);
  }

  @Test
  void anotherNodeIsElectedIfThePreferredCandidateFails() {
    TestCluster cluster = leaderless(5);
    cluster.raw(1).campaign();
    cluster.raw(2).campaign();
    cluster.collect();
    cluster.wire.removeIf(
        message -> message.from() == 1 && !(message instanceof Message.PreVoteRequest));
    cluster.isolate(1);
    cluster.tick(2 * ELECTION_TICKS);
    assertThat(cluster.leader()).isBetween(2L, 4L);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 3, 4, 5, 6, 7, 9})
  void grantedPreVoteLeadsToAVoteDespiteMoreRecentLeaderContact(int ticksLonger) {
    TestCluster cluster = TestCluster.of(3, config -> config.withTicks(ELECTION_TICKS, 5));
    cluster.elect(3);
    cluster.tick(7);
    long term = cluster.raw(3).status().term();
    cluster.cut(2, 3);
    cluster.tick(ticksLonger);
    cluster.isolate(3);
    cluster.tick(ELECTION_TICKS + 10);
    assertThat(cluster.leader()).isLessThan(3);
    assertThat(cluster.raw(cluster.leader()).status().term()).isEqualTo(term + 1);
  }
}
