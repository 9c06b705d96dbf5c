package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.EffectBody;
import io.raftoral.workflow.EffectVerifier;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.internal.base.LibraryStep;
import io.raftoral.workflow.internal.engine.replica.Work;
import io.raftoral.workflow.internal.payload.ArgumentFingerprints;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The final options of one side effect call; {@link EffectCall} describes them.
 *
 * @param argumentFingerprints the argument fingerprints that are compared with the journal; null if
 *     arguments are not compared
 * @param verifiesAllFailures whether any exception of an at-most-once attempt is doubted, unless it
 *     is known to be definite
 * @param hasDefaultRetry whether the code states no retry policy, and {@code retry} is the default
 * @param givesUpUnlessInDoubt whether an update's caller waits, so that the step fails early if no
 *     attempt can have taken effect
 * @param isPursuable whether the declarations let a saga retry the step after a cancellation
 * @param needsAnswer whether the step's compensation needs its result, so that it waits for an
 *     operator instead of ending in doubt
 */
record EffectOptions<T extends @Nullable Object>(
    String name,
    Type type,
    @Nullable EffectBody<T> body,
    RemoteBody.@Nullable Call task,
    Delivery delivery,
    RetryPolicy retry,
    boolean thenWait,
    boolean readOnly,
    boolean rejectsLateRequests,
    long timeoutMs,
    long totalTimeoutMs,
    long heartbeatTimeoutMs,
    long cancellationWaitMs,
    boolean finishOnCancel,
    @Nullable QueueEntry queueEntry,
    @Nullable EffectVerifier<T> verifier,
    Consumer<T> noOp,
    boolean platformThread,
    @Nullable RecordedInput input,
    @Nullable ArgumentFingerprints argumentFingerprints,
    KeyScope keyScope,
    boolean verifiesAllFailures,
    boolean hasDefaultRetry,
    boolean givesUpUnlessInDoubt,
    boolean isPursuable,
    boolean needsAnswer) {
  /** The attempts of a step for which the caller of an update is waiting, unless it is in doubt. */
  static final RetryPolicy UPDATE_RETRY = RetryPolicy.exponential(3, Duration.ofSeconds(1));

  /** Names the step in the node's statistics and limits. */
  String qualifiedName(String workflowType) {
    return workflowType + "." + name;
  }

  /** Whether no warning needs to name the step. */
  boolean leavesNothing() {
    return readOnly || body instanceof LibraryStep.Harmless;
  }

  /** Whether the owner decides after this attempt if the step fails early. */
  boolean mayGiveUpAfter(int attempt) {
    return givesUpUnlessInDoubt && attempt == UPDATE_RETRY.maxAttempts();
  }

  Work.Subject subject(boolean isExpected) {
    return new Work.Subject(name, false, rejectsLateRequests, isExpected);
  }

  /** Which attempts share an idempotency key. */
  enum KeyScope {
    ATTEMPT,
    CALL,

    /**
     * A stored run that began with a key per attempt. An older release may have begun the current
     * attempt with its own key, so the attempt keeps that key, and passes it on if it fails.
     */
    REMAINING_ATTEMPTS
  }
}
