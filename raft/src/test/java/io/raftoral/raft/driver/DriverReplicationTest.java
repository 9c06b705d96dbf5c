package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.raftoral.raft.ProposalResult.Reason;
import io.raftoral.raft.driver.DriverConfig.DriverLimits;
import io.raftoral.raft.driver.RaftDriver.DriverStats;
import io.raftoral.raft.driver.TestCluster.Node;
import io.raftoral.raft.driver.TestCluster.Outcome;
import io.raftoral.raft.membership.ConfChange;
import io.raftoral.raft.message.Message;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How commands get from a proposer to every state machine. */
@Timeout(60)
@Tag("quick")
class DriverReplicationTest {

  @Test
  void everyStateMachineIsNotifiedOfTheElectedLeader() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    long term = leader.status().term();
    assertThat(leader.machine().events).last().isEqualTo("leads in " + term);
    for (Node node : cluster.all()) {
      if (node != leader) {
        assertThat(node.machine().events).last().isEqualTo("follows " + leader.id + " in " + term);
      }
    }
  }

  @Test
  void appliesACommandOnEveryNode() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    Outcome outcome = leader.propose("hello");
    cluster.ticks(1);
    assertThat(outcome.notifications).isEqualTo(1);
    assertThat(outcome.refusal).isNull();
    for (Node node : cluster.all()) {
      assertThat(node.machine().commands()).containsExactly("hello");
      assertThat(node.machine().appliedIndex()).isEqualTo(outcome.index);
    }
  }

  @Test
  void rejectsCommandsUnlessThisNodeLeads() {
    TestCluster cluster = TestCluster.ofThree();
    Outcome outcome = cluster.node(1).propose("too early");
    assertThat(outcome.notifications).isEqualTo(1);
    assertThat(outcome.refusal).isEqualTo(Reason.NO_LEADER);
    cluster.elect(1);
    Outcome atAFollower = cluster.node(2).propose("wrong node");
    assertThat(atAFollower.refusal).isEqualTo(Reason.NOT_LEADER);
    assertThat(cluster.node(1).machine().commands()).isEmpty();
  }

  @Test
  void packsCommandsThatArriveTogetherIntoOneEntry() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    DriverStats before = leader.driver().stats();
    List<Outcome> outcomes =
        IntStream.range(0, 1000).mapToObj(i -> leader.submit("c" + i)).toList();
    cluster.settle();
    DriverStats after = leader.driver().stats();
    assertThat(after.commands() - before.commands()).isEqualTo(1000);
    assertThat(after.entries() - before.entries()).isEqualTo(1);
    assertThat(outcomes)
        .allMatch(
            outcome -> outcome.notifications == 1 && outcome.index == outcomes.getFirst().index);
    assertThat(leader.machine().commands())
        .hasSize(1000)
        .startsWith("c0", "c1", "c2")
        .endsWith("c998", "c999");
  }

  @Test
  void packsCommandsThatArriveDuringARoundIntoTheNextEntryWhereTheDiskIsSlow() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    for (int i = 0; i < 50; i++) {
      slowRound(cluster, leader, i);
    }
    DriverStats before = leader.driver().stats();
    leader.submit("first");
    leader.pump();
    List<Outcome> outcomes = new ArrayList<>();
    for (int i = 0; i < 10; i++) {
      outcomes.add(leader.submit("then " + i));
      leader.pump();
    }
    assertThat(outcomes).allMatch(outcome -> outcome.notifications == 0);
    cluster.settle();
    assertThat(outcomes).allMatch(outcome -> outcome.notifications == 1 && outcome.refusal == null);
    assertThat(leader.driver().stats().entries() - before.entries()).isEqualTo(2);
    assertThat(leader.machine().commands()).endsWith("then 8", "then 9");
  }

  @Test
  void refusesCommandsThatWaitForARoundWhenLeadershipIsLost() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    for (int i = 0; i < 50; i++) {
      slowRound(cluster, leader, i);
    }
    leader.isolated = true;
    leader.submit("never committed");
    leader.pump();
    Outcome waiting = leader.submit("waits for it");
    leader.pump();
    assertThat(waiting.notifications).isZero();
    Node next = cluster.follower();
    for (int i = 0; waiting.notifications == 0 && i < 100; i++) {
      cluster.ticks(1);
    }
    assertThat(waiting.refusal).isIn(Reason.NOT_LEADER, Reason.NO_LEADER);
    leader.isolated = false;
    cluster.ticks(5);
    assertThat(next.machine().commands()).doesNotContain("waits for it", "never committed");
  }

  @Test
  void proposesDelayedCommandsWithoutFurtherInput() {
    TestCluster cluster = new TestCluster(1).start();
    Node leader = cluster.elect();
    for (int i = 0; i < 50; i++) {
      slowRound(cluster, leader, i);
    }
    leader.disk.stalled = true;
    leader.submit("first");
    leader.pump();
    Outcome waiting = leader.submit("waits for it");
    leader.pump();
    assertThat(waiting.notifications).isZero();
    leader.disk.stalled = false;
    cluster.settle();
    assertThat(leader.machine().commands()).endsWith("first", "waits for it");
  }

  @Test
  void refusesCommandsThatWaitForARoundWhenTheStateMachineLagsTooFarBehind() {
    TestCluster cluster = new TestCluster(1);
    cluster.drivers =
        config ->
            config.withLimits(DriverLimits.DEFAULTS.withEntryBytes(1_000).withApply(1_000, 1_000));
    Node leader = cluster.start().elect();
    for (int i = 0; i < 50; i++) {
      slowRound(cluster, leader, i);
    }
    leader.applyStalled = true;
    leader.submit("a".repeat(5_000));
    leader.submit("b".repeat(5_000));
    leader.submit("c".repeat(5_000));
    cluster.settle();
    Outcome refused = leader.submit("one too many");
    cluster.settle();
    assertThat(refused.refusal).isEqualTo(Reason.OVERLOADED);
  }

  /** Runs a replication round in which the leader's disk write takes a millisecond. */
  private static void slowRound(TestCluster cluster, Node leader, int number) {
    leader.disk.stalled = true;
    leader.submit("slow " + number);
    cluster.settle();
    leader.nanos += 1_000_000;
    leader.disk.stalled = false;
    cluster.settle();
  }

  @Test
  void wakesTheHostOnceForABurst() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    int before = leader.wakeUps;
    IntStream.range(0, 1000).forEach(i -> leader.submit("c" + i));
    assertThat(leader.wakeUps - before).isEqualTo(1);
  }

  @Test
  void startsANewEntryAtTheSizeLimit() {
    TestCluster cluster = new TestCluster(3);
    cluster.drivers = config -> config.withLimits(DriverLimits.DEFAULTS.withEntryBytes(100));
    Node leader = cluster.start().elect();
    DriverStats before = leader.driver().stats();
    // 40 bytes and one for the length: two fit into 100 bytes.
    List<Outcome> outcomes =
        IntStream.range(0, 21).mapToObj(i -> leader.submit("%040d".formatted(i))).toList();
    cluster.settle();
    assertThat(leader.driver().stats().entries() - before.entries()).isEqualTo(11);
    long first = outcomes.getFirst().index;
    for (int i = 0; i < outcomes.size(); i++) {
      assertThat(outcomes.get(i).index).isEqualTo(first + i / 2);
    }
    assertThat(leader.machine().commands())
        .isEqualTo(IntStream.range(0, 21).mapToObj("%040d"::formatted).toList());
  }

  @Test
  void oversizedCommandGetsItsOwnEntry() {
    TestCluster cluster = new TestCluster(3);
    cluster.drivers = config -> config.withLimits(DriverLimits.DEFAULTS.withEntryBytes(10));
    Node leader = cluster.start().elect();
    leader.submit("a");
    leader.submit("a command of more than ten bytes");
    leader.submit("b");
    cluster.settle();
    assertThat(leader.machine().commands())
        .containsExactly("a", "a command of more than ten bytes", "b");
  }

  @Test
  void proposeThrowsForACommandOverTheSizeLimit() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    byte[] tooLarge = new byte[DriverLimits.DEFAULTS.maxCommandBytes() + 1];
    Outcome outcome = new Outcome();
    assertThatThrownBy(() -> leader.group().propose(tooLarge, outcome))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("maxCommandBytes");
    assertThat(outcome.notifications).isZero();
  }

  @Test
  void replicatesWhileTheLeadersOwnDiskIsBusy() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    Node follower = cluster.follower();
    leader.disk.stalled = true;
    Outcome outcome = leader.propose("parallel");
    cluster.ticks(2);
    assertThat(follower.disk.image(TestCluster.GROUP).lastIndex()).isEqualTo(outcome.index);
    assertThat(follower.machine().commands())
        .as("two of three hold it durably")
        .containsExactly("parallel");
    assertThat(leader.disk.image(TestCluster.GROUP).lastIndex()).isLessThan(outcome.index);
    assertThat(leader.machine().commands()).as("the entry is not durable on the leader").isEmpty();
    leader.disk.stalled = false;
    cluster.settle();
    assertThat(leader.machine().commands()).containsExactly("parallel");
  }

  @Test
  void pausesAppendsDuringCongestionAndResumesWithoutAHeartbeat() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    leader.driver().congested(3, true);
    cluster.settle();
    cluster.sent.clear();
    for (int i = 0; i < 20; i++) {
      leader.propose("c" + i);
    }
    cluster.ticks(2);
    assertThat(leader.machine().commands()).as("the leader and node 2 form a quorum").hasSize(20);
    assertThat(cluster.node(3).machine().commands()).isEmpty();
    assertThat(cluster.sent)
        .noneMatch(message -> message.to() == 3 && message instanceof Message.AppendRequest)
        .anyMatch(message -> message.to() == 3 && message instanceof Message.Heartbeat);

    leader.driver().congested(3, false);
    cluster.settle();
    assertThat(cluster.node(3).machine().commands()).hasSize(20);
  }

  /** The congestion is reported before, together with or after the quorum's acknowledgement. */
  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6})
  void sendsNoCommitNotificationDuringCongestion(int stepsBeforeCongestion) {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    // The entries are frequent enough for some notifications to be delayed.
    for (int i = 0; i < 20; i++) {
      leader.submit("c" + i);
      for (int step = 0; step < stepsBeforeCongestion; step++) {
        cluster.tryStep();
      }
      leader.driver().congested(3, true);
      cluster.sent.clear();
      cluster.settle();
      assertThat(cluster.sent)
          .noneMatch(message -> message.to() == 3 && message instanceof Message.AppendRequest);
      assertThat(cluster.node(2).machine().commands()).endsWith("c" + i);

      leader.driver().congested(3, false);
      cluster.settle();
      assertThat(cluster.node(3).machine().commands()).endsWith("c" + i);
    }
  }

  @Test
  void acknowledgesNothingThatIsNotDurable() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    cluster.all().stream().filter(node -> node != leader).forEach(node -> node.disk.stalled = true);
    Outcome outcome = leader.propose("not yet");
    cluster.sent.clear();
    cluster.ticks(1);
    assertThat(leader.status().commit()).isLessThan(outcome.index);
    assertThat(cluster.sent)
        .noneMatch(message ->
            message instanceof Message.AppendAccepted ack && ack.matchIndex() >= outcome.index);
    cluster.follower().disk.stalled = false;
    cluster.settle();
    assertThat(leader.status().commit()).isEqualTo(outcome.index);
  }

  @Test
  void batchesEntriesThatArriveDuringAWrite() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect();
    leader.disk.stalled = true;
    int before = leader.disk.writes;
    for (int i = 0; i < 50; i++) {
      leader.submit("c" + i);
      leader.pump();
    }
    assertThat(leader.disk.inFlight())
        .as("writes in flight")
        .isEqualTo(DriverLimits.DEFAULTS.maxWritesInFlight());
    leader.disk.stalled = false;
    cluster.settle();
    assertThat(leader.disk.writes - before).as("writes for fifty commands").isEqualTo(3);
    assertThat(leader.machine().commands()).hasSize(50);
  }

  @Test
  void appliesCommittedEntriesInBoundedBatches() {
    TestCluster cluster = new TestCluster(3);
    cluster.drivers =
        config ->
            config.withLimits(DriverLimits.DEFAULTS.withEntryBytes(20).withApply(500, 1 << 20));
    Node leader = cluster.start().elect();
    leader.machine().batches.clear();
    IntStream.range(0, 200).forEach(i -> leader.submit("command-%09d".formatted(i)));
    cluster.settle();
    assertThat(leader.machine().commands()).hasSize(200);
    assertThat(leader.machine().batches).allMatch(size -> size <= 500 / 24).hasSizeGreaterThan(10);
  }

  @Test
  void ordersRoleChangesWithApplying() {
    TestCluster cluster = TestCluster.ofThree();
    Node old = cluster.elect(1);
    old.propose("before");
    cluster.ticks(1);
    old.group().transferLeadership(2);
    cluster.ticks(3);
    Node successor = cluster.node(2);
    assertThat(cluster.leader()).isSameAs(successor);
    successor.propose("after");
    cluster.ticks(1);
    long term = successor.status().term();
    for (Node node : cluster.all()) {
      List<String> events = new ArrayList<>(node.machine().events);
      events.removeIf(event ->
          !event.equals("before") && !event.equals("after") && !event.endsWith(" in " + term));
      assertThat(events.getFirst()).isEqualTo("before");
      assertThat(events.getLast()).isEqualTo("after");
      assertThat(events).contains(node == successor ? "leads in " + term : "follows 2 in " + term);
    }
  }

  @Test
  void deliversConfigurationChangesInLogOrder() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    leader.submit("before");
    Outcome outcome = new Outcome();
    leader.pump();
    leader.group().proposeChange(ConfChange.simple(ConfChange.Kind.REMOVE, 3), outcome);
    leader.pump();
    leader.submit("after");
    cluster.settle();
    cluster.ticks(1);
    assertThat(outcome.notifications).isEqualTo(1);
    assertThat(outcome.refusal).isNull();
    assertThat(leader.machine().events).endsWith("before", "voters [1, 2]", "after");
    assertThat(leader.status().confState().voters()).containsExactly(1L, 2L);
    assertThat(cluster.node(2).machine().confState().voters()).containsExactly(1L, 2L);
    cluster.node(2).isolated = true;
    cluster.ticks(1);
    assertThat(leader.propose("without quorum").refusal).isNull();
    assertThat(leader.machine().commands()).doesNotContain("without quorum");
  }

  @Test
  void dropsCommandsThatAPeerForwards() {
    TestCluster cluster = TestCluster.ofThree();
    Node leader = cluster.elect(1);
    byte[] notPacked = "not packed".getBytes(StandardCharsets.UTF_8);
    leader
        .driver()
        .received(TestCluster.GROUP, new Message.ForwardedProposal(2, 1, List.of(notPacked)));
    leader.driver().received(77, new Message.Heartbeat(2, 1, 1, 0, 0));
    leader.driver().received(TestCluster.GROUP, new Message.Heartbeat(2, 3, 1, 0, 0));
    cluster.settle();
    assertThat(leader.failure).isNull();
    assertThat(leader.driver().stats().droppedMessages()).isEqualTo(3);
    assertThat(leader.machine().commands()).isEmpty();
  }
}
