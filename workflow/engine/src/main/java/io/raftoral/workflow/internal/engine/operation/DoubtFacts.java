package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a step is <i>in doubt</i> after an attempt without a result: whether one of its
 * requests may have taken effect, or still may. Pure.
 *
 * @param failure null if the outcome of an at-most-once attempt is unknown
 * @param wasInDoubt whether an earlier attempt or a lost owner has left the step in doubt
 * @param hasReadKey whether the body has read a key, under which its service stores answers
 * @param isInSaga whether a saga of the run or of an ancestor encloses the step
 */
record DoubtFacts(
    EffectOptions<?> options,
    @Nullable FailureFacts failure,
    boolean wasInDoubt,
    boolean hasReadKey,
    boolean isInSaga) {
  /** How long common payment providers remember a key at least. */
  static final long KEY_LIFETIME_MS = Duration.ofHours(24).toMillis();

  /** A policy with more attempts counts as lasting longer than a key. */
  private static final int MAX_SUMMED_ATTEMPTS = 1_000;

  boolean isInDoubt() {
    return isUnanswered()
        || wasInDoubt
            && options.delivery() == Delivery.AT_LEAST_ONCE
            && !(hasReadKey && failure != null && failure.isAnswer());
  }

  /** Whether this attempt's own request may have taken effect. */
  boolean isUnanswered() {
    return failure == null
        || failure.mayTakeEffectLater(options.thenWait())
        || isUnverified(options, failure)
        // Some clients repeat a request, and report only the last error.
        || isInSaga && failure.isOnlyRefused()
        || options.needsAnswer() && provesNothing(failure);
  }

  /** A worker marks its refusals as final, and the engine a result that it cannot record. */
  private boolean provesNothing(FailureFacts failure) {
    return !failure.hadNoEffect()
        && (failure.failure().isA(RetryRules.RETURNED)
            ? options.task() == null
            : !failure.isRejection());
  }

  /** Whether an at-most-once attempt has thrown an exception that proves nothing. */
  static boolean isUnverified(EffectOptions<?> options, FailureFacts failure) {
    return !failure.hadNoEffect()
        && new AttemptFacts(AttemptFacts.Body.FAILED, false, false, failure)
            .verdict(options.delivery(), options.verifiesAllFailures())
            .isUnverifiedFailure();
  }

  /** Whether a step's own limits let it take longer than a day, so that its service must cope. */
  static boolean outlastsKeys(EffectOptions<?> options) {
    if (options.totalTimeoutMs() != FailureHandling.NO_DEADLINE) {
      return options.totalTimeoutMs() > KEY_LIFETIME_MS;
    }
    RetryPolicy policy = options.retry();
    long sumMs = Math.min(options.timeoutMs(), KEY_LIFETIME_MS);
    for (int failed = 1; failed < policy.maxAttempts() && sumMs < KEY_LIFETIME_MS; failed++) {
      if (failed == MAX_SUMMED_ATTEMPTS) {
        return true;
      }
      sumMs += Math.min(policy.backoffAfter(failed).toMillis(), KEY_LIFETIME_MS);
    }
    return sumMs >= KEY_LIFETIME_MS;
  }
}
