package io.raftoral.workflow.internal.engine.replica;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class CauseTest {
  /** What release 0.10.0 stores for {@link Cause#INTERRUPTED}. */
  private static final String STORED =
      "step charge was interrupted by a cancellation, so it may have taken effect or still do so,"
          + " even after a compensation; check the outcome with its service. Set finishOnCancel,"
          + " and register its compensation in a saga inside the branch."
          + " Declare steps that change nothing as readOnly";

  @Test
  void aStoredWarningWithAnOlderRemedyMatchesOnlyItsOwnStepAndCause() {
    for (Cause cause : Cause.values()) {
      assertThat(Cause.isSameDoubt("step charge " + cause.text(), STORED))
          .as("%s", cause)
          .isEqualTo(cause == Cause.INTERRUPTED);
      assertThat(Cause.isSameDoubt("step ship " + cause.text(), STORED)).as("%s", cause).isFalse();
    }
  }
}
