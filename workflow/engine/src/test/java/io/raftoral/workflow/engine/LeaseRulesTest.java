package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.workflow.RunStatus;
import io.raftoral.workflow.engine.cluster.EngineConfig;
import java.util.List;
import org.junit.jupiter.api.Test;

/** The "Transfer" rule and the lease: effects run only while no other node can run any. */
class LeaseRulesTest {
  private final ProgramWorkflow program = new ProgramWorkflow();

  private TestCluster started(String operations) {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    three.submit("program", "w", "\"" + operations + "\"");
    return three;
  }

  private static void assertInvariants(TestCluster three) {
    for (int node = 1; node <= 3; node++) {
      ProgramWorkflow.check(three, node, "w");
    }
  }

  @Test
  void noEffectStartsWithoutALease() {
    TestCluster three = program.on(3);
    three.node(1).group.lease(Long.MIN_VALUE);
    three.elect(1);
    three.settle();
    three.submit("program", "w", "\"cl\"");
    three.advance(500);
    assertThat(three.world.calls()).isEmpty();

    three.node(1).group.lease(null);
    three.advance(500);
    assertThat(three.world.calls()).hasSize(1);
    assertInvariants(three);
  }

  @Test
  void noEffectStartsWithTooLittleOfTheLeaseLeft() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    long marginNanos = EngineConfig.of("c", "n", 1).leaseMarginMs() * 1_000_000;
    three.node(1).group.lease(three.runtime.nanoTime() + marginNanos);
    three.submit("program", "w", "\"l\"");
    three.settle();
    assertThat(three.world.calls()).isEmpty();

