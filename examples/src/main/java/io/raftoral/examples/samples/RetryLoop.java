package io.raftoral.examples.samples;

import io.raftoral.workflow.Effect;
import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.ReplicatedVar;
import io.raftoral.workflow.SideEffectFailedException;
import io.raftoral.workflow.WorkflowContext;
import io.raftoral.workflow.WorkflowType;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A retry loop around an unreliable call, with its counter and result as replicated variables. The
 * run's owner makes the calls, and the other nodes shadow it. After a failover, the new owner
 * resumes in the same iteration with the same {@code retry_count}.
 *
 * <p>In application code, a side effect's retry policy does the same in one line.
 */
public final class RetryLoop {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "retry-loop";

  private RetryLoop() {}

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
  public static WorkflowType<Request, Answer> type(Api api) {
    return WorkflowType.of(
            TYPE,
            1,
            Request.class,
            Answer.class,
            (workflow, request) -> run(workflow, request, api))
        .withEdition(2);
  }

  private static Answer run(WorkflowContext workflow, Request request, Api api) {
    ReplicatedVar<Integer> retryCount = workflow.replicated("retry_count", Integer.class, 0);
    ReplicatedVar<@Nullable String> result = workflow.replicated("result", String.class, null);
    Effect<String> call =
        workflow.sideEffect(
            "call-api", String.class, context -> api.call(context, request, retryCount.get()));

    while (result.get() == null && retryCount.get() <= request.maxRetries()) {
      try {
        result.set(call.call());
      } catch (SideEffectFailedException e) {
        retryCount.update(n -> n + 1);
        workflow.sleep(Duration.ofMillis(request.backoffMs()));
      }
    }
    return new Answer(result.get(), retryCount.get());
  }
}
