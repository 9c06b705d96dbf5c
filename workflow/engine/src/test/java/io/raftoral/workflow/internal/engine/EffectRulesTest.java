package io.raftoral.workflow.internal.engine;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/**
 * Tests two rules of {@code docs/spec/README.md}. "Output commit": an effect starts only after the
 * run's earlier outcomes are applied. "At most once": an at-most-once effect first commits an
 * intent record, which prevents a second execution.
 */
class EffectRulesTest {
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
  void anEffectStartsOnlyAfterAllEarlierStepsAreApplied() {
    TestCluster cluster = started("cal");
    cluster.runtime.runUntilIdle();
    cluster.commit();
    cluster.deliver(1);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.uncommitted()).isPositive();
    assertThat(cluster.world.calls()).isEmpty();

    cluster.settle();
    assertThat(cluster.world.calls()).hasSize(1);
    assertInvariants(cluster);
  }

  @Test
  void anAtMostOnceEffectWaitsForItsIntentToBeApplied() {
    TestCluster cluster = started("m");
    cluster.runtime.runUntilIdle();
    cluster.commit();
    cluster.deliver(1);
    cluster.runtime.runUntilIdle();
    assertThat(cluster.uncommitted()).isEqualTo(1);
    assertThat(cluster.world.calls()).isEmpty();

    cluster.settle();
    assertThat(cluster.world.calls()).hasSize(1);
  }

  @Test
  void aNewLeaderThatFindsAnIntentRecordsAnUnknownOutcome() {
    TestCluster cluster = started("ma");
    cluster.world.block();
    cluster.settle();
    assertThat(cluster.world.calls("amo")).hasSize(1);

    cluster.crash(1);
    cluster.elect(2);
    cluster.world.unblock();
    cluster.settle();

    assertThat(cluster.world.calls("amo")).hasSize(1);
    assertThat(ProgramWorkflow.result(cluster, 2, "w")).contains(ProgramWorkflow.UNKNOWN);
    ProgramWorkflow.check(cluster, 3, "w");
  }

  @Test
  void aThreadRebuiltInTheSameTermRecordsAnOpenIntentAsUnknown() {
    TestCluster cluster = started("ma");
    cluster.world.block();
    cluster.settle();
    cluster.node(1).group.lease(Long.MIN_VALUE);
    cluster.advance(200);
    assertThat(cluster.engine(1).status().effectsInFlight()).isZero();

    cluster.node(1).group.lease(null);
    cluster.world.unblock();
    cluster.advance(1_000);

    assertThat(cluster.world.calls("amo")).hasSize(1);
    assertThat(ProgramWorkflow.result(cluster, 1, "w")).contains(ProgramWorkflow.UNKNOWN);
    assertInvariants(cluster);
  }
}
