package io.raftoral.workflow.internal.wire;

import io.raftoral.workflow.RetryLaterException;
import io.raftoral.workflow.Tasks;
import io.raftoral.workflow.internal.base.Durations;
import io.raftoral.workflow.internal.base.Texts;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.regex.Pattern;

/**
 * The failures that workers in other languages report through {@link Tasks}.
 *
 * <p>A retry delay travels as a {@link RetryLaterException} around the failure. The node removes
 * that wrapper, so that the workflow and the retry policy see the worker's own failure type.
 */
public final class GatewayFailures {
  private static final int MAX_TYPE = 256;
  private static final String DELAY_FIELD = "delayMs";

  /** The prefix of the pseudo-supertype in which an unwrapped failure stores its retry delay. */
  private static final String RETRY_AFTER = "io.raftoral.workflow.RetryAfter:";

  private static final Pattern DELAY = Pattern.compile(Pattern.quote(RETRY_AFTER) + "\\d{1,18}");
  private static final Pattern LINE_NUMBER = Pattern.compile("(:|line )\\d");

  private GatewayFailures() {}

  /**
   * Returns a failure as it is sent to the node.
   *
   * @param secret whether messages are encrypted. Frames never are, and many languages print the
   *     message as part of a stack trace, so lines that may quote it are then dropped
   */
  public static Result.Failure encode(
      Tasks.TaskFailure failure, List<String> stack, boolean secret) {
    String message = Texts.storable(Texts.cut(failure.message(), Result.Failure.MAX_MESSAGE));
    List<String> frames =
        stack.stream()
            .limit(Thrown.MAX_LINES)
            .filter(line -> !line.isBlank() && (!secret || isOnlyAFrame(line, message)))
            .map(line -> line.strip().replaceFirst("^at ", "").replaceAll("\\s+", " "))
            .map(line -> Texts.storable(Texts.cut(line, Thrown.MAX_LINE)))
            .toList();
    Result.Failure workerFailure =
        new Result.Failure(
            Texts.storable(Texts.cut(failure.type(), MAX_TYPE)),
            message,
            failure.retryable() ? List.of() : List.of(TaskProtocol.NOT_RETRYABLE),
            new Result.Origin(frames, null, List.of(), new TreeMap<>(failure.fields())));
    if (!failure.retryable() || !failure.retryAfter().isPositive()) {
      return workerFailure;
    }
    Map<String, String> delay =
        Map.of(DELAY_FIELD, Long.toString(Durations.delayMs(failure.retryAfter())));
    return new Result.Failure(
        RetryLaterException.class.getName(),
        "retry after " + failure.retryAfter() + ": " + workerFailure.text(),
        List.of(RuntimeException.class.getName(), Exception.class.getName()),
        new Result.Origin(List.of(), workerFailure, List.of(), new TreeMap<>(delay)));
  }

  private static boolean isOnlyAFrame(String line, String message) {
    return line.length() <= 2 * Thrown.MAX_LINE
        && LINE_NUMBER.matcher(line).find()
        && message
            .lines()
            .filter(each -> !each.isBlank())
            .map(String::strip)
            .noneMatch(line::contains);
  }

  /**
   * Removes the wrapper that {@link #encode} has added. A {@link RetryLaterException} that a Java
   * handler has thrown has stack frames, and is returned unchanged.
   *
   * <p>The failure keeps the wrapper's type as a supertype, which workflow code may test.
   */
  public static Result.Failure unwrap(Result.Failure failure) {
    Result.Failure workerFailure = failure.origin().cause();
    if (workerFailure == null
        || !isRetryLater(failure)
        || isRetryLater(workerFailure)
        || workerFailure.type().isEmpty()
        || !failure.origin().lines().isEmpty()) {
      return failure;
    }
    List<String> supertypes = new ArrayList<>(workerFailure.supertypes());
    String delayMs = failure.origin().fields().getOrDefault(DELAY_FIELD, "0");
    supertypes.add(RETRY_AFTER + delayMs);
    supertypes.add(failure.type());
    Result.Origin origin = workerFailure.origin();
    // Workflow code sees the supertypes only of a failure that has an origin.
    if (origin.equals(Result.Origin.UNKNOWN)) {
      origin = new Result.Origin(List.of(), null, List.of(), failure.origin().fields());
    }
    return new Result.Failure(workerFailure.type(), workerFailure.message(), supertypes, origin);
  }

  private static boolean isRetryLater(Result.Failure failure) {
    return failure.type().equals(RetryLaterException.class.getName());
  }

  /** Returns the retry delay of an {@linkplain #unwrap unwrapped} failure, or 0. */
  public static long retryAfterMs(Result.Failure failure) {
    return failure.supertypes().stream()
        .filter(DELAY.asMatchPredicate())
        .mapToLong(marker -> Long.parseLong(marker.substring(RETRY_AFTER.length())))
        .findFirst()
        .orElse(0);
  }
}
