package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.RoleName;
import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.List;
import java.util.Random;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests elections that stalled disks, power failures and lost messages interrupt. */
class InterruptedElectionTest {
  private static final int SEEDS = Integer.getInteger("raftoral.elections.seeds", 400);

  private static void tickUntil(TestCluster cluster, Node node, BooleanSupplier condition) {
    for (int ticks = 0; !condition.getAsBoolean(); ticks++) {
      assertThat(ticks).isLessThan(10 * TestCluster.ELECTION);
      node.tick();
      cluster.settle();
    }
  }

  @Test
  void voteForALogThatWasLostDoesNotElectTheRestartedCandidate() {
    TestCluster cluster = new TestCluster(3);
    cluster.groups =
        config ->
            GroupConfig.of(
                config.raft().withLeaderLease(false).withCheckQuorum(false).withPreVote(false),
                config.bootstrapVoters(),
                config.random());
    Node leader = cluster.start().elect(3);
    Node candidate = cluster.node(1);
    Node voter = cluster.node(2);
    candidate.disk.stalled = true;
    leader.propose("paid");
    assertThat(leader.machine().commands()).containsExactly("paid");
    leader.crash();

    voter.disk.stalled = true;
    tickUntil(cluster, candidate, () -> candidate.status().role() == RoleName.CANDIDATE);
    candidate.crashAndRestart();
    candidate.disk.stalled = false;
    tickUntil(cluster, candidate, () -> candidate.status().role() == RoleName.CANDIDATE);
    voter.disk.stalled = false;
    cluster.settle();

    assertThat(cluster.elect().machine().commands()).containsExactly("paid");
  }

