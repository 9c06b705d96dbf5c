package io.raftoral.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.message.Message;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Tests how followers react to a report that their leader's process has exited. */
class LeaderGoneTest {
  private static final int ELECTION_TICKS = 50;

  /** Three nodes that node 3 leads. */
  private static TestCluster cluster(boolean leaseless) {
    TestCluster cluster =
        TestCluster.of(3, config -> config.withTicks(ELECTION_TICKS, 5).withLeaderLease(true));
    if (leaseless) {
      cluster.nodes.values().forEach(node -> node.raw().waiveLease());
    }
    cluster.tick(2 * ELECTION_TICKS);
    cluster.raw(cluster.leader()).transferLeader(3);
    cluster.tick(2 * ELECTION_TICKS);
    assertThat(cluster.leader()).isEqualTo(3);
    return cluster;
  }

  private static int ticksToReplace(TestCluster cluster) {
    long term = cluster.raw(3).status().term();
    for (int ticks = 1; ticks < 5 * ELECTION_TICKS; ticks++) {
      cluster.tick(1);
      long leader = cluster.leader();
      if (leader != 0 && cluster.raw(leader).status().term() > term) {
        return ticks;
      }
    }
    throw new AssertionError("nobody took over");
  }

  private static void reportLeaderGone(TestCluster cluster, long... nodes) {
    for (long node : nodes) {
      cluster.raw(node).reportGone(3);
    }
  }

  @Test
  void aDeadLeaderIsReplacedWithinAFewTicks() {
    TestCluster cluster = cluster(true);
    cluster.isolate(3);
    reportLeaderGone(cluster, 1, 2);
    assertThat(ticksToReplace(cluster)).isLessThanOrEqualTo(2);
    assertThat(cluster.propose(cluster.leader(), "a")).isInstanceOf(ProposalResult.Appended.class);
  }

  @Test
  void failoverIsFastWhenFollowersDetectTheExitAtDifferentTimes() {
    TestCluster cluster = cluster(true);
    cluster.isolate(3);
    reportLeaderGone(cluster, 1);
    cluster.tick(5);
    assertThat(cluster.leader()).as("node 2 still follows the old leader").isEqualTo(3);
    reportLeaderGone(cluster, 2);
    assertThat(ticksToReplace(cluster)).isLessThanOrEqualTo(4);
  }

  @Test
  void aFalseAlarmOfOneFollowerChangesNothing() {
    TestCluster cluster = cluster(true);
    long term = cluster.raw(3).status().term();
    cluster.cut(1, 3);
    reportLeaderGone(cluster, 1);
    cluster.tick(3 * ELECTION_TICKS);
    assertThat(cluster.leader()).isEqualTo(3);
    assertThat(cluster.raw(3).status().term()).isEqualTo(term);
  }

  @Test
  void heartbeatCancelsAFalseExitReport() {
    TestCluster cluster = cluster(true);
    long term = cluster.raw(3).status().term();
    reportLeaderGone(cluster, 1, 2);
    cluster.raw(3).readIndex(1);
    cluster.settle();
    cluster.tick(3 * ELECTION_TICKS);
    assertThat(cluster.each(id -> cluster.raw(id).status().leader())).containsOnly(3L);
    assertThat(cluster.raw(3).status().term()).isEqualTo(term);
  }

  @Test
  void fullElectionTimeoutAppliesIfTheLeaderMayHoldALease() {
    TestCluster cluster = cluster(false);
    assertThat(cluster.raw(3).leaseTicks()).isPositive();
    cluster.isolate(3);
    reportLeaderGone(cluster, 1, 2);
    assertThat(ticksToReplace(cluster)).isGreaterThan(ELECTION_TICKS - 5);
  }

  @Test
  void leaderAnnouncesAWaivedLeaseInItsHeartbeats() {
    TestCluster cluster = cluster(true);
    assertThat(cluster.raw(3).leaseTicks()).isZero();
    cluster.raw(3).tick();
    cluster.raw(3).readIndex(1);
    cluster.collect();
    assertThat(
            cluster.wire.stream()
                .filter(Message.Heartbeat.class::isInstance)
                .map(Message.Heartbeat.class::cast))
        .isNotEmpty()
        .allMatch(Message.Heartbeat::leaseless);
  }

