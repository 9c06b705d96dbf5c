package io.raftoral.agents;

/**
 * A model call failed in a way that a retry cannot fix, such as a wrong API key, an unknown model
 * or a tool call over the token limit.
 */
public final class ModelRefusedException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  /**
   * Creates an exception for a request that the provider rejected.
   *
   * @param status the HTTP status of the provider's response
   */
  public ModelRefusedException(int status, Throwable cause) {
    super(
        "the provider rejected the request with status "
            + status
            + ", which is not retryable: "
            + cause,
        cause);
  }

  ModelRefusedException(UnusableAnswerException cause) {
    super(cause.getMessage(), cause);
  }
}
