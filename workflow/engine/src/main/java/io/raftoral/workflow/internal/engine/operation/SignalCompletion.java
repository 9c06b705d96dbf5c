package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.workflow.Completion;
import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.internal.base.RecordedRule;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.wire.CompletionResponse;
import io.raftoral.workflow.internal.wire.CompletionToken;
import java.lang.reflect.Type;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Implements a {@link Completion}, through which an external system returns a result to a workflow,
 * as a recorded UUID and a wait for the signal that is named after it.
 */
final class SignalCompletion<T> implements Completion<T> {
  /** The failure type that workflow code sees when the external system reports a failure. */
  private static final String FAILURE_TYPE = "io.raftoral.workflow.CompletionFailed";

  private final RunContext context;
  private final CompletionToken token;
  private final Type responseType;

  /**
   * The response, once a branch has received it. Unless the run is cooperative, only that branch
   * may use it, because thread timing would determine whether another branch sees it.
   */
  private volatile @Nullable Delivered delivered;

  private record Delivered(BranchPath branch, Outcome.Received response) {}

  SignalCompletion(RunContext context, String name, Type resultType) {
    CompletionToken.checkName(name);
    if (resultType == Void.class || resultType == void.class) {
      throw new IllegalArgumentException(
          "completion " + name + " needs a result; use Boolean or String, not Void");
    }
    this.context = context;
    token = new CompletionToken(context.workflowId(), name, context.newCompletionId());
    responseType = CompletionResponse.typeOf(resultType);
    // Lets the node reject a malformed response that arrives before the wait, or while the run
    // sleeps.
    context.signals().seenMessages().recordSignal(token.signal(), responseType);
  }

  @Override
  public String token() {
    return token.encode();
  }

  @Override
  public T await() {
    return awaitResponse(null).orElseThrow();
  }

  @Override
  public Optional<T> await(Duration timeout) {
    return awaitResponse(timeout);
  }

  private Optional<T> awaitResponse(@Nullable Duration timeout) {
    BranchPath branch = context.branch().path();
    Delivered earlierDelivery = delivered;
    if (earlierDelivery != null
        && (context.scheduler().sharesState() || earlierDelivery.branch().equals(branch))) {
      return Optional.of(read(earlierDelivery.response()));
    }
    long deadlineMs =
        timeout == null
            ? BranchWaits.NO_TIMER
            : context.setTimer(Math.max(0, RunContext.saturatedMs(timeout)));
    if (!(context.waits().awaitSignal(token.signal(), responseType, deadlineMs)
        instanceof Outcome.Received response)) {
      return Optional.empty();
    }
    delivered = new Delivered(branch, response);
    return Optional.of(read(response));
  }

  /**
   * Decodes the response, and throws if it is unreadable. An unreadable signal is normally skipped,
   * but a completion gets only one response, so the workflow would wait forever.
   */
  @SuppressWarnings("unchecked") // the result was decoded as T
  private T read(Outcome.Received received) {
    String what = "completion " + token.name();
    if (!received.decodeError().isEmpty()) {
      String reason =
          context.has(RecordedRule.DECRYPTED_COMPLETION_ERRORS)
              ? context
                  .branch()
                  .withCodec(() ->
                      context.services().config().envelopes().open(what, received.decodeError()))
              : received.decodeError();
      throw new PayloadException(what + " received an unreadable response: " + reason);
    }
    if (context.signals().deliver(received.entry(), responseType)
        instanceof CompletionResponse<?> response) {
      if (response.failure() != null) {
        throw new SideEffectFailedException(what, FAILURE_TYPE, response.failure());
      }
      if (response.result() != null) {
        return (T) response.result();
      }
    }
    throw new PayloadException(what + " received a response with neither a result nor a failure");
  }
}