  /** The candidate and its voters sync one after the other, within at most 19 ticks each. */
  @Test
  void leaderIsElectedAlthoughEachSyncTakesLongerThanTheShortestTimeout() {
    TestCluster cluster = TestCluster.ofThree();
    cluster.elect(3).crash();
    int[] syncTicks = new int[4];
    for (int ticks = 0; cluster.leader() == null; ticks++) {
      assertThat(ticks).isLessThan(10 * TestCluster.ELECTION);
      for (Node node : cluster.all()) {
        node.disk.stalled = false;
        syncTicks[(int) node.id] = node.disk.hasWork() ? syncTicks[(int) node.id] + 1 : 0;
        node.disk.stalled = syncTicks[(int) node.id] < 12;
      }
      cluster.ticks(1);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void firstLeaderIsElectedAgainAfterItsVoterHasVotedForARival(boolean voterRestarts) {
    TestCluster cluster = TestCluster.ofThree();
    Node voter = cluster.node(2);
    Node rival = cluster.node(3);
    rival.isolated = true;
    cluster.lost = m -> m instanceof Message.AppendRequest || m instanceof Message.Heartbeat;
    Node first = cluster.elect(1);

    first.isolated = true;
    rival.isolated = false;
    cluster.lost = Message.VoteResponse.class::isInstance;
    tickUntil(
        cluster, rival, () -> voter.disk.image(TestCluster.GROUP).hardState().votedFor() == 3);
    if (voterRestarts) {
      voter.crashAndRestart();
    }
    first.isolated = false;
    cluster.ticks(2 * TestCluster.ELECTION);
    cluster.lost = _ -> false;

    assertServes(cluster, "after the network has healed");
  }

  @ParameterizedTest
  @CsvSource({"1, false", "1, true", "2, false", "2, true"})
  void voterThatHasNotHeardFromTheFirstLeaderCompletesAQuorum(long failedNode, boolean restarts) {
    TestCluster cluster = TestCluster.ofThree();
    Node voter = cluster.node(3);
    cluster.lost = m -> m.to() == voter.id && isFromLeader(m);
    cluster.elect(1).propose("one");
    cluster.ticks(5);
    if (restarts) {
      voter.crashAndRestart();
    }
    cluster.node(failedNode).crash();
    cluster.ticks(TestCluster.ELECTION);

    cluster.lost = _ -> false;
    cluster.ticks(TestCluster.ELECTION);
    cluster.elect().propose("two");
    cluster.ticks(15);

    assertThat(voter.machine().commands()).containsExactly("one", "two");
  }

  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "60000, false", "60000, true"})
  void voterOfAFailedElectionCompletesAQuorumForTheNextOne(long clockAheadMs, boolean restarts) {
    TestCluster cluster = TestCluster.ofThree();
    Node first = cluster.node(1);
    Node voter = cluster.node(3);
    first.wallAheadMs = clockAheadMs;
    first.loseData();
    first.start();
    cluster.lost = Message.VoteResponse.class::isInstance;
    tickUntil(cluster, first, () -> first.status().term() == 1);
    voter.isolated = true;
    cluster.lost = _ -> false;
    cluster.elect(2).propose("one");
    cluster.ticks(5);
    if (restarts) {
      voter.crashAndRestart();
    }

    cluster.node(2).crash();
    voter.isolated = false;
    cluster.elect().propose("two");
    cluster.ticks(15);

    assertThat(voter.machine().commands()).containsExactly("one", "two");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void voterOfAFailedElectionCompletesAQuorumAfterItsReadmission(boolean restarts) {
    TestCluster cluster = TestCluster.ofThree();
    Node voter = cluster.node(3);
    cluster.lost = Message.VoteResponse.class::isInstance;
    tickUntil(cluster, voter, () -> voter.status().term() == 1);
    cluster.lost =
        m -> {
          voter.isolated |= m instanceof Message.ReadIndexResponse;
          return m.to() == voter.id && m instanceof Message.VoteRequest;
        };
    Node leader = cluster.elect(1);
    cluster.ticks(5);
    assertThat(voter.isolated).as("the response has arrived").isTrue();
    leader.crash();
    if (restarts) {
      voter.crashAndRestart();
    }

    cluster.lost = _ -> false;
    voter.isolated = false;
    cluster.elect().propose("one");
    cluster.ticks(15);

    assertThat(voter.machine().commands()).containsExactly("one");
  }

  /** A log store that was written for release 0.1.0 keeps no bootstrap ID. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void restartedVoterJoinsTheFirstLeader(boolean storeKeepsBootstrapId) {
    TestCluster cluster = TestCluster.ofThree();
    cluster.node(3).crash();
    cluster.lost = m -> m instanceof Message.AppendRequest || m instanceof Message.Heartbeat;
    Node leader = cluster.elect(1);
    Node voter = cluster.node(2);
    voter.crash();
    TestDisk.LogImage log = voter.disk.image(TestCluster.GROUP);
    if (!storeKeepsBootstrapId) {
      log.persisted(
          new LogStore.LogWrite(
              TestCluster.GROUP, log.hardState().withFounding(0), null, List.of(), true));
    }
    voter.start();
    cluster.lost = _ -> false;
    leader.propose("one");
    cluster.ticks(5);

    assertThat(voter.machine().commands()).containsExactly("one");
    assertThat(log.hardState().amnesic()).isFalse();
    assertThat(log.hardState().founding())
        .isEqualTo(leader.disk.image(TestCluster.GROUP).hardState().founding());
  }

  /** A follower cannot campaign before it has applied a membership change, but must still vote. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void followerWithAnApplyBacklogDoesNotDelayFailover(boolean backlogChangesMembership) {
    Random random = new Random(1);
    TestCluster cluster = new TestCluster(4, 3);
    cluster.groups =
        config -> GroupConfig.defaults(config.raft().node(), config.bootstrapVoters(), random);
    Node leader = cluster.start().elect(1);
    cluster.node(2).applyStalled = true;
    leader.propose("one");
    if (backlogChangesMembership) {
      leader.change(ConfChange.simple(ConfChange.Kind.ADD_LEARNER, 4));
    }
    cluster.ticks(10);

    leader.crash();
    cluster.ticks(60); // The election timeout is 50 ticks.

    assertThat(cluster.leader()).isSameAs(cluster.node(backlogChangesMembership ? 3 : 2));
  }

  @Test
  void bootstrapCompletesAfterTwoWinnersHaveLostTheirFirstEntries() {
    TestCluster cluster = TestCluster.ofThree();
    Node first = cluster.node(1);
    Node second = cluster.node(2);
    cluster.lost = m -> m.to() == 3 || isFromLeader(m);
    electWithStalledDisk(cluster, first);
    cluster.lost = m -> m.to() == 1 || isFromLeader(m);
    electWithStalledDisk(cluster, second);

    // Node 3 hears of the first winner's entry, and the first winner of the second's.
    cluster.lost = m -> m.to() != 3 || isFromLeader(m);
    tickUntil(cluster, first, () -> first.status().role() == RoleName.PRE_CANDIDATE);
    first.crashAndRestart();
    cluster.lost = m -> m.to() != 1;
    cluster.ticks(2);
    second.crashAndRestart();
    cluster.lost = _ -> false;
    cluster.all().forEach(node -> node.disk.stalled = false);

    assertServes(cluster, "after both have restarted");
  }

  private static void electWithStalledDisk(TestCluster cluster, Node node) {
    for (int steps = 0; !node.leads(); steps++) {
      assertThat(steps).isLessThan(10 * TestCluster.ELECTION);
      if (!cluster.tryStep()) {
        node.tick();
      }
      node.disk.stalled = node.disk.image(TestCluster.GROUP).hardState().votedFor() == node.id;
    }
  }

  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "1, false", "1, true", "3, false", "3, true"})
  void rivalCandidateSurvivesACrashWhileItInstallsItsFirstSnapshot(int entries, boolean stalls) {
    boolean rivalWins = entries > 0;
    TestCluster cluster = new TestCluster(3);
    cluster.statesWriteThrough = true;
    cluster.groups = config -> config.withCompaction(4, 1 << 20, 0);
    Node rival = cluster.start().node(1);
    cluster.lost = m -> isFromLeader(m) || !rivalWins && m instanceof Message.VoteResponse;
    tickUntil(cluster, rival, () -> rival.status().term() == 1);
    for (int i = 1; i < entries; i++) {
      rival.propose("never committed " + i);
    }
    rival.isolated = rivalWins;
    cluster.lost = m -> isFromLeader(m) && (m.to() == 1 || m.from() == 1);
    Node leader = cluster.elect(2);
    rival.isolated = true;
    for (int i = 0; i < 20; i++) {
      leader.propose("command " + i);
      cluster.ticks(5);
    }

    rival.isolated = false;
    cluster.lost = _ -> false;
    rival.disk.stalled = stalls;
    for (int steps = 0; rival.machine().commands().isEmpty(); steps++) {
      assertThat(steps).isLessThan(10 * TestCluster.ELECTION);
      rival.disk.stalled &= steps < 5 * TestCluster.ELECTION;
      if (!cluster.tryStep()) {
        cluster.all().forEach(Node::tick);
      }
    }
    assertThat(rival.disk.image(TestCluster.GROUP).lastIndex()).isEqualTo(entries);
    // Heartbeats must be enough to learn the ID, because an idle leader may send nothing else.
    cluster.lost =
        m ->
            m.to() == rival.id
                && (m instanceof Message.AppendRequest || m instanceof Message.InstallSnapshot);
    rival.crashAndRestart();
    rival.disk.stalled = false;
    cluster.ticks(TestCluster.ELECTION);
    assertThat(rival.failure).isNull();
    rival.crashAndRestart();
    cluster.ticks(TestCluster.ELECTION);

    assertThat(rival.failure).isNull();
    assertThat(rival.machine().commands()).hasSize(20);
    assertThat(rival.disk.image(TestCluster.GROUP).hardState().founding())
        .isEqualTo(leader.disk.image(TestCluster.GROUP).hardState().founding());
  }

  private static boolean isFromLeader(Message message) {
    return message instanceof Message.AppendRequest || message instanceof Message.Heartbeat;
  }

  @ParameterizedTest
  @EnumSource(names = {"MAJORITY", "ALL"})
  @Tag("long")
  void everyInterruptedBootstrapCompletesOnceTheFaultsEnd(BootstrapPolicy policy) {
    for (int seed = 0; seed < SEEDS; seed++) {
      Random random = new Random(seed);
      TestCluster cluster = new TestCluster(3 + random.nextInt(3));
      cluster.bootstrap = policy;
      cluster.start();
      double leaderLoss = random.nextBoolean() ? 1 : 0.95;
      double otherLoss = random.nextDouble(0.6);
      cluster.lost =
          m ->
              random.nextDouble()
                  < (m instanceof Message.AppendRequest || m instanceof Message.Heartbeat
                      ? leaderLoss
                      : otherLoss);
      for (int steps = random.nextInt(5, 30); steps > 0; steps--) {
        Node node = cluster.node(1 + random.nextInt(cluster.nodes.size()));
        switch (random.nextInt(8)) {
          case 0 -> node.crashAndRestart();
          case 1 -> node.disk.stalled = true;
          case 2 -> node.isolated = true;
          default -> node.isolated = node.disk.stalled = false;
        }
        cluster.ticks(random.nextInt(10));
      }
      cluster.lost = _ -> false;
      cluster.all().forEach(node -> node.isolated = node.disk.stalled = false);

      assertServes(cluster, "seed " + seed);
    }
  }

  private static void assertServes(TestCluster cluster, String description) {
    cluster.ticks(TestCluster.ELECTION / 2);
    for (int ticks = 0; cluster.leader() == null; ticks++) {
      assertThat(ticks).as("ticks without a leader, %s", description).isLessThan(1_000);
      cluster.ticks(1);
    }
    cluster.elect().propose("one");
    cluster.ticks(15);
    assertThat(cluster.all())
        .as(description)
        .allSatisfy(node -> assertThat(node.machine().commands()).containsExactly("one"));
  }
}
