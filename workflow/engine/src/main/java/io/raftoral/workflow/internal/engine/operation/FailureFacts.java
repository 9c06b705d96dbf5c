package io.raftoral.workflow.internal.engine.operation;

import io.raftoral.proto.v1.WorkflowProto.FailedCall;
import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.RetryPolicy;
import io.raftoral.workflow.internal.wire.Result;
import java.io.EOFException;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.SocketException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.channels.UnresolvedAddressException;
import java.nio.file.FileSystemException;
import java.util.List;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * What a failure reveals about whether its attempt took effect. Retries, verifiers and warnings
 * read these facts, and restarts read the {@link #kind} that the journal records. Pure.
 */
record FailureFacts(Result.Failure failure, RetryPolicy policy) {
  private static final List<String> INTERRUPTS =
      List.of(
          InterruptedException.class.getName(),
          TimeoutException.class.getName(),
          InterruptedIOException.class.getName(),
          ClosedByInterruptException.class.getName());

  private static final List<String> CONNECT_ERRORS =
      List.of(
          ConnectException.class.getName(),
          NoRouteToHostException.class.getName(),
          UnknownHostException.class.getName(),
          UnresolvedAddressException.class.getName());

  /** The names that Java, Python and gRPC clients give a timeout, as type and message. */
  private static final Pattern TIMEOUT =
      Pattern.compile("\\S*Timeout(Exception|Error)?: |\\S+: DEADLINE_EXCEEDED");

  /** Likewise for a connection that broke after it was established. */
  private static final Pattern BROKEN_CONNECTION =
      Pattern.compile(
          "\\S*(NoHttpResponse|ConnectionClosed|PrematureClose|ClosedChannel|ConnectionReset"
              + "|BrokenPipe|RemoteDisconnected)\\w*: |\\S+: (Connection reset|Broken pipe)");

  private static final String FINAL_MODEL_ANSWER =
      "io.raftoral.agents.UnusableAnswerException$Final";

  private static final List<String> FUTURE_WRAPPERS =
      List.of(CompletionException.class.getName(), ExecutionException.class.getName());

  /** Whether the policy or a verifier rules out that the attempt took effect. */
  boolean provesNotExecuted() {
    return failure.type().equals(RetryRules.RULED_OUT)
        || policy.notExecuted().stream().anyMatch(failure::isA);
  }

  /** Whether the policy lists the failure as final, so that another node would fail too. */
  boolean isRejection() {
    return policy.nonRetryable().stream().anyMatch(failure::isA);
  }

  /** Removes a future's wrappers if they hide an exception that decides about the retry. */
  FailureFacts unwrapped() {
    Result.Failure cause = failure.origin().cause();
    if (cause == null || decidesRetry() || FUTURE_WRAPPERS.stream().noneMatch(failure::isA)) {
      return this;
    }
    FailureFacts inner = new FailureFacts(cause, policy).unwrapped();
    return inner.decidesRetry() ? inner : this;
  }

  private boolean decidesRetry() {
    return isRejection()
        || provesNotExecuted()
        || failure.isA(RetryRules.RETURNED)
        || failure.isA(RetryLaterException.class.getName());
  }

  /** Whether the exception itself is an interrupt or timeout, which may have cut a call short. */
  boolean isInterruption() {
    return !provesNotExecuted() && INTERRUPTS.stream().anyMatch(failure::isA);
  }

  /** Whether this execution of the attempt is known to have changed nothing. */
  boolean hadNoEffect() {
    return provesNotExecuted()
        || failure.isA(RetryRules.NO_EFFECT)
        || isConnectError() && !isLostReply();
  }

  /**
   * Whether the called service may have processed the attempt, or may still do so. That is assumed
   * after an I/O error, and after any failure that the retry policy treats as temporary. Listing a
   * failure as final does not turn a timeout or a broken connection into an answer.
   */
  boolean mayTakeEffectLater(boolean thenWait) {
    if (failure.isA(RetryRules.RETURNED) || hadNoEffect()) {
      return false;
    }
    return isLostReply()
        || (isRejection()
            ? causes().anyMatch(each -> each.type().equals(IOException.class.getName()))
            : hasIoCause() || policy.maxAttempts() > 1 || thenWait);
  }

  /** Whether the request was probably sent, and then timed out or lost its connection. */
  boolean isLostReply() {
    return !failure.isA(RetryRules.RETURNED)
        && !provesNotExecuted()
        && causes().noneMatch(each -> each.type().endsWith("ConnectTimeoutException"))
        && causes()
            .anyMatch(each ->
                isTimeout(each)
                    || INTERRUPTS.stream().anyMatch(each::isA)
                    // Its subclasses mean that no connection was established.
                    || each.type().equals(SocketException.class.getName())
                    || each.isA(EOFException.class.getName()));
  }

  /** Whether the called service may still be working on a request that its client has given up. */
  boolean mayStillRun() {
    return isLostReply() || !isDefinite() && (hasTimedOut() || hasCauseLike(BROKEN_CONNECTION));
  }

  /** Whether the engine or the client has stopped waiting, for a connection or for a response. */
  boolean hasTimedOut() {
    return hasCauseLike(TIMEOUT);
  }

  private boolean hasCauseLike(Pattern start) {
    return causes()
        .anyMatch(each -> start.matcher(each.type() + ": " + each.message()).lookingAt());
  }

  /** Whether the code lists the failure, or it shows that no request was sent. */
  boolean isDefinite() {
    return isRejection()
        || provesNotExecuted()
        || failure.isA(RetryRules.RETURNED)
        || isConnectError();
  }

  /** Whether only a refused connection suggests that the attempt has changed nothing. */
  boolean isOnlyRefused() {
    return hadNoEffect() && !provesNotExecuted() && !failure.isA(RetryRules.NO_EFFECT);
  }

  /** Whether the service has refused the request, as opposed to the network or the engine. */
  boolean isAnswer() {
    return isRejection() && !hasIoCause() && !isLostReply() && !failure.isA(RetryRules.NO_EFFECT);
  }

  /** Whether a model's answer, such as a cut-off one, is unusable, and the step would retry it. */
  boolean isFinalModelAnswer() {
    return !decidesRetry() && causes().anyMatch(each -> each.type().equals(FINAL_MODEL_ANSWER));
  }

  boolean isPoll() {
    return failure.isA(RetryLaterException.class.getName());
  }

  /** Whether a cause is an I/O error other than a file system's refusal. */
  boolean hasNetworkCause() {
    return causes()
        .anyMatch(each ->
            each.isA(IOException.class.getName())
                && !each.isA(FileSystemException.class.getName())
                && !each.isA(FileNotFoundException.class.getName()));
  }

  boolean hasIoCause() {
    return causes().anyMatch(each -> each.isA(IOException.class.getName()));
  }

  /** A client that retries by itself may attach the failures of its earlier requests. */
  private boolean isConnectError() {
    return causes()
            .anyMatch(each ->
                each.type().endsWith("ConnectTimeoutException")
                    || CONNECT_ERRORS.stream().anyMatch(each::isA))
        && causes()
            .flatMap(each -> each.origin().suppressed().stream())
            .map(earlier -> new FailureFacts(earlier, policy))
            .allMatch(earlier -> !earlier.hasIoCause() || earlier.isConnectError());
  }

  /** Classifies the failure for restarts. */
  FailedCall.Kind kind(boolean atMostOnce, boolean isTask, boolean isFirstExecution) {
    // The engine's own failures say nothing about the service, even if the policy lists them.
    boolean fromService =
        !failure.isA(TimeoutException.class.getName())
            && (isTask || !failure.isA(RetryRules.RETURNED));
    // A refused connection does not rule out an earlier owner's execution of the same attempt.
    if (fromService && (isRejection() || provesNotExecuted() && (atMostOnce || isFirstExecution))) {
      return FailedCall.Kind.KIND_REJECTED;
    }
    return atMostOnce ? FailedCall.Kind.KIND_UNCERTAIN : FailedCall.Kind.KIND_REPEATABLE;
  }

  /** Returns the failure and its causes. */
  private Stream<Result.Failure> causes() {
    Stream.Builder<Result.Failure> chain = Stream.builder();
    for (Result.Failure each = failure; each != null; each = each.origin().cause()) {
      chain.add(each);
    }
    return chain.build();
  }

  /** The timeouts of different libraries have no common supertype. */
  private static boolean isTimeout(Result.Failure failure) {
    return failure.type().endsWith("TimeoutException");
  }
}
