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
  private final RoundCoordinator.Share firstGroup = rounds.new Share();
  private final RoundCoordinator.Share secondGroup = rounds.new Share();
  private long index;

  @BeforeEach
  void learnsHowLongRoundsTake() {
    quickRounds();
  }

  private void quickRounds() {
    for (int i = 0; i < 50; i++) {
      propose(firstGroup);
      end(firstGroup);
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
  private boolean shouldDelay(RoundCoordinator.Share group) {
    group.addQueuedCommands(1);
    rounds.decide();
    boolean delayCommands = group.shouldDelay();
    group.addQueuedCommands(-1);
    return delayCommands;
  }

  @Test
  void aGroupWaitsForTheRoundOfAnother() {
    propose(firstGroup);
    assertThat(shouldDelay(secondGroup)).isTrue();

    end(firstGroup);

    assertThat(shouldDelay(secondGroup)).isFalse();
  }

  @Test
  void roundEndsOnlyWhenAllOfItsGroupsHaveFinished() {
    propose(firstGroup, secondGroup);
    end(firstGroup);
    assertThat(shouldDelay(firstGroup)).isTrue();

    end(secondGroup);

    assertThat(shouldDelay(firstGroup)).isFalse();
  }

  @Test
  void batchThresholdCountsTheCommandsOfAllGroups() {
    propose(firstGroup);
    secondGroup.addQueuedCommands(BatchPacer.ENOUGH_COMMANDS - 2);
    assertThat(shouldDelay(firstGroup)).isTrue();

    secondGroup.addQueuedCommands(1);

    assertThat(shouldDelay(firstGroup)).isFalse();
    assertThat(secondGroup.shouldDelay()).isFalse();
  }

  @Test
  void stalledGroupDelaysOthersOnlyUpToTheLimit() {
    propose(firstGroup);
    assertThat(shouldDelay(secondGroup)).isTrue();

    clock.nanos += clock.wakesWithinNanos;

    assertThat(clock.wakesWithinNanos).isEqualTo(RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS);
    assertThat(shouldDelay(secondGroup)).isFalse();
    assertThat(shouldDelay(firstGroup))
        .as("its own commands could not be committed sooner")
        .isTrue();
  }

  @Test
  void afterItsOwnRoundAGroupDoesNotWaitAgainForOneThatCannotCommit() {
    propose(firstGroup);
    clock.nanos += RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS;
    propose(secondGroup);
    assertThat(shouldDelay(secondGroup)).isTrue();

    end(secondGroup);

    assertThat(shouldDelay(secondGroup)).isFalse();
  }

  @Test
  void continuouslyBusyGroupDelaysOthersOnlyUpToTheLimit() {
    secondGroup.addQueuedCommands(1);
    for (long waited = 0;
        waited <= RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS;
        waited += 1_000_000) {
      propose(firstGroup);
      rounds.decide();
      assertThat(secondGroup.shouldDelay())
          .isEqualTo(waited < RoundCoordinator.MAX_WAIT_FOR_OTHERS_NANOS);
      clock.nanos += 1_000_000;
    }
  }

  @Test
  void roundDoesNotStartIfItsOnlyGroupWasReset() {
    firstGroup.proposed(++index, 1);
    firstGroup.reset();
    rounds.begin();

    assertThat(shouldDelay(firstGroup)).isFalse();
  }

  @Test
  void entriesOfAnEarlierTermDoNotDelayCommands() {
    propose(firstGroup);
    clock.nanos += 1_000_000_000;

    firstGroup.reset();

    assertThat(shouldDelay(firstGroup)).isFalse();
    quickRounds();
    propose(firstGroup);
    assertThat(shouldDelay(firstGroup)).isTrue();
  }
}
