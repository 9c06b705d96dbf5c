package io.raftoral.workflow.internal.engine.owners;

import static org.assertj.core.api.Assertions.assertThat;

import io.raftoral.proto.v1.ClientProto.Ejection.State;
import java.util.List;
import org.junit.jupiter.api.Test;

class EjectionPolicyTest {
  private DetectorCluster cluster = new DetectorCluster(3);

  @Test
  void aSlowNodeIsSetAsideUntilItHasBeenHealthyForThirtySeconds() {
    cluster.node(3).delayMs = 200;
    assertThat(cluster.asideAfter(4)).isZero();
    assertThat(cluster.asideAfter(1)).isEqualTo(3);
    assertThat(cluster.asideAfter(100)).isEqualTo(3);
    cluster.node(3).delayMs = 0;
    assertThat(cluster.asideAfter(37)).isEqualTo(3);
    assertThat(cluster.asideAfter(2)).isZero();
  }

  @Test
  void shortPausesAreTolerated() {
    for (int i = 0; i < 10; i++) {
      cluster.node(3).delayMs = 900;
      cluster.run(2);
      cluster.node(3).delayMs = 0;
      cluster.run(3);
    }
    assertThat(cluster.ejections).isZero();
  }

  @Test
  void longPausesAddUpAlthoughReportsAreMissing() {
    cluster.node(3).delayMs = 2_000;
    cluster.run(3);
    cluster.node(3).up = false;
    cluster.run(2);
    cluster.node(3).up = true;
    assertThat(cluster.asideAfter(2)).isEqualTo(3);
  }

  @Test
  void smallDifferencesAreTolerated() {
    cluster.node(3).delayMs = 24;
    cluster.node(3).syncMs = 24;
    cluster.run(30);
    assertThat(cluster.cause(3)).isEmpty();
  }

  @Test
  void aMaskedDiskIsOnlyNamed() {
    cluster.node(3).syncMs = 300;
    assertThat(cluster.asideAfter(30)).isZero();
    assertThat(cluster.cause(3)).isEqualTo("disk");
    cluster.node(3).applyLagMs = 200;
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
  }

  @Test
  void aHungDiskIsSetAsideBeforeMaskingEnds() {
    cluster.node(1).syncMs = 2_000;
    assertThat(cluster.asideAfter(5)).isEqualTo(1);
  }

  @Test
  void aDiskIsNotComparedWithUnmeasuredOnes() {
    cluster.node(1).syncMs = 0;
    cluster.node(2).syncMs = 0;
    cluster.node(3).syncMs = 2_000;
    cluster.run(30);
    assertThat(cluster.ejections).isZero();
  }

  @Test
  void aRestartClearsTheVerdictAndANewProcessIsNotJudgedForAMinute() {
    cluster.node(3).delayMs = 200;
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
    cluster.node(3).restart();
    assertThat(cluster.asideAfter(1)).isZero();
    assertThat(cluster.asideAfter(60)).isZero();
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
  }

  @Test
  void theVerdictSurvivesAnElectionAndTheRestartOfTheLeader() {
    cluster.node(3).delayMs = 200;
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
    cluster.node(3).delayMs = 0;
    assertThat(cluster.asideAfter(15)).isEqualTo(3);
    cluster.node(1).restart();
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
    cluster.elect(1);
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
  }

  @Test
  void aSecondFailureReadmitsTheNodeButOneFailedProbeDoesNot() {
    cluster.node(3).delayMs = 200;
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
    cluster.node(2).up = false;
    assertThat(cluster.asideAfter(1)).isEqualTo(3);
    assertThat(cluster.asideAfter(1)).isZero();
    assertThat(cluster.asideAfter(60)).isZero();
    cluster.node(2).up = true;
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
  }

  @Test
  void aDrainedNodeIsNotPartOfAHealthyMajority() {
    cluster.node(3).delayMs = 200;
    cluster.drained.add(2L);
    cluster.run(30);
    assertThat(cluster.ejections).isZero();
  }

  @Test
  void aClosingNodeIsNotPartOfAHealthyMajority() {
    cluster.node(3).delayMs = 200;
    cluster.node(2).leaving = true;
    cluster.run(30);
    assertThat(cluster.ejections).isZero();
  }

  @Test
  void twoSickNodesOfThreeBothStay() {
    cluster.node(3).syncMs = 2_000;
    cluster.node(2).delayMs = 200;
    cluster.run(30);
    assertThat(cluster.ejections).isZero();
  }

  @Test
  void twoVotersBothStay() {
    cluster = new DetectorCluster(2);
    cluster.node(2).syncMs = 2_000;
    cluster.run(30);
    assertThat(cluster.ejections).isZero();
    assertThat(cluster.cause(2)).isEqualTo("disk");
  }

  @Test
  void onlyOneOfFiveIsAsideAndADeadOneMakesWay() {
    cluster = new DetectorCluster(5);
    cluster.node(5).delayMs = 200;
    assertThat(cluster.asideAfter(5)).isEqualTo(5);
    cluster.node(2).syncMs = 2_000;
    cluster.node(5).delayMs = 3_000;
    assertThat(cluster.asideAfter(30)).isEqualTo(5);
    cluster.node(5).up = false;
    assertThat(cluster.asideAfter(31)).isEqualTo(2);
  }

  @Test
  void drainingTheNodeOrTurningTheSwitchOffEndsTheEjection() {
    cluster.node(3).delayMs = 200;
    assertThat(cluster.asideAfter(5)).isEqualTo(3);
    cluster.drained.add(3L);
    assertThat(cluster.asideAfter(1)).isZero();
    cluster.drained.clear();
    assertThat(cluster.asideAfter(1)).isEqualTo(3);
    cluster.enabled = false;
    assertThat(cluster.asideAfter(1)).isZero();
  }

  @Test
  void slownessThatFollowsTheWorkUndoesTheEjectionForTenMinutes() {
    cluster.node(1).delayMs = 200;
    assertThat(cluster.asideAfter(6)).isEqualTo(1);
    cluster.elect(2);
    cluster.node(1).delayMs = 0;
    cluster.node(2).delayMs = 200;
    assertThat(cluster.asideAfter(4)).isZero();
    assertThat(cluster.asideAfter(595)).isZero();
    assertThat(cluster.ejections).isOne();
    assertThat(cluster.asideAfter(10)).isEqualTo(2);
  }

  @Test
  void failingEffectsAreTestedOnProbation() {
    cluster.node(3).failingEffect = "Order.charge";
    assertThat(cluster.run(1).getMessage()).contains("Order.charge");
    cluster.node(3).failingEffect = "";
    assertThat(cluster.run(31).getState()).isEqualTo(State.STATE_PROBATION);
    assertThat(cluster.run(30).getState()).isEqualTo(State.STATE_NONE);
  }

  @Test
  void eachRelapseDoublesTheRecoveryTimeUpToHalfAnHour() {
    for (int seconds : List.of(30, 60, 120, 240, 480, 960, 1_800, 1_800)) {
      cluster.node(3).failingEffect = "Order.charge";
      assertThat(cluster.asideAfter(1)).isEqualTo(3);
      cluster.node(3).failingEffect = "";
      assertThat(cluster.asideAfter(seconds - 1)).isEqualTo(3);
      assertThat(cluster.asideAfter(2)).isZero();
    }
  }
}