    three.node(1).group.lease(three.runtime.nanoTime() + marginNanos + 1_000_000_000);
    three.advance(10);
    assertThat(three.world.calls()).hasSize(1);
  }

  @Test
  void anEffectIsInterruptedBeforeTheLeaseEndsAndThatIsNeverRecorded() {
    TestCluster three = started("la");
    three.world.block();
    three.settle();
    long marginMs = EngineConfig.of("c", "n", 1).leaseMarginMs();
    three.node(1).group.lease(three.runtime.nanoTime() + (500 + marginMs) * 1_000_000);
    // The guard last saw an unlimited lease, and checks again only at the expiry that it expects.
    three.node(1).group.lease(Long.MIN_VALUE);
    three.elect(2);
    three.tellRole(1);
    assertThat(three.engine(1).status().effectsInFlight()).isZero();

    three.world.unblock();
    three.settle();
    assertThat(three.world.calls("alo")).hasSize(2);
    assertInvariants(three);
  }

  @Test
  void anEffectThatLostItsLeaseRunsAgainWhenTheLeaseIsBackWithTheSameKey() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    three.node(1).group.lease(three.runtime.nanoTime() + 1_000_000_000);
    three.world.block();
    three.submit("program", "w", "\"cla\"");
    three.settle();
    assertThat(three.world.calls()).hasSize(1);

    three.advance(1_100);
    assertThat(three.engine(1).status().effectsInFlight()).isZero();
    assertThat(three.describe(1, "w").journal()).hasSize(1);

    three.world.unblock();
    three.node(1).group.lease(null);
    three.advance(1_000);
    assertThat(three.world.calls()).hasSize(2);
    assertThat(three.world.calls().get(0).context())
        .isEqualTo(three.world.calls().get(1).context());
    assertInvariants(three);
  }

  @Test
  void anEffectDoesNotUseTheLeaseOfATermUnknownToItsEngine() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    // Node 1 has lost leadership and won it again, and its apply thread is behind.
    three.node(1).group.leaseTerm(3);
    three.submit("program", "w", "\"la\"");
    three.advance(100);
    assertThat(three.world.calls()).isEmpty();

    three.node(1).group.leaseTerm(0);
    three.advance(100);
    assertThat(three.world.calls()).hasSize(1);
  }

  /** An effect runs on node 1, whose lease has a second left. */
  private TestCluster withAnEffectUnderASecondOfLease() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    lease(three, 1_000);
    three.world.block();
    three.submit("program", "w", "\"la\"");
    three.settle();
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);
    return three;
  }

  private static void lease(TestCluster three, long ms) {
    three.node(1).group.lease(three.runtime.nanoTime() + ms * 1_000_000);
  }

  @Test
  void anEffectContinuesAfterAPauseWithoutALeaderChange() {
    TestCluster three = withAnEffectUnderASecondOfLease();
    three.node(1).group.quorum(true);
    for (int pauses = 0; pauses < 3; pauses++) {
      three.runtime.pass(2_000);
      three.advance(100);
      lease(three, 1_000);
      three.advance(100);
    }
    assertThat(three.node(1).group.questions()).isPositive();

    three.world.unblock();
    three.advance(100);
    assertThat(three.world.calls()).hasSize(1);
    assertInvariants(three);
  }

  @Test
  void anEffectIsInterruptedAfterAPauseIfNoQuorumAnswers() {
    TestCluster three = withAnEffectUnderASecondOfLease();
    three.runtime.pass(2_000);
    three.advance(90);
    assertThat(three.engine(1).status().effectsInFlight())
        .as("the others may still answer")
        .isEqualTo(1);
    three.advance(15);
    assertThat(three.engine(1).status().effectsInFlight()).isZero();
    assertThat(three.node(1).group.questions()).isEqualTo(1);
  }

  @Test
  void aSecondPauseExtendsTheWaitForTheQuorum() {
    TestCluster three = withAnEffectUnderASecondOfLease();
    three.runtime.pass(2_000);
    three.advance(5);
    three.runtime.pass(2_000);
    three.advance(5);
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);
  }

  @Test
  void anEffectIsInterruptedAfterAPauseOnceTheNodeLearnsItWasDeposed() {
    TestCluster three = withAnEffectUnderASecondOfLease();
    three.runtime.pass(2_000);
    three.elect(2);
    three.runtime.runUntilIdle();
    three.runLater();
    three.runtime.pass(5);
    three.runtime.runUntilIdle();
    assertThat(three.engine(1).status().effectsInFlight()).isZero();
  }

  @Test
  void aPartitionedLeaderChecksTheQuorumAndInterruptsEffectsBeforeItsLeaseExpires() {
    TestCluster three = withAnEffectUnderASecondOfLease();
    long marginMs = EngineConfig.of("c", "n", 1).leaseMarginMs();
    three.advance(1_000 - marginMs - 5);
    assertThat(three.node(1).group.questions()).isEqualTo(1);
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);
    three.advance(10);
    assertThat(three.engine(1).status().effectsInFlight()).isZero();
  }

  @Test
  void theQuorumIsNotCheckedWhileNoEffectRuns() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    lease(three, 1_000);
    three.submit("program", "w", "\"cl\"");
    three.advance(100);
    three.runtime.pass(2_000);
    three.submit("program", "late", "\"l\"");
    three.advance(500);
    assertThat(three.node(1).group.questions()).isZero();
    assertThat(three.world.calls()).as("none begins without a lease").hasSize(1);
  }

  @Test
  void aClosingNodeFinishesAtMostOnceEffectsAndStartsOnlyRepeatableOnes() {
    TestCluster three = program.on(3);
    three.elect(1);
    three.settle();
    three.world.block();
    three.submit("program", "once", "\"m\"");
    three.settle();
    assertThat(three.engine(1).tryDrain()).isFalse();

    three.submit("program", "late", "\"m\"");
    three.submit("program", "other", "\"l\"");
    three.settle();
    assertThat(called(three)).containsExactly("once", "other");

    three.world.unblock();
    three.settle();
    assertThat(three.engine(1).tryDrain()).isTrue();
    three.elect(2);
    three.settle();
    assertThat(called(three)).containsExactly("once", "other", "late");
    assertThat(three.describe(2, "once").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  private static List<String> called(TestCluster three) {
    return three.world.calls().stream().map(each -> each.context().workflowId()).toList();
  }

  @Test
  void effectsStopBeforeALeadershipTransferForTheRestOfTheTerm() {
    TestCluster three = started("cltl");
    three.world.block();
    three.settle();
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);

    three.engine(1).transferLeadership(2);
    assertThat(three.engine(1).status().effectsInFlight()).isZero();
    assertThat(three.node(1).group.transferredTo()).isEqualTo(2);
    three.world.unblock();
    // The transfer fails and node 1 stays leader. Workflows continue, but effects do not start.
    three.advance(500);
    assertThat(three.world.calls()).hasSize(1);

    three.elect(2);
    three.advance(2_000);
    assertThat(three.world.calls()).hasSize(3);
    assertThat(three.world.calls().subList(1, 3))
        .allMatch(call -> call.context().node().equals("n2"));
    assertInvariants(three);
  }

  @Test
  void anIncompleteTransferIsRetriedWithOtherTargets() {
    TestCluster three = started("t");
    three.settle();
    three.engine(1).transferLeadership(2);
    assertThat(three.node(1).group.transferredTo()).isEqualTo(2);

    three.advance(Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(three.node(1).group.transferredTo()).isEqualTo(3);
    three.advance(Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(three.node(1).group.transferredTo()).isEqualTo(2);

    three.elect(3);
    three.settle();
    three.advance(10 * Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(three.node(1).group.transferredTo()).isEqualTo(2);
  }

  @Test
  void transferThatLosesItsTargetsEndsInANewTermAndEffectsStartAgain() {
    TestCluster three = started("cltl");
    three.settle();
    int calls = three.world.calls().size();
    three.engine(1).transferLeadership(2);
    three.vote(1L);
    three.advance(Leadership.TRANSFER_TIMEOUT_MS);
    assertThat(three.world.calls()).hasSize(calls);
    assertThat(three.node(1).group.transferredTo()).isEqualTo(1);

    // The real driver would now start a new term.
    three.elect(1);
    three.advance(2_000);
    assertThat(three.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }

  @Test
  void transferToSelfOrANonVoterStopsNoEffects() {
    TestCluster three = started("cltl");
    three.world.block();
    three.settle();
    three.engine(1).transferLeadership(1);
    three.engine(1).transferLeadership(9);
    assertThat(three.engine(1).status().effectsInFlight()).isEqualTo(1);
    assertThat(three.node(1).group.transferredTo()).isZero();
    three.world.unblock();
    three.settle();
  }

  @Test
  void transferInAGroupOfOneStopsNoEffects() {
    TestCluster one = program.on(1);
    one.elect(1);
    one.settle();
    one.engine(1).transferLeadership(1);
    one.submit("program", "w", "\"la\"");
    one.advance(1_000);
    assertThat(one.world.calls()).hasSize(1);
    assertThat(one.describe(1, "w").summary().status()).isEqualTo(RunStatus.COMPLETED);
  }
}
