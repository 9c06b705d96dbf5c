package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Delivery;
import org.jspecify.annotations.Nullable;

/**
 * How an attempt of a side effect has ended, which alone decides its outcome. Pure.
 *
 * @param cancelled whether a cancellation has stopped the attempt
 * @param timedOut whether one of the engine's timeouts has stopped it
 * @param failure what the body threw of its own accord, or null. An exception after the engine's
 *     interrupt proves nothing
 */
record AttemptFacts(
    Body body, boolean cancelled, boolean timedOut, @Nullable FailureFacts failure) {
  static final AttemptFacts CANCELLED_WHILE_WAITING =
      new AttemptFacts(Body.NOT_STARTED, true, false, null);
  static final AttemptFacts EXPIRED_WHILE_WAITING =
      new AttemptFacts(Body.NOT_STARTED, false, true, null);
  static final AttemptFacts LOST = new AttemptFacts(Body.LOST, false, false, null);

  /** How far the body got. */
  enum Body {
    /** Includes a task that was admitted, but withdrawn before any worker started it. */
    NOT_STARTED,

    /** It has an intent, and its owner or worker is gone. */
    LOST,

    /** It threw, timed out or was abandoned. */
    FAILED,
    RETURNED
  }

  /** What the journal records. */
  enum Verdict {
    VALUE,
    FAILURE,

    /** The verifier's result, or else the failure with a warning. */
    DOUBTFUL_FAILURE,

    /**
     * The failure with a warning. In stored runs without the step defaults, most I/O errors are not
     * verified.
     */
    REPORTED_FAILURE,

    /** The verifier's result, or else an unknown outcome. */
    UNKNOWN,

    /** A timeout that needs no verification. */
    EXPIRED_BEFORE_START,
    CANCELLED_BEFORE_START,

    /** A cancellation with the note that the body ran, which sagas and restarts must know. */
    CANCELLED_IN_FLIGHT;

    /** Whether a failure that was recorded under this verdict came with a warning. */
    boolean isUnverifiedFailure() {
      return this == DOUBTFUL_FAILURE || this == REPORTED_FAILURE;
    }
  }

  Verdict verdict(Delivery delivery, boolean verifiesAllFailures) {
    boolean atMostOnce = delivery == Delivery.AT_MOST_ONCE;
    return switch (body) {
      case NOT_STARTED -> cancelled ? Verdict.CANCELLED_BEFORE_START : Verdict.EXPIRED_BEFORE_START;
      case LOST -> Verdict.UNKNOWN;
      case RETURNED -> Verdict.VALUE;
      case FAILED -> {
        if (!atMostOnce) {
          yield cancelled ? Verdict.CANCELLED_IN_FLIGHT : Verdict.FAILURE;
        }
        if (failure == null || failure.isInterruption()) {
          yield Verdict.UNKNOWN;
        }
        if (verifiesAllFailures ? !failure.isDefinite() : failure.isLostReply()) {
          yield Verdict.DOUBTFUL_FAILURE;
        }
        yield failure.isDefinite() || !failure.hasNetworkCause()
            ? Verdict.FAILURE
            : Verdict.REPORTED_FAILURE;
      }
    };
  }
}
