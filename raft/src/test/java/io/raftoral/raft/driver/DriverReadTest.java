package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.raft.BootstrapPolicy;
import io.raftoral.raft.ProposalResult;
import io.raftoral.raft.RaftConfig;
import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.driver.TestCluster.Outcome;
import io.raftoral.raft.driver.TestCluster.ReadOutcome;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the driver's linearizable reads, leader lease and leadership confirmations. */
@Timeout(60)
class DriverReadTest {
  private static final long TICK = DriverConfig.defaults(1).tickNanos();

  @Test
  void confirmsReadsOnEveryNode() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    Outcome written = leader.propose("written");
    List<ReadOutcome> reads = cluster.all().stream().map(Node::read).toList();
    cluster.ticks(2);
    assertThat(reads)
        .allMatch(read -> read.notifications == 1 && !read.failed && read.index >= written.index);
  }

  @Test
  void concurrentReadsShareOneReadIndexRequest() {
    TestCluster cluster = TestCluster.ofThree();
    cluster.elect(1);
    Node follower = cluster.node(2);
    cluster.sent.clear();
    List<ReadOutcome> reads = IntStream.range(0, 100).mapToObj(i -> follower.read()).toList();
    cluster.ticks(2);
    assertThat(reads).allMatch(read -> read.notifications == 1 && !read.failed);
    assertThat(cluster.sent.stream().filter(message -> message instanceof Message.ReadIndexRequest))
        .hasSize(1);
  }

  @Test
  void readWaitsForALeaderAndTimesOutWithoutOne() {
    TestCluster cluster = new TestCluster(3);
    cluster.drivers = config -> config.withReads(100, 5);
    cluster.start();
    ReadOutcome early = cluster.node(2).read();
    cluster.settle();
    assertThat(early.notifications).isZero();
    cluster.elect();
    cluster.ticks(8);
    assertThat(early.notifications).isEqualTo(1);
    assertThat(early.failed).isFalse();
    cluster.all().forEach(node -> node.isolated = true);
    ReadOutcome isolatedRead = cluster.node(2).read();
    cluster.settle();
    cluster.ticks(99);
    assertThat(isolatedRead.notifications).isZero();
    cluster.ticks(1);
    assertThat(isolatedRead.notifications).isEqualTo(1);
    assertThat(isolatedRead.failed).isTrue();
  }

  @Test
  void retriesALostReadIndexRequest() {
    TestCluster cluster = new TestCluster(3);
    cluster.drivers = config -> config.withReads(100, 5);
    Node leader = cluster.start().elect(1);
    cluster.lost = message -> message instanceof Message.ReadIndexRequest;
    List<ReadOutcome> reads = List.of(cluster.node(2).read(), cluster.node(2).read());
    cluster.ticks(3);
    cluster.lost = _ -> false;
    long commit = leader.status().commit();
    assertThat(reads).allMatch(read -> read.notifications == 0);
    cluster.ticks(6);
    assertThat(reads)
        .allMatch(read -> read.notifications == 1 && !read.failed && read.index >= commit);
  }

  @Test
  void acceptsAnEarlierResponseWhenLatencyExceedsTheRetryInterval() {
    TestCluster cluster = new TestCluster(3);
    cluster.drivers = config -> config.withReads(100, 2);
    cluster.start().elect(1);
    // Each response takes five ticks, during which the request is retried twice.
    List<Message> delayedResponses = new ArrayList<>();
    cluster.lost =
        message -> message instanceof Message.ReadIndexResponse && delayedResponses.add(message);
    ReadOutcome read = cluster.node(2).read();
    cluster.ticks(5);
    assertThat(delayedResponses).hasSizeGreaterThan(1);
    assertThat(read.notifications).isZero();
    cluster.node(2).driver().received(TestCluster.GROUP, delayedResponses.getFirst());
    cluster.node(2).pump();
    assertThat(read.notifications).isEqualTo(1);
    assertThat(read.failed).isFalse();
  }

  @Test
  void onlyALeaderWithAResponsiveQuorumHasALease() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    assertThat(leader.leaseUntilNanos()).isGreaterThan(leader.nanos);
    // The election timeout of ten ticks, minus two for tick granularity and one for clock drift.
    assertThat(leader.leaseUntilNanos()).isLessThanOrEqualTo(leader.nanos + 7 * TICK);
    assertThat(cluster.node(2).leaseUntilNanos()).isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void aLeaderWhoseMachineWasSuspendedHasNoLeaseUntilAQuorumAnswersAgain() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    assertThat(leader.leaseUntilNanos()).isGreaterThan(leader.nanos);

    leader.wallAheadMs += 60_000;
    assertThat(leader.leaseUntilNanos())
        .as("before the next loop iteration")
        .isEqualTo(Long.MIN_VALUE);
    leader.isolated = true;
    cluster.ticks(3);
    assertThat(leader.leaseUntilNanos()).as("nobody answers").isEqualTo(Long.MIN_VALUE);
    leader.isolated = false;
    cluster.ticks(2);
    assertThat(leader.leaseUntilNanos()).isGreaterThan(leader.nanos);
  }

  @Test
  void settingTheWallClockBackDoesNotExtendTheLease() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    long until = leader.leaseUntilNanos();
    assertThat(until).isGreaterThan(leader.nanos);
    leader.wallAheadMs -= 60_000;
    assertThat(leader.leaseUntilNanos()).isEqualTo(until);
  }

  @Test
  void soleVoterRegainsItsLeaseInANewTermAfterAFailedTransfer() {
    TestCluster cluster = new TestCluster(2).start();
    Node leader = cluster.elect(1);
    cluster.lost = message -> message instanceof Message.TimeoutNow;
    leader.group().transferLeadership(2);
    cluster.ticks(15);
    long term = leader.status().term();
    leader.group().transferLeadership(1);
    cluster.ticks(3);
    assertThat(leader.status().term())
        .as("a transfer to itself starts no term while there is another voter")
        .isEqualTo(term);

    leader.change(ConfChange.simple(ConfChange.Kind.REMOVE, 2));
    cluster.ticks(15);
    assertThat(leader.leaseUntilNanos())
        .as("somebody was told to campaign in this term")
        .isEqualTo(Long.MIN_VALUE);
    leader.group().transferLeadership(1);
    cluster.ticks(3);
    assertThat(leader.leads()).isTrue();
    assertThat(leader.status().term()).isEqualTo(term + 1);
    assertThat(leader.leaseUntilNanos()).isGreaterThan(leader.nanos);

    leader.group().transferLeadership(1);
    cluster.ticks(3);
    assertThat(leader.status().term())
        .as("a leader that has a lease starts no new term")
        .isEqualTo(term + 1);
  }

  @Test
  void transferRequestForAnEarlierTermKeepsTheCurrentLease() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    long term = leader.status().term();
    leader.group().transferLeadership(2, term - 1);
    cluster.ticks(3);
    assertThat(leader.leaseUntilNanos()).isGreaterThan(leader.nanos);
    assertThat(leader.status().term()).isEqualTo(term);

    leader.group().transferLeadership(2, term);
    cluster.ticks(3);
    assertThat(cluster.node(2).leads()).isTrue();
  }

  @Test
  void leaseIsValidOnlyForTheCurrentTerm() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    long term = leader.status().term();
    assertThat(leader.group().leaseUntilNanos(term)).isGreaterThan(leader.nanos);
    assertThat(leader.group().leaseUntilNanos(term - 1)).isEqualTo(Long.MIN_VALUE);
    assertThat(leader.group().leaseUntilNanos(term + 1)).isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void deposedLeaderIgnoresATransferRequest() {
    TestCluster cluster = TestCluster.ofThree();
    Node oldLeader = cluster.elect(1);
    oldLeader.paused = true;
    while (cluster.all().stream().noneMatch(node -> node != oldLeader && node.leads())) {
      cluster.ticks(1);
    }
    Node successor = cluster.node(2).leads() ? cluster.node(2) : cluster.node(3);
    cluster.ticks(2);
    // The request arrives in the pump in which the node learns of its successor, before it reports
    // the role change.
    oldLeader.group().transferLeadership(successor.id == 2 ? 3 : 2);
    oldLeader.paused = false;
    cluster.ticks(5);
    assertThat(successor.leads()).isTrue();
  }

  @Test
  void extendsNoLeaseWithoutAQuorum() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    leader.isolated = true;
    long last = leader.leaseUntilNanos();
    for (int i = 0; i < 30; i++) {
      cluster.ticks(1);
      assertThat(leader.leaseUntilNanos()).isLessThanOrEqualTo(last);
    }
    assertThat(leader.leads()).isFalse();
    assertThat(leader.leaseUntilNanos()).isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void nobodyElseLeadsBeforeTheLeaseOfAPausedLeaderIsOver() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    long leaseLeft = leader.leaseUntilNanos() - leader.nanos;
    long start = cluster.node(2).nanos;
    leader.paused = true;
    while (cluster.all().stream().noneMatch(node -> node != leader && node.leads())) {
      cluster.ticks(1);
    }
    assertThat(leaseLeft).isPositive();
    assertThat(cluster.node(2).nanos - start).isGreaterThanOrEqualTo(leaseLeft);
  }

  @Test
  void lateTicksDoNotExtendTheLease() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    long lease = leader.leaseUntilNanos();
    // The process pauses for a second, and then ticks before any new heartbeat is acknowledged.
    leader.nanos += 100 * TICK;
    cluster.lost = _ -> true;
    leader.tick();
    assertThat(leader.leaseUntilNanos()).isLessThanOrEqualTo(lease).isLessThan(leader.nanos);
  }

  @Test
  void endsTheLeaseForTheTermOnceATransferIsAskedFor() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.ticks(3);
    long term = leader.status().term();
    cluster.lost = message -> message instanceof Message.TimeoutNow;
    leader.group().transferLeadership(2);
    leader.pump();
    assertThat(leader.leaseUntilNanos()).isEqualTo(Long.MIN_VALUE);
    cluster.ticks(15);
    assertThat(leader.status().term()).isEqualTo(term);
    assertThat(leader.leads()).isTrue();
    assertThat(leader.propose("the transfer was given up").refusal).isNull();
    assertThat(leader.leaseUntilNanos())
        .as("TimeoutNow may still arrive")
        .isEqualTo(Long.MIN_VALUE);
  }

  @Test
  void rejectsCommandsAndMembershipChangesDuringShutdown() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    Outcome before = leader.submit("before");
    leader.driver().leave();
    Outcome after = leader.submit("after");
    assertThat(after.notifications).as("refused at the call").isEqualTo(1);
    assertThat(after.refusal).isEqualTo(ProposalResult.Reason.STOPPED);
    Outcome change = leader.change(ConfChange.simple(ConfChange.Kind.ADD_LEARNER, 9));
    assertThat(change.refusal).isEqualTo(ProposalResult.Reason.STOPPED);
    ReadOutcome read = leader.read();
    cluster.settle();
    cluster.ticks(2);
    assertThat(before.refusal).as("a command submitted before the shutdown is accepted").isNull();
    assertThat(read.failed).as("reads continue during the shutdown").isFalse();
    assertThat(leader.leads()).isFalse();
    assertThat(cluster.all()).anyMatch(Node::leads);
  }

  private static ReadOutcome confirm(Node node, long term) {
    ReadOutcome outcome = new ReadOutcome();
    node.group().confirmLeadership(term, outcome);
    return outcome;
  }

  @Test
  void aLeaderThatWasPausedLearnsFromAQuorumThatItStillLeads() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    leader.nanos += 100 * TICK;
    cluster.node(3).isolated = true;
    ReadOutcome confirmation = confirm(leader, term);
    cluster.settle();
    assertThat(confirmation.notifications).isEqualTo(1);
    assertThat(confirmation.failed).isFalse();
    assertThat(confirmation.index).isEqualTo(leader.status().commit());
  }

  @Test
  void aFloodOfReadsDoesNotCrowdOutTheConfirmationOfALeader() {
    TestCluster cluster = new TestCluster(3);
    cluster.drivers = config -> config.withLimits(config.limits().withReads(2));
    Node leader = cluster.start().elect(1);
    long term = leader.status().term();
    List<ReadOutcome> reads = List.of(leader.read(), leader.read(), leader.read());
    ReadOutcome confirmation = confirm(leader, term);
    cluster.settle();
    assertThat(reads.getLast().failed).isTrue();
    assertThat(confirmation.notifications).isEqualTo(1);
    assertThat(confirmation.failed).isFalse();
  }

  @Test
  void earlierHeartbeatResponsesDoNotConfirmLeadership() {
    TestCluster cluster = new TestCluster(3);
    // Reads may use the lease, but a leadership confirmation may not.
    cluster.groups =
        config ->
            GroupConfig.of(
                config.raft().withReadMode(RaftConfig.ReadMode.LEASE),
                config.bootstrapVoters(),
                config.random());
    Node leader = cluster.start().elect(1);
    cluster.ticks(3);
    cluster.lost = _ -> true;
    ReadOutcome read = leader.read();
    ReadOutcome confirmation = confirm(leader, leader.status().term());
    ReadOutcome later = leader.read();
    cluster.settle();
    assertThat(List.of(read.notifications, confirmation.notifications, later.notifications))
        .containsExactly(1, 0, 1);
    cluster.ticks(15);
    assertThat(leader.leads()).isFalse();
    assertThat(confirmation.failed).isTrue();
    assertThat(confirmation.notifications).isEqualTo(1);
  }

  @Test
  void onlyTheLeaderOfTheRequestedTermIsConfirmed() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    List<ReadOutcome> others =
        List.of(
            confirm(cluster.node(2), term), confirm(leader, term - 1), confirm(leader, term + 1));
    cluster.settle();
    assertThat(others).allMatch(other -> other.notifications == 1 && other.failed);
  }

  @Test
  void deposedLeadersConfirmationFailsEvenAfterReelection() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    leader.isolated = true;
    ReadOutcome confirmation = confirm(leader, term);
    Node successor = cluster.elect();
    leader.isolated = false;
    cluster.ticks(15);
    successor.group().transferLeadership(1);
    cluster.ticks(3);
    assertThat(leader.leads()).isTrue();
    assertThat(leader.status().term()).isGreaterThan(term);
    assertThat(confirmation.notifications).isEqualTo(1);
    assertThat(confirmation.failed).isTrue();
  }

  @Test
  void aLeaderIsNotConfirmedInATermInWhichItAskedAnotherNodeToTakeOver() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    long term = leader.status().term();
    cluster.lost = _ -> true;
    ReadOutcome before = confirm(leader, term);
    leader.group().transferLeadership(2);
    cluster.settle();
    assertThat(before.failed).isTrue();
    cluster.lost = message -> message instanceof Message.TimeoutNow;
    cluster.ticks(15);
    assertThat(leader.status().term()).as("the transfer was given up").isEqualTo(term);
    ReadOutcome after = confirm(leader, term);
    cluster.settle();
    assertThat(after.failed).isTrue();
  }

  @Test
  void soleVoterHasAnUnlimitedLeaseUntilAnotherVoterJoins() {
    TestCluster cluster = new TestCluster(2, 1).start();
    Node leader = cluster.elect(1);
    leader.nanos += 1_000_000 * TICK;
    leader.wallAheadMs += 1_000_000;
    assertThat(leader.leaseUntilNanos() - leader.nanos)
        .as("before the next loop iteration")
        .isGreaterThan(1_000 * TICK);

    leader.change(ConfChange.simple(ConfChange.Kind.ADD_VOTER, 2));
    cluster.ticks(15);
    assertThat(leader.leaseUntilNanos() - leader.nanos).isBetween(0L, 10 * TICK);
    leader.nanos += 100 * TICK;
    assertThat(leader.leaseUntilNanos()).isEqualTo(Long.MIN_VALUE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void formerSoleVoterHasALimitedLeaseAfterCatchingUp(boolean fromSnapshot) {
    TestCluster cluster = new TestCluster(3, 1);
    cluster.groups = config -> fromSnapshot ? config.withCompaction(5, 1 << 20, 0) : config;
    cluster.statesWriteThrough = true;
    Node first = cluster.start().elect(1);
    for (long voter = 2; voter <= 3; voter++) {
      first.change(ConfChange.simple(ConfChange.Kind.ADD_VOTER, voter));
      cluster.ticks(15);
    }
    IntStream.range(0, 20).forEach(i -> first.propose("command " + i));
    cluster.bootstrap = BootstrapPolicy.NEVER;
    first.loseData();
    Node interim = cluster.elect();
    cluster.sent.clear();
    first.start();
    cluster.ticks(TestCluster.ELECTION);
    assertThat(cluster.sentKinds().contains(Message.InstallSnapshot.class)).isEqualTo(fromSnapshot);
    interim.group().transferLeadership(first.id);
    cluster.ticks(5);
    long term = first.status().term();
    assertThat(first.group().leaseUntilNanos(term)).isGreaterThan(first.nanos);

    first.paused = first.isolated = true;
    long pausedAt = interim.nanos;
    assertThat(cluster.elect().status().term()).isGreaterThan(term);
    first.nanos += interim.nanos - pausedAt;

    assertThat(first.group().leaseUntilNanos(term)).isLessThan(first.nanos);
  }

  @Test
  void transfersLeadershipToTheMostUpToDateMember() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    cluster.node(2).isolated = true;
    leader.propose("node 2 lacks this");
    leader.driver().handOver();
    cluster.settle();
    cluster.ticks(1);
    assertThat(cluster.node(3).leads()).isTrue();
    assertThat(leader.driver().quiet()).isTrue();
  }
}
