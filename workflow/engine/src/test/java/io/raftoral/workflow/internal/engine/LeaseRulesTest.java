package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.internal.engine.cluster.EngineConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

/**
 * A leader runs effects only while no other node can run any. It needs a valid leader lease, and
 * stops its effects before a leadership transfer (the "Transfer" rule of {@code
 * docs/spec/README.md}).
 */
class LeaseRulesTest {
  /** The workflow type "program", which runs one operation for each letter of its input. */
  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster started(String operations) {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"" + operations + "\"");
    return cluster;
  }

  private static void assertInvariants(TestCluster cluster) {
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(cluster, node, "w");
    }
  }

  @Test
  void noEffectStartsWithoutALease() {
    TestCluster cluster = program.on(3);
    cluster.node(1).group.lease(Long.MIN_VALUE);
    cluster.elect(1);
    cluster.settle();
    cluster.submit("program", "w", "\"cl\"");
    cluster.advance(500);
    assertThat(cluster.world.calls()).isEmpty();

    cluster.node(1).group.lease(null);
    cluster.advance(500);
    assertThat(cluster.world.calls()).hasSize(1);
    assertInvariants(cluster);
  }

  @Test
  void noEffectStartsWithTooLittleOfTheLeaseLeft() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    long marginNanos = EngineConfig.of("c", "n", 1).leaseMarginMs() * 1_000_000;
    cluster.node(1).group.lease(cluster.runtime.nanoTime() + marginNanos);
    cluster.submit("program", "w", "\"l\"");
    cluster.settle();
    assertThat(cluster.world.calls()).isEmpty();

    cluster.node(1).group.lease(cluster.runtime.nanoTime() + marginNanos + 1_000_000_000);
    cluster.advance(10);
    assertThat(cluster.world.calls()).hasSize(1);
  }

  @Test
  void anEffectIsInterruptedBeforeTheLeaseEndsAndThatIsNeverRecorded() {
    TestCluster cluster = started("la");
    cluster.world.block();
    cluster.settle();
    long marginMs = EngineConfig.of("c", "n", 1).leaseMarginMs();
    cluster.node(1).group.lease(cluster.runtime.nanoTime() + (500 + marginMs) * 1_000_000);
    // The engine last saw an unlimited lease, and checks again only at the expiry that it expects.
    cluster.node(1).group.lease(Long.MIN_VALUE);
    cluster.elect(2);
    cluster.tellRole(1);
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();

    cluster.world.unblock();
    cluster.settle();
    assertThat(cluster.world.calls("alo")).hasSize(2);
    assertInvariants(cluster);
  }

  @Test
  void anEffectThatLostItsLeaseRunsAgainWhenTheLeaseIsBackWithTheSameKey() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.node(1).group.lease(cluster.runtime.nanoTime() + 1_000_000_000);
    cluster.world.block();
    cluster.submit("program", "w", "\"cla\"");
    cluster.settle();
    assertThat(cluster.world.calls()).hasSize(1);

    cluster.advance(1_100);
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();
    assertThat(cluster.describe(1, "w").journal()).hasSize(1);

    cluster.world.unblock();
    cluster.node(1).group.lease(null);
    cluster.advance(1_000);
    assertThat(cluster.world.calls()).hasSize(2);
    assertThat(cluster.world.calls().get(0).context())
        .isEqualTo(cluster.world.calls().get(1).context());
    assertInvariants(cluster);
  }

  @Test
  void anEffectDoesNotUseTheLeaseOfATermUnknownToItsEngine() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    // Node 1 has lost leadership and won it again, and its apply thread is behind.
    cluster.node(1).group.leaseTerm(3);
    cluster.submit("program", "w", "\"la\"");
    cluster.advance(100);
    assertThat(cluster.world.calls()).isEmpty();

    cluster.node(1).group.leaseTerm(0);
    cluster.advance(100);
    assertThat(cluster.world.calls()).hasSize(1);
  }

  /** Returns a cluster in which an effect runs on node 1, whose lease has a second left. */
  private TestCluster withAnEffectUnderASecondOfLease() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    expireLeaseIn(cluster, 1_000);
    cluster.world.block();
    cluster.submit("program", "w", "\"la\"");
    cluster.settle();
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);
    return cluster;
  }

  private static void expireLeaseIn(TestCluster cluster, long ms) {
    cluster.node(1).group.lease(cluster.runtime.nanoTime() + ms * 1_000_000);
  }

  @Test
  void anEffectContinuesAfterAPauseWithoutALeaderChange() {
    TestCluster cluster = withAnEffectUnderASecondOfLease();
    cluster.node(1).group.quorum(true);
    for (int pauses = 0; pauses < 3; pauses++) {
      cluster.runtime.pass(2_000);
      cluster.advance(100);
      expireLeaseIn(cluster, 1_000);
      cluster.advance(100);
    }
    assertThat(cluster.node(1).group.questions()).isPositive();

    cluster.world.unblock();
    cluster.advance(100);
    assertThat(cluster.world.calls()).hasSize(1);
    assertInvariants(cluster);
  }

  @Test
  void anEffectIsInterruptedAfterAPauseIfNoQuorumAnswers() {
    TestCluster cluster = withAnEffectUnderASecondOfLease();
    cluster.runtime.pass(2_000);
    cluster.advance(90);
    assertThat(cluster.engine(1).status().effectsInFlight())
        .as("effects in flight while a quorum may still respond")
        .isEqualTo(1);
    cluster.advance(15);
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();
    assertThat(cluster.node(1).group.questions()).isEqualTo(1);
  }

  @Test
  void aSecondPauseExtendsTheWaitForTheQuorum() {
    TestCluster cluster = withAnEffectUnderASecondOfLease();
    cluster.runtime.pass(2_000);
    cluster.advance(5);
    cluster.runtime.pass(2_000);
    cluster.advance(5);
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);
  }

  @Test
  void anEffectIsInterruptedAfterAPauseOnceTheNodeLearnsItWasDeposed() {
    TestCluster cluster = withAnEffectUnderASecondOfLease();
    cluster.runtime.pass(2_000);
    cluster.elect(2);
    cluster.runtime.runUntilIdle();
    cluster.runLater();
    cluster.runtime.pass(5);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();
  }

  @Test
  void aPartitionedLeaderChecksTheQuorumAndInterruptsEffectsBeforeItsLeaseExpires() {
    TestCluster cluster = withAnEffectUnderASecondOfLease();
    long marginMs = EngineConfig.of("c", "n", 1).leaseMarginMs();
    cluster.advance(1_000 - marginMs - 5);
    assertThat(cluster.node(1).group.questions()).isEqualTo(1);
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);
    cluster.advance(10);
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();
  }

  @Test
  void theQuorumIsNotCheckedWhileNoEffectRuns() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    expireLeaseIn(cluster, 1_000);
    cluster.submit("program", "w", "\"cl\"");
    cluster.advance(100);
    cluster.runtime.pass(2_000);
    cluster.submit("program", "late", "\"l\"");
    cluster.advance(500);
    assertThat(cluster.node(1).group.questions()).isZero();
    assertThat(cluster.world.calls()).as("no effect starts without a lease").hasSize(1);
  }

  @Test
  void aClosingNodeFinishesAtMostOnceEffectsAndStartsNoStepThatMayOutlastIt() {
    TestCluster cluster = program.on(3);
    cluster.elect(1);
    cluster.settle();
    cluster.world.block();
    cluster.submit("program", "once", "\"m\"");
    cluster.settle();
    assertThat(cluster.engine(1).tryDrain(20_000)).isFalse();

    cluster.submit("program", "late", "\"m\"");
    cluster.submit("program", "other", "\"l\"");
    cluster.settle();
    assertThat(callingWorkflowIds(cluster)).containsExactly("once");

    cluster.world.unblock();
    cluster.settle();
    assertThat(cluster.engine(1).tryDrain()).isTrue();
    cluster.elect(2);
    cluster.settle();
    assertThat(callingWorkflowIds(cluster)).containsExactlyInAnyOrder("once", "other", "late");
    assertThat(cluster.describe(2, "once").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  private static List<String> callingWorkflowIds(TestCluster cluster) {
    return cluster.world.calls().stream().map(each -> each.context().workflowId()).toList();
  }

  @Test
  void effectsStopBeforeALeadershipTransferForTheRestOfTheTerm() {
    TestCluster cluster = started("cltl");
    cluster.world.block();
    cluster.settle();
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);

    cluster.engine(1).transferLeadership(2);
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();
    assertThat(cluster.node(1).group.transferredTo()).isEqualTo(2);
    cluster.world.unblock();
    // The transfer fails and node 1 stays leader. Workflows continue, but effects do not start.
    cluster.advance(500);
    assertThat(cluster.world.calls()).hasSize(1);

    cluster.elect(2);
    cluster.advance(2_000);
    assertThat(cluster.world.calls()).hasSize(3);
    assertThat(cluster.world.calls().subList(1, 3))
        .allMatch(call -> call.context().node().equals("n2"));
    assertInvariants(cluster);
  }

  @Test
  void anIncompleteTransferIsRetriedWithOtherTargets() {
    TestCluster cluster = started("t");
    cluster.settle();
    cluster.engine(1).transferLeadership(2);
    assertThat(cluster.node(1).group.transferredTo()).isEqualTo(2);

    cluster.advance(Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(cluster.node(1).group.transferredTo()).isEqualTo(3);
    cluster.advance(Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(cluster.node(1).group.transferredTo()).isEqualTo(2);

    cluster.elect(3);
    cluster.settle();
    cluster.advance(10 * Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(cluster.node(1).group.transferredTo()).isEqualTo(2);
  }

  @Test
  void transferThatLosesItsTargetsEndsInANewTermAndEffectsStartAgain() {
    TestCluster cluster = started("cltl");
    cluster.settle();
    int calls = cluster.world.calls().size();
    cluster.engine(1).transferLeadership(2);
    cluster.vote(1L);
    cluster.advance(Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(cluster.world.calls()).hasSize(calls);
    assertThat(cluster.node(1).group.transferredTo()).isEqualTo(1);

    // The real driver would now start a new term.
    cluster.elect(1);
    cluster.advance(2_000);
    assertThat(cluster.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void transferToSelfOrANonVoterStopsNoEffects() {
    TestCluster cluster = started("cltl");
    cluster.world.block();
    cluster.settle();
    cluster.engine(1).transferLeadership(1);
    cluster.engine(1).transferLeadership(9);
    assertThat(cluster.engine(1).status().effectsInFlight()).isEqualTo(1);
    assertThat(cluster.node(1).group.transferredTo()).isZero();
    cluster.world.unblock();
    cluster.settle();
  }

  @Test
  void transferInAGroupOfOneStopsNoEffects() {
    TestCluster singleNode = program.on(1);
    singleNode.elect(1);
    singleNode.settle();
    singleNode.engine(1).transferLeadership(1);
    singleNode.submit("program", "w", "\"la\"");
    singleNode.advance(1_000);
    assertThat(singleNode.world.calls()).hasSize(1);
    assertThat(singleNode.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }
}
