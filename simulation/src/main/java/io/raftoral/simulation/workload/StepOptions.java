package io.raftoral.simulation.workload;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.base.EditionFeature;
import java.time.Duration;

/**
 * Writes the options that differ between the editions of a workload's code.
 *
 * @param edition the edition that the deployed code declares
 */
record StepOptions(int edition) {
  private static final Duration NEVER_REACHED = Duration.ofHours(1);
  private static final RetryPolicy DEFAULT_RETRY =
      RetryPolicy.exponential(30, Duration.ofSeconds(1)).withMaxBackoff(Duration.ofMinutes(10));

  /** Whether steps are retried, and finish after a cancellation, unless they state otherwise. */
  boolean hasSafeDefaults() {
    return EditionFeature.SAFE_STEP_DEFAULTS.isIn(edition);
  }

  /** Adds a timeout if the edition requires a time limit, and leaves the rest to its defaults. */
  <T> Effect<T> shortest(Effect<T> effect) {
    return needsTimeLimit() ? effect.withTimeout(NEVER_REACHED) : effect;
  }

  /** Adds a time limit if the edition requires one, which still lets a cancellation interrupt. */
  <T> Effect<T> interruptible(Effect<T> effect) {
    return needsTimeLimit() ? effect.withTimeout(NEVER_REACHED).withFinishOnCancel(false) : effect;
  }

  /** Gives a step the options of edition 3, which the code of older editions has to write out. */
  <T> Effect<T> asInEdition3(Effect<T> effect) {
    return hasSafeDefaults()
        ? shortest(effect)
        : effect
            .withTimeout(NEVER_REACHED)
            .withFinishOnCancel()
            .withRetry(DEFAULT_RETRY)
            .thenWait();
  }

  private boolean needsTimeLimit() {
    return EditionFeature.REQUIRED_TIME_LIMITS.isIn(edition);
  }
}
