package io.raftoral.raft.driver;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests how two groups on one node share replication rounds when disk latency dominates. */
class RoundCoordinatorTest {
  private static final long WRITE_NANOS = 200_000;
  private static final long ROUND_NANOS = 300_000;

  private final ManualClockHost clock = new ManualClockHost();
  private final RoundCoordinator rounds = new RoundCoordinator(clock);
  private final RoundCoordinator.Share one = rounds.new Share();
  private final RoundCoordinator.Share other = rounds.new Share();
  private long index;

  @BeforeEach
  void learnsHowLongRoundsTake() {
    quickRounds();
  }

  private void quickRounds() {
    for (int i = 0; i < 50; i++) {
      propose(one);
      end(one);
    }
  }

  private void propose(RoundCoordinator.Share... groups) {
    index++;
    for (RoundCoordinator.Share group : groups) {
      group.proposed(index, 1);
    }
    rounds.begin();
  }

  private void end(RoundCoordinator.Share group) {
    clock.nanos += WRITE_NANOS;
    group.written(index);
    clock.nanos += ROUND_NANOS - WRITE_NANOS;
    group.ended(index);
  }

  /** Returns whether a new command for the group would be delayed. */
  private boolean holds(RoundCoordinator.Share group) {
    group.waits(1);
    rounds.decide();
    boolean holds = group.holds();
    group.waits(-1);
    return holds;
  }

  @Test
  void aGroupWaitsForTheRoundOfAnother() {
    propose(one);
    assertThat(holds(other)).isTrue();

    end(one);

    assertThat(holds(other)).isFalse();
  }

  @Test
  void roundEndsOnlyWhenAllOfItsGroupsHaveFinished() {
    propose(one, other);
    end(one);
    assertThat(holds(one)).isTrue();

    end(other);

    assertThat(holds(one)).isFalse();
  }

  @Test
  void batchThresholdCountsTheCommandsOfAllGroups() {
    propose(one);
    other.waits(BatchPacer.ENOUGH_COMMANDS - 2);
    assertThat(holds(one)).isTrue();

    other.waits(1);

    assertThat(holds(one)).isFalse();
    assertThat(other.holds()).isFalse();
  }

  @Test
  void stalledGroupDelaysOthersOnlyUpToTheLimit() {
    propose(one);
    assertThat(holds(other)).isTrue();

    clock.nanos += clock.wakesWithinNanos;

    assertThat(clock.wakesWithinNanos).isEqualTo(RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS);
    assertThat(holds(other)).isFalse();
    assertThat(holds(one)).as("its own commands could not be committed sooner").isTrue();
  }

  @Test
  void afterItsOwnRoundAGroupDoesNotWaitAgainForOneThatCannotCommit() {
    propose(one);
    clock.nanos += RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS;
    propose(other);
    assertThat(holds(other)).isTrue();

    end(other);

    assertThat(holds(other)).isFalse();
  }

  @Test
  void continuouslyBusyGroupDelaysOthersOnlyUpToTheLimit() {
    other.waits(1);
    for (long waited = 0;
        waited <= RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS;
        waited += 1_000_000) {
      propose(one);
      rounds.decide();
      assertThat(other.holds()).isEqualTo(waited < RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS);
      clock.nanos += 1_000_000;
    }
  }

  @Test
  void roundDoesNotStartIfItsOnlyGroupWasReset() {
    one.proposed(++index, 1);
    one.reset();
    rounds.begin();

    assertThat(holds(one)).isFalse();
  }

  @Test
  void entriesOfAnEarlierTermDoNotDelayCommands() {
    propose(one);
    clock.nanos += 1_000_000_000;

    one.reset();

    assertThat(holds(one)).isFalse();
    quickRounds();
    propose(one);
    assertThat(holds(one)).isTrue();
  }
}
