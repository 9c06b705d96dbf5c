package io.raftoral.agents;

import java.util.Locale;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The provider responded, but the response must not be recorded as the model's answer. The attempt
 * fails, and the tokens that the response reports still count against the budgets.
 */
public sealed class UnusableAnswerException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /** Finish reasons for output that a token limit or a content filter cut off. */
  private static final Set<String> CUT_OFF =
      Set.of(
          "length",
          "max_tokens",
          "model_length",
          "model_context_window_exceeded",
          "content_filter",
          "content_filtered",
          "guardrail_intervened",
          "refusal",
          "safety",
          "recitation",
          "blocklist",
          "prohibited_content",
          "spii");

  private static final Set<String> OUTPUT_LIMIT = Set.of("length", "max_tokens");

  /** Finish reasons by which a provider reports its own failure in a successful HTTP response. */
  private static final Set<String> FAILED =
      Set.of(
          "error",
          "insufficient_system_resource",
          "malformed_function_call",
          "malformed_tool_use",
          "malformed_model_output",
          "malformed_response");

  private final transient ModelAnswer answer;

  /** The engine knows this name, and does not retry a side effect that fails because of it. */
  private static final class Final extends UnusableAnswerException {
    private static final long serialVersionUID = 1L;

    Final(ModelAnswer answer, String problem) {
      super(answer, problem);
    }
  }

  private UnusableAnswerException(ModelAnswer answer, String problem) {
    super("the response of model " + answer.displayName() + " " + problem);
    this.answer = answer;
  }

  /**
   * Returns an exception that fails the model call without a retry.
   *
   * @param problem completes the sentence "the response of model X …"
   */
  public static UnusableAnswerException nonRetryable(ModelAnswer answer, String problem) {
    return new Final(answer, problem);
  }

  /** Checks the answer to a request without a token limit. */
  public static ModelAnswer requireComplete(ModelAnswer answer, boolean streamed) {
    return requireComplete(answer, streamed, false);
  }

  /**
   * Returns the answer if it is complete. Text that ends at the application's own token limit is
   * accepted.
   *
   * @param streamed whether the answer was assembled from a stream, where only a finish reason
   *     shows that nothing is missing
   * @param hasTokenLimit whether the application, and not its library, has limited the output
   * @throws UnusableAnswerException if the answer has no message, is truncated, or requests a tool
   *     call that was cut off
   */
  public static ModelAnswer requireComplete(
      ModelAnswer answer, boolean streamed, boolean hasTokenLimit) {
    if (answer.messages().isEmpty()) {
      throw new UnusableAnswerException(answer, "has no choices");
    }
    for (ModelAnswer.Message message : answer.messages()) {
      String finish =
          message.finish() == null ? "" : message.finish().strip().toLowerCase(Locale.ROOT);
      if (streamed && finish.isEmpty()) {
        throw new UnusableAnswerException(
            answer, "is truncated: the stream ended without a finish reason");
      }
      // LangChain4j reports all provider failures as OTHER.
      if (FAILED.contains(finish)
          || (finish.equals("other") && isEmpty(message.text()) && message.tools().isEmpty())) {
        throw new UnusableAnswerException(
            answer, "is incomplete: the provider ended it with finish reason " + message.finish());
      }
      if (CUT_OFF.contains(finish)) {
        if (!message.tools().isEmpty()) {
          throw nonRetryable(
              answer,
              "was cut off with finish reason "
                  + message.finish()
                  + " while it requested tool "
                  + message.tools().getLast().name()
                  + ", so no tool was called. Raise the output token limit or change the prompt, then restart the run");
        }
        if (!(hasTokenLimit && OUTPUT_LIMIT.contains(finish))) {
          throw nonRetryable(
              answer,
              "was cut off with finish reason "
                  + message.finish()
                  + ". Change the prompt or the output token limit, then restart the run. Text that ends at a limit that you have set is accepted");
        }
      }
    }
    return answer;
  }

  private static boolean isEmpty(@Nullable String text) {
    return text == null || text.isEmpty();
  }

  ModelAnswer answer() {
    return answer;
  }

  boolean retryable() {
    return !(this instanceof Final);
  }
}
