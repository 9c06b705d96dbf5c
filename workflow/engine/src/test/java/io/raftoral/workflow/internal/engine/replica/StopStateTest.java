package io.raftoral.workflow.internal.engine.replica;

import static io.raftoral.workflow.internal.engine.replica.StopState.CANCELLED;
import static io.raftoral.workflow.internal.engine.replica.StopState.CANCELLING;
import static io.raftoral.workflow.internal.engine.replica.StopState.FINISHING;
import static io.raftoral.workflow.internal.engine.replica.StopState.RUNNING;
import static io.raftoral.workflow.internal.engine.replica.StopState.TIMED_OUT;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class StopStateTest {
  private static final StopState BOTH = StopState.CANCELLED_AND_TIMED_OUT;

  @ParameterizedTest
  @EnumSource
  void everyEventLeadsToTheStateInTheTable(StopState state) {
    assertThat(
            List.of(
                state.onTimeout(),
                state.onCancel(false),
                state.onCancel(true),
                state.onCancellationWaitEnded()))
        .isEqualTo(
            switch (state) {
              case RUNNING -> List.of(TIMED_OUT, CANCELLED, CANCELLING, RUNNING);
              case FINISHING -> List.of(TIMED_OUT, FINISHING, FINISHING, FINISHING);
              case CANCELLING -> List.of(CANCELLING, CANCELLING, CANCELLING, CANCELLED);
              case CANCELLED -> List.of(BOTH, CANCELLED, CANCELLED, CANCELLED);
              case TIMED_OUT -> List.of(TIMED_OUT, BOTH, BOTH, TIMED_OUT);
              case CANCELLED_AND_TIMED_OUT -> List.of(BOTH, BOTH, BOTH, BOTH);
            });
  }

  @Test
  void aStateTellsWhyTheAttemptIsStopped() {
    assertThat(StopState.values()).filteredOn(StopState::isTimedOut).containsOnly(TIMED_OUT, BOTH);
    assertThat(StopState.values())
        .filteredOn(StopState::isCancelled)
        .containsOnly(CANCELLING, CANCELLED, BOTH);
    assertThat(StopState.values())
        .filteredOn(StopState::isAwaited)
        .containsOnly(RUNNING, FINISHING, CANCELLING);
  }

  @ParameterizedTest
  @EnumSource
  void onlyAnUninterruptedAttemptCanBeExemptedFromCancellation(StopState state) {
    boolean interrupted = state.isCancelled() || state.isTimedOut();

    assertThat(state.isInterrupted()).isEqualTo(interrupted);
    assertThat(state.withFinishing(true)).isEqualTo(interrupted ? state : FINISHING);
    assertThat(state.withFinishing(false)).isEqualTo(interrupted ? state : RUNNING);
  }
}