  @Test
  void leaseConfirmedBeforeAWaiverIsHonouredUntilItExpires() {
    TestCluster cluster = cluster(false);
    // Send one last heartbeat that confirms a lease, and then waive the lease.
    cluster.raw(3).readIndex(1);
    cluster.settle();
    cluster.raw(3).waiveLease();
    cluster.tick(10);
    cluster.isolate(3);
    reportLeaderGone(cluster, 1, 2);
    assertThat(ticksToReplace(cluster)).isBetween(ELECTION_TICKS - 11, ELECTION_TICKS + 3);
  }

  private static TestCluster isolatedAfterRequestingGrace(int... requests) {
    TestCluster cluster = cluster(false);
    for (int ticks : requests) {
      cluster.raw(3).requestElectionGrace(ticks);
      cluster.tick(10);
    }
    cluster.isolate(3);
    return cluster;
  }

  @Test
  void followersWaitForTheGracePeriodThatTheLeaderRequested() {
    assertThat(ticksToReplace(isolatedAfterRequestingGrace(2 * ELECTION_TICKS)))
        .isBetween(3 * ELECTION_TICKS - 5, 3 * ELECTION_TICKS + 10);
  }

  @Test
  void aWithdrawnGracePeriodDelaysNoElection() {
    assertThat(ticksToReplace(isolatedAfterRequestingGrace(2 * ELECTION_TICKS, 0)))
        .isLessThan(ELECTION_TICKS + 10);
  }

  @Test
  void aLeaderThatIsGoneGetsNoGracePeriod() {
    TestCluster cluster = isolatedAfterRequestingGrace(2 * ELECTION_TICKS);
    reportLeaderGone(cluster, 2);
    assertThat(ticksToReplace(cluster)).isLessThan(ELECTION_TICKS + 10);
  }

  @Test
  void exitReportTakesEffectWhenTheLeaseExpires() {
    TestCluster cluster = cluster(false);
    cluster.raw(3).readIndex(1);
    cluster.settle();
    cluster.raw(3).waiveLease();
    cluster.tick(30);
    cluster.isolate(3);
    reportLeaderGone(cluster, 1, 2);
    assertThat(ticksToReplace(cluster)).isBetween(ELECTION_TICKS - 31, ELECTION_TICKS - 25);
  }

  @Test
  void heartbeatCancelsADeferredExitReport() {
    TestCluster cluster = cluster(false);
    long term = cluster.raw(3).status().term();
    cluster.raw(3).readIndex(1);
    cluster.settle();
    cluster.raw(3).waiveLease();
    reportLeaderGone(cluster, 1, 2);
    cluster.tick(3 * ELECTION_TICKS);
    assertThat(cluster.raw(3).status().term()).isEqualTo(term);
  }

  @Test
  void votersReportTheirRecentContactWithTheDeadLeader() {
    TestCluster cluster = cluster(true);
    cluster.isolate(3);
    reportLeaderGone(cluster, 1, 2);
    ticksToReplace(cluster);
    assertThat(cluster.raw(cluster.leader()).quietTicks()).isLessThan(5);
  }

  @Test
  void fastFailoverWithFiveNodesAvoidsASplitVote() {
    TestCluster cluster =
        TestCluster.of(5, config -> config.withTicks(ELECTION_TICKS, 5).withLeaderLease(true));
    cluster.nodes.values().forEach(node -> node.raw().waiveLease());
    cluster.tick(3 * ELECTION_TICKS);
    long old = cluster.leader();
    long term = cluster.raw(old).status().term();
    cluster.isolate(old);
    for (long id : List.of(1L, 2L, 3L, 4L, 5L)) {
      cluster.raw(id).reportGone(old);
    }
    cluster.tick(4);
    assertThat(cluster.leader()).isNotEqualTo(old);
    assertThat(cluster.raw(cluster.leader()).status().term()).isEqualTo(term + 1);
  }
}
