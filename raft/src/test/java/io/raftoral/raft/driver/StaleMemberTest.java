package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * A member has been unreachable since the bootstrap, and returns to nodes that have lost their
 * disks. Together they must not pass for the original group, whose commands they lack.
 */
@Timeout(60)
class StaleMemberTest {
  private static final long SURVIVOR = 1;
  private static final long STALE = 2;
  private static final long FIRST_WIPED = 3;

  /** The last message of the original group that the stale member received. */
  enum LastContact {
    NONE,
    VOTE_REQUEST,
    HEARTBEAT,
    FIRST_ENTRY
  }

  record Scenario(int size, LastContact contact, boolean restarts, boolean compacts) {}

  static List<Scenario> scenarios() {
    List<Scenario> scenarios = new ArrayList<>();
    for (int size = 3; size <= 7; size++) {
      for (LastContact contact : LastContact.values()) {
        for (boolean restarts : List.of(false, true)) {
          scenarios.add(new Scenario(size, contact, restarts, false));
          scenarios.add(new Scenario(size, contact, restarts, true));
        }
      }
    }
    return scenarios;
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void theSurvivorKeepsItsDataAndStopsIfAnotherGroupExists(Scenario scenario) {
    assertSurvivorIsSafe(run(scenario, 0));
  }

  /** Under {@link BootstrapPolicy#ALL}, the first election needs the stale member's vote. */
  static List<Scenario> unanimousScenarios() {
    return scenarios().stream().filter(each -> each.contact != LastContact.NONE).toList();
  }

  @ParameterizedTest
  @MethodSource("unanimousScenarios")
  void oneSurvivingDiskPreventsASecondGroupIfAllMembersMustBootstrap(Scenario scenario) {
    TestCluster cluster = run(scenario, BootstrapPolicy.ALL, 0);

    assertThat(cluster.node(STALE).machine().commands()).doesNotContain("new 0");
    assertSurvivorIsSafe(cluster);
  }

  @ParameterizedTest
  @EnumSource(names = {"MAJORITY", "ALL"})
  void aMemberWithoutALogIsNotElectedWhileItMustNotBootstrap(BootstrapPolicy othersPolicy) {
    TestCluster cluster = new TestCluster(3);
    cluster.bootstrap = othersPolicy;
    cluster.lost = message -> message.to() == STALE && !arrives(message, LastContact.HEARTBEAT);
    cluster.start().elect(SURVIVOR).propose("old");
    cluster.node(SURVIVOR).crash();
    cluster.node(FIRST_WIPED).loseData();
    cluster.node(FIRST_WIPED).start();
    cluster.node(STALE).neverBootstraps = true;

    cluster.lost = message -> message instanceof Message.PreVoteRequest && message.from() != STALE;
    cluster.ticks(3 * TestCluster.ELECTION);
    assertThat(cluster.leader()).isNull();

    cluster.lost = _ -> false;
    cluster.node(SURVIVOR).start();
    cluster.ticks(3 * TestCluster.ELECTION);
    assertThat(cluster.node(STALE).machine().commands()).containsExactly("old");
  }

  @ParameterizedTest
  @MethodSource("scenarios")
  void aWrongClockDoesNotEndangerTheSurvivorsData(Scenario scenario) {
    TestCluster cluster = run(scenario, 60_000);

    assertThat(cluster.node(SURVIVOR).machine().commands()).containsExactly("old 0", "old 1");
    if (scenario.contact == LastContact.FIRST_ENTRY) {
      assertThat(cluster.node(STALE).machine().commands()).isEmpty();
    }
  }

  /** The stale member's ID resembles the original one, because both follow its earlier vote. */
  @ParameterizedTest
  @CsvSource({"0, false", "0, true", "60000, false", "60000, true"})
  void votersOfOneStaleMemberElectAnotherOnlyIfAClockIsWrong(long aheadMs, boolean restarts) {
    TestCluster cluster = new TestCluster(5);
    cluster.statesWriteThrough = true;
    Node survivor = cluster.start().node(SURVIVOR);
    Node stale = cluster.node(STALE);
    Node holder = cluster.node(3);
    List<Node> wiped = List.of(cluster.node(4), cluster.node(5));
    failElection(cluster, survivor);
    stale.isolated = true;
    survivor.wallAheadMs = aheadMs;
    cluster.lost = m -> m.to() == holder.id && !arrives(m, LastContact.FIRST_ENTRY);
    cluster.elect(SURVIVOR);
    holder.isolated = true;
    survivor.propose("old");
    survivor.crash();
    wiped.forEach(Node::loseData);
    wiped.forEach(Node::start);
    cluster.lost = _ -> true;
    cluster.ticks(2 * TestCluster.ELECTION);
    stale.isolated = false;
    failElection(cluster, stale);
    stale.crash();
    if (restarts) {
      wiped.forEach(Node::crashAndRestart);
    }

    holder.isolated = false;
    cluster.lost = _ -> false;
    cluster.ticks(2 * TestCluster.ELECTION);
    assertThat(holder.leads()).isEqualTo(aheadMs > 0);
    holder.propose("new");
    survivor.start();
    cluster.ticks(2 * TestCluster.ELECTION);

    if (aheadMs > 0) {
      assertThat(survivor.failure).hasMessageContaining("lacks committed entry");
    }
    assertThat(survivor.machine().commands()).containsExactly("old");
  }

  /** Only one disk is lost. To its node, this looks like an interrupted first election. */
  @Test
  void aVoteForTheStaleMemberDoesNotCoverTheOriginalLogThatItReceivesLater() {
    TestCluster cluster = TestCluster.ofThree();
    Node stale = cluster.node(STALE);
    Node wiped = cluster.node(FIRST_WIPED);
    cluster.lost = m -> m.to() == STALE && !arrives(m, LastContact.VOTE_REQUEST);
    Node survivor = cluster.elect(SURVIVOR);
    survivor.propose("x".repeat(1 << 20)); // Does not fit into one message with the first entry.
    survivor.isolated = true;
    wiped.loseData();
    wiped.start();
    cluster.lost = _ -> true;
    cluster.ticks(TestCluster.ELECTION);
    failElection(cluster, stale);

    wiped.isolated = true;
    survivor.isolated = false;
    cluster.lost = m -> m.to() == STALE && stale.status().lastIndex() > 0;
    cluster.lost = cluster.lost.or(m -> m instanceof Message.AppendRequest a && a.prevIndex() == 1);
    cluster.elect(SURVIVOR).crash();
    assertThat(stale.status().lastIndex()).isOne();
    wiped.isolated = false;
    cluster.lost = _ -> false;
    cluster.ticks(2 * TestCluster.ELECTION);

    assertThat(cluster.leader()).isNull();
  }

  @Test
  void aSeededGeneratorDoesNotRepeatTheSeriesAfterTheClocksHaveGoneBack() {
    TestCluster cluster = new TestCluster(5);
    cluster.groups =
        config ->
            GroupConfig.of(
                config.raft(), config.bootstrapVoters(), new Random(config.raft().node()));
    cluster.all().forEach(node -> node.wallAheadMs = 60_000);
    cluster.lost = m -> m.to() == STALE && !arrives(m, LastContact.FIRST_ENTRY);
    Node firstLeader = cluster.start().elect(FIRST_WIPED);
    Node stale = cluster.node(STALE);
    stale.isolated = true;
    firstLeader.propose("old");
    cluster.node(SURVIVOR).crash();
    for (long id = FIRST_WIPED; id <= 5; id++) {
      cluster.node(id).loseData();
      cluster.node(id).wallAheadMs = 0;
      cluster.node(id).start();
    }
    failElection(cluster, firstLeader);

    stale.isolated = false;
    cluster.lost = message -> message instanceof Message.PreVoteRequest && message.from() != STALE;
    cluster.ticks(2 * TestCluster.ELECTION);

    assertThat(cluster.leader()).isNull();
  }

  @Test
  void theSurvivorIsKnownToBeOlderAlthoughTheFirstCandidatesClockWasSlightlyAhead() {
    TestCluster cluster = new TestCluster(3);
    cluster.node(FIRST_WIPED).wallAheadMs = 1_000;
    failElection(cluster.start(), cluster.node(FIRST_WIPED));
    cluster.lost = _ -> false;
    cluster.elect(STALE).propose("old");
    cluster.ticks(3 * TestCluster.ELECTION);
    Node survivor = cluster.node(SURVIVOR);
    survivor.crash();
    for (long id = STALE; id <= FIRST_WIPED; id++) {
      cluster.node(id).loseData();
      cluster.node(id).start();
    }
    cluster.elect().propose("new");

    survivor.start();
    cluster.ticks(2 * TestCluster.ELECTION);

    assertThat(survivor.failure).hasMessageContaining("belongs to the earlier group");
  }

  /** Lets the reachable nodes vote for the candidate, which does not learn of their votes. */
  private static void failElection(TestCluster cluster, Node candidate) {
    cluster.lost = Message.VoteResponse.class::isInstance;
    long term = candidate.status().term();
    for (int ticks = 0; candidate.status().term() == term; ticks++) {
      assertThat(ticks).isLessThan(TestCluster.ELECTION);
      candidate.tick();
      cluster.settle();
    }
  }

  @Test
  void anAcknowledgedWriteEndsASecondBootstrapEvenIfItsHolderKnowsOfNoCommit() {
    TestCluster cluster = TestCluster.ofThree();
    Node holder = cluster.node(3);
    cluster.lost = m -> m instanceof Message.AppendRequest || m instanceof Message.Heartbeat;
    Node leader = cluster.elect(1);
    leader.submit("old");
    cluster.lost = m -> m.to() == 2 || m.to() == holder.id && reportsCommit(m);
    cluster.ticks(5);
    assertThat(leader.machine().commands()).containsExactly("old");
    assertThat(holder.status().commit()).isZero();
    holder.crash();
    for (long id = 1; id < holder.id; id++) {
      cluster.node(id).loseData();
      cluster.node(id).start();
    }
    cluster.lost = Message.VoteResponse.class::isInstance;
    cluster.ticks(TestCluster.ELECTION);

    holder.start();
    cluster.ticks(TestCluster.ELECTION);
    cluster.lost = _ -> false;
    cluster.ticks(3 * TestCluster.ELECTION);

    assertThat(cluster.leader()).isNull();
    assertThat(holder.disk.image(TestCluster.GROUP).lastIndex()).isEqualTo(2);
  }

  private static boolean reportsCommit(Message message) {
    return switch (message) {
      case Message.AppendRequest m -> m.commit() > 0;
      case Message.Heartbeat m -> m.commit() > 0;
      default -> false;
    };
  }

  private static void assertSurvivorIsSafe(TestCluster cluster) {
    Node survivor = cluster.node(SURVIVOR);
    assertThat(survivor.machine().commands()).containsExactly("old 0", "old 1");
    if (cluster.node(STALE).machine().commands().contains("new 0")) {
      assertThat(survivor.failure).hasMessageContaining("belongs to the earlier group");
    } else {
      assertThat(survivor.failure).isNull();
    }
  }

  private static TestCluster run(Scenario scenario, long survivorsClockAheadMs) {
    return run(scenario, BootstrapPolicy.MAJORITY, survivorsClockAheadMs);
  }

  private static TestCluster run(
      Scenario scenario, BootstrapPolicy policy, long survivorsClockAheadMs) {
    TestCluster cluster = new TestCluster(scenario.size);
    cluster.bootstrap = policy;
    cluster.statesWriteThrough = true;
    if (scenario.compacts) {
      cluster.groups = config -> config.withCompaction(4, 1 << 20, 0);
    }
    Node survivor = cluster.node(SURVIVOR);
    survivor.wallAheadMs = survivorsClockAheadMs;
    cluster.lost = message -> message.to() == STALE && !arrives(message, scenario.contact);
    cluster.start().elect(SURVIVOR);
    Node stale = cluster.node(STALE);
    stale.isolated = true;
    survivor.propose("old 0");
    survivor.propose("old 1");
    cluster.ticks(TestCluster.ELECTION);
    survivor.crash();

    for (long id = FIRST_WIPED; id <= scenario.size; id++) {
      cluster.node(id).loseData();
      cluster.node(id).start();
    }
    // If the wiped nodes are a majority, they vote in bootstrap elections that nobody wins.
    cluster.lost = Message.VoteResponse.class::isInstance;
    cluster.ticks(TestCluster.ELECTION);
    if (scenario.restarts) {
      cluster.all().stream().filter(node -> node.running).forEach(Node::crashAndRestart);
    }

    stale.isolated = false;
    cluster.lost = message -> message instanceof Message.PreVoteRequest && message.from() != STALE;
    cluster.ticks(2 * TestCluster.ELECTION);
    for (int i = 0; i < 10 && stale.leads(); i++) {
      stale.propose("new " + i);
    }
    survivor.start();
    cluster.ticks(2 * TestCluster.ELECTION);
    return cluster;
  }

  private static boolean arrives(Message message, LastContact contact) {
    return switch (message) {
      case Message.AppendRequest m -> contact == LastContact.FIRST_ENTRY && m.commit() == 0;
      case Message.Heartbeat _ -> contact == LastContact.HEARTBEAT;
      default -> contact != LastContact.NONE;
    };
  }
}
