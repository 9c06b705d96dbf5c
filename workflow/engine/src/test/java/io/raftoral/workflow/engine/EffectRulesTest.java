package io.raftoral.workflow.engine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/** The "Output commit" and "At most once" rules: when an effect may run, and how often. */
class EffectRulesTest {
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
  void anEffectStartsOnlyAfterAllEarlierStepsAreApplied() {
    TestCluster three = started("cal");
    three.runtime.runUntilIdle();
    three.commit();
    three.deliver(1);
    three.runtime.runUntilIdle();
    assertThat(three.uncommitted()).isPositive();
    assertThat(three.world.calls()).isEmpty();

    three.settle();
    assertThat(three.world.calls()).hasSize(1);
    assertInvariants(three);
  }

  @Test
  void anAtMostOnceEffectWaitsForItsIntentToBeApplied() {
    TestCluster three = started("m");
    three.runtime.runUntilIdle();
    three.commit();
    three.deliver(1);
    three.runtime.runUntilIdle();
    assertThat(three.uncommitted()).isEqualTo(1);
    assertThat(three.world.calls()).isEmpty();

    three.settle();
    assertThat(three.world.calls()).hasSize(1);
  }

  @Test
  void aNewLeaderThatFindsAnIntentRecordsAnUnknownOutcome() {
    TestCluster three = started("ma");
    three.world.block();
    three.settle();
    assertThat(three.world.calls("amo")).hasSize(1);

    three.crash(1);
    three.elect(2);
    three.world.unblock();
    three.settle();

    assertThat(three.world.calls("amo")).hasSize(1);
    assertThat(ProgramWorkflow.result(three, 2, "w")).contains(ProgramWorkflow.UNKNOWN);
    ProgramWorkflow.check(three, 3, "w");
  }

  @Test
  void aThreadRebuiltInTheSameTermRecordsAnOpenIntentAsUnknown() {
    TestCluster three = started("ma");
    three.world.block();
    three.settle();
    three.node(1).group.lease(Long.MIN_VALUE);
    three.advance(200);
    assertThat(three.engine(1).status().effectsInFlight()).isZero();

    three.node(1).group.lease(null);
    three.world.unblock();
    three.advance(1_000);

    assertThat(three.world.calls("amo")).hasSize(1);
    assertThat(ProgramWorkflow.result(three, 1, "w")).contains(ProgramWorkflow.UNKNOWN);
    assertInvariants(three);
  }
}
