package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.workflow.Delivery;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.Outcome.FailureHandling;
import io.raftoral.workflow.internal.weave.ExceptionRebuilder;
import io.raftoral.workflow.internal.wire.GatewayFailures;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.TaskProtocol;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.LongSupplier;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Applies a side effect's retry policy to its failures. */
record RetryRules(RunEnvironment context, EffectOptions<?> options) {
  /** The type of the failure recorded when a verifier has ruled out that the effect happened. */
  static final String RULED_OUT = "io.raftoral.workflow.RuledOut";

  /**
   * Marker among the supertypes of a failure that no retry policy may retry. Either the body
   * returned but its result could not be recorded, or the body was not run: no result could have
   * been recorded, or an operator has failed the step while a pause held it.
   */
  static final String RETURNED = TaskProtocol.NOT_RETRYABLE;

  /**
   * Marker among the supertypes of a failure whose idempotency key the next attempt uses too.
   * Unlike a new field, it can be stored while some members still run release 0.8.0.
   */
  static final String KEEPS_KEY = "io.raftoral.workflow.KeepsKey";

  /**
   * Marker among the supertypes of a failure whose attempt never started, or was ruled out by its
   * verifier. Only warnings read it.
   */
  static final String NO_EFFECT = "io.raftoral.workflow.NoEffect";

  /** The type of the failure of an attempt that was not sent, because its key may have expired. */
  static final String KEY_EXPIRED = "io.raftoral.workflow.KeyExpired";

  /** The type of the failure that stands for an unknown outcome while its step waits. */
  static final String UNKNOWN = "io.raftoral.workflow.UnknownOutcome";

  private static final double MAX_HASH = 0xFFFF_FFFFL;

  /** Keeps a step without a backoff from spinning while it cannot wait for an operator. */
  private static final long FALLBACK_BACKOFF_MS = 60_000;

  /**
   * Decides whether and when a failed attempt is retried.
   *
   * @param key the attempt's own key, from which its jitter is derived
   * @param call null before format 7
   */
  FailureHandling applyRetryPolicy(
      int attempt,
      String key,
      long deadlineMs,
      Result.Failure failure,
      boolean rebuildable,
      @Nullable FailedCall call) {
    RetryPolicy policy = options.retry();
    boolean exhausted = attempt >= policy.maxAttempts();
    if (!isRetryable(failure) || exhausted && (!options.thenWait() || failure.isA(RETURNED))) {
      return new FailureHandling(
          FailureHandling.NO_RETRY, FailureHandling.NO_DEADLINE, rebuildable, call);
    }
    int numberInRound = attempt % policy.maxAttempts();
    long backoffMs;
    if (exhausted && call == null) {
      backoffMs =
          policy.maxBackoff().isZero()
              ? FALLBACK_BACKOFF_MS
              : addJitter(policy.maxBackoff().toMillis(), key);
    } else if (numberInRound == 0) {
      backoffMs = FailureHandling.UNLIMITED;
    } else {
      backoffMs = addJitter(policy.backoffAfter(numberInRound).toMillis(), key);
    }
    return new FailureHandling(
        Math.max(backoffMs, requestedDelayMs(failure)), deadlineMs, rebuildable, call);
  }

  /** Whether another attempt follows, which the total timeout may prevent. */
  static boolean retries(FailureHandling handling, LongSupplier nowMs) {
    return handling.allowsRetry()
        && (handling.deadlineMs() == FailureHandling.NO_DEADLINE
            || nowMs.getAsLong() + handling.backoffMs() < handling.deadlineMs());
  }

  /** Whether an operator has failed the attempt, or the engine has refused to run it. */
  static boolean wasNeverRun(Result.Failure failure) {
    return failure.isA(RETURNED) && failure.isA(NO_EFFECT);
  }

  /** Whether this build can recreate the exception for the workflow code. */
  boolean canRebuild(Result.Failure failure) {
    return options.body() instanceof ExceptionRebuilder rebuilder
        && RunEnvironment.toException("effect " + options.name(), failure)
            instanceof SideEffectFailedException failed
        && rebuilder.canRebuild(failed, context.info().format());
  }

  /**
   * Returns the delay requested by a {@link RetryLaterException}, or 0. Runs of older formats
   * ignore it, because members of older releases would compute a different backoff.
   */
  private long requestedDelayMs(Result.Failure failure) {
    String delayMs = failure.origin().fields().get("delayMs");
    return delayMs != null
            && failure.type().equals(RetryLaterException.class.getName())
            && context.has(RecordedRule.REQUESTED_RETRY_DELAYS)
        ? Long.parseLong(delayMs)
        : GatewayFailures.retryAfterMs(failure);
  }

  /**
   * Adds jitter to a backoff. The jitter is derived from the attempt's key, so all replicas compute
   * the same value.
   */
  private long addJitter(long backoffMs, String key) {
    CRC32C hash = new CRC32C();
    hash.update(key.getBytes(StandardCharsets.UTF_8));
    return backoffMs + (long) (backoffMs * options.retry().jitter() * hash.getValue() / MAX_HASH);
  }

  /**
   * Returns whether the failure permits another attempt. An at-most-once effect is retried only if
   * the failure proves that it did not happen.
   *
   * <p>An effect whose body has returned is never run again. A run of the first format still
   * records further attempts, because members of release 0.1.0 expect their positions; these
   * attempts only repeat the failure.
   */
  private boolean isRetryable(Result.Failure failure) {
    if (failure.isA(RETURNED) && context.has(RecordedRule.FINAL_RESULT_FAILURES)) {
      return false;
    }
    return !factsOf(failure).isRejection()
        && (options.delivery() == Delivery.AT_LEAST_ONCE || provesNotExecuted(failure));
  }

  private boolean provesNotExecuted(Result.Failure failure) {
    return factsOf(failure).provesNotExecuted();
  }

  /** Marks a failure so that no retry policy runs the effect again. */
  static Result.Failure markNonRetryable(Result.Failure failure, String consequence) {
    return mark(failure, RETURNED, consequence);
  }

  static Result.Failure mark(Result.Failure failure, String marker, String consequence) {
    List<String> supertypes = new ArrayList<>(failure.supertypes());
    supertypes.add(marker);
    return new Result.Failure(
        failure.type(), failure.message() + consequence, supertypes, failure.origin());
  }

  FailureFacts factsOf(Result.Failure failure) {
    return new FailureFacts(failure, options.retry());
  }
}
