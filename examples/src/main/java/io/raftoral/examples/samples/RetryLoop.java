package io.raftoral.examples.samples;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Query;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.Retry;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A retry loop around an unreliable call, with its counter and last {@link Result} as replicated
 * variables. The run's owner makes the calls, and the other nodes shadow it. After a failover, the
 * new owner resumes in the same iteration with the same {@code retry_count}.
 *
 * <p>In application code, a side effect's retry policy does the same in one line. Prefer it: each
 * iteration here has its own idempotency key, so this loop suits only calls that change nothing.
 */
@DistributedWorkflow(name = RetryLoop.TYPE)
public final class RetryLoop {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "retry-loop";

  private final Api api;

  @Replicated(name = "retry_count")
  private int retryCount;

  @Replicated private @Nullable String result;

  @Replicated private @Nullable Result<String, Exception> last;

  RetryLoop(Api api) {
    this.api = api;
  }

  /**
   * The outcome of one call. Any sealed type can be a checkpoint, and an exception in it keeps its
   * class.
   */
  public sealed interface Result<T, E> {}

  /** A successful call. */
  public record Ok<T, E>(T value) implements Result<T, E> {}

  /** A failed call. */
  public record Err<T, E>(E error) implements Result<T, E> {}

  /** The call that may fail. */
  @FunctionalInterface
  public interface Api {
    /**
     * Calls the API, and returns its response.
     *
     * @throws Exception if the call fails
     */
    String call(EffectContext context, Request request, int retry) throws Exception;
  }

  /**
   * The API to call, and the retry settings.
   *
   * @param url of the API
   * @param failures how often the fake API fails before it answers
   * @param maxRetries when to give up
   * @param backoffMs how long to wait between two calls
   */
  public record Request(String url, int failures, int maxRetries, long backoffMs) {}

  /**
   * The workflow's result.
   *
   * @param result null if every call failed
   */
  public record Answer(@Nullable String result, int retryCount) {}

  /** Returns the workflow type, whose side effect calls {@code api}. */
  @SuppressWarnings("unchecked") // the types of the entry method
  public static WorkflowType<Request, Answer> type(Api api) {
    return (WorkflowType<Request, Answer>) WorkflowType.of(RetryLoop.class, api);
  }

  /** The workflow. */
  public Answer run(Request request) throws Exception {
    // Only this sample needs the marker: its earlier releases did not record the last result.
    boolean recordsLast = Workflow.changed("last-result");
    while (result == null && retryCount <= request.maxRetries()) {
      Result<String, Exception> outcome = attempt(request);
      if (recordsLast) {
        last = outcome;
      }
      switch (outcome) {
        case Ok(String response) -> result = response;
        case Err<String, Exception> _ -> {
          retryCount++;
          Workflow.sleep(Duration.ofMillis(request.backoffMs()));
        }
      }
    }
    return new Answer(result, retryCount);
  }

  /** Returns why the last call failed, or null if it did not. */
  @Query
  public @Nullable String lastError() {
    return last instanceof Err(Exception error) ? error.toString() : null;
  }

  private Result<String, Exception> attempt(Request request) throws Exception {
    try {
      return new Ok<>(callApi(request, retryCount));
    } catch (Exception e) {
      if (!Workflow.isStepFailure(e)) throw e;
      return new Err<>(e);
    }
  }

  @SideEffect(
      name = "call-api",
      timeout = "1m",
      retry = @Retry(attempts = 1),
      noOp = "onRecordedResponse")
  private String callApi(Request request, int retry) throws Exception {
    return api.call(Workflow.effect(), request, retry);
  }

  /**
   * Only the owner calls the API. Shadows and replays read its response from the journal, and call
   * this optional {@code noOp} method instead. It suits local bookkeeping, such as warming a cache,
   * and must not change the workflow's fields.
   */
  void onRecordedResponse(String response) {
    System.getLogger(RetryLoop.class.getName())
        .log(System.Logger.Level.DEBUG, "read from the journal: {0}", response);
  }
}
