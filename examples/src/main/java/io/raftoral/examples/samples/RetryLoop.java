package io.raftoral.examples.samples;

import io.raftoral.workflow.EffectContext;
import io.raftoral.workflow.Workflow;
import io.raftoral.workflow.WorkflowType;
import io.raftoral.workflow.annotation.DistributedWorkflow;
import io.raftoral.workflow.annotation.Replicated;
import io.raftoral.workflow.annotation.SideEffect;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A retry loop around an unreliable call, with its counter and result as replicated variables. The
 * run's owner makes the calls, and the other nodes shadow it. After a failover, the new owner
 * resumes in the same iteration with the same {@code retry_count}.
 *
 * <p>In application code, a side effect's retry policy does the same in one line.
 */
@DistributedWorkflow(name = RetryLoop.TYPE, edition = 2)
public final class RetryLoop {
  /** The name under which the workflow is registered. */
  public static final String TYPE = "retry-loop";

  private final Api api;

  @Replicated(name = "retry_count")
  private int retryCount;

  @Replicated private @Nullable String result;

  RetryLoop(Api api) {
    this.api = api;
  }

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
    while (result == null && retryCount <= request.maxRetries()) {
      try {
        result = callApi(request, retryCount);
      } catch (Exception e) {
        if (!Workflow.isStepFailure(e)) throw e;
        retryCount++;
        Workflow.sleep(Duration.ofMillis(request.backoffMs()));
      }
    }
    return new Answer(result, retryCount);
  }

  @SideEffect(name = "call-api")
  private String callApi(Request request, int retry) throws Exception {
    return api.call(Workflow.effect(), request, retry);
  }
}
