package io.raftoral.workflow;

import java.time.Duration;
import java.util.Optional;

/**
 * A result that an external system delivers later, such as a webhook or a job that takes hours. The
 * workflow passes the {@linkplain #token token} to that system in a side effect and then waits. The
 * system responds with {@link RaftoralClient#complete} or {@link RaftoralClient#fail}.
 *
 * <p>The first response wins. It is kept if it arrives before the wait, and it never completes
 * another completion, even one with the same name. Like a signal, it is delivered to one branch,
 * which may read it repeatedly. A completion ends with its run: after continue-as-new, a response
 * is refused with {@code RUN_ENDED}.
 *
 * <p>A token survives a restart from a later position. If that restart drops its response with
 * {@link LaterSignals#DROP}, it accepts another.
 *
 * @param <T> the result type
 * @see WorkflowContext#completion(String, Class)
 */
public interface Completion<T> {

  /**
   * Returns the URL-safe token that identifies this completion. It is the same on every replica and
   * may be read inside a side effect. A token is an address, not a credential, and it reveals the
   * workflow ID.
   */
  String token();

  /**
   * Waits without a time limit for the result.
   *
   * @throws SideEffectFailedException if the external system reported a failure
   * @throws PayloadException if the response cannot be read as the result type
   * @throws WorkflowCancelledException if the run is cancelled
   */
  T await();

  /**
   * Waits up to {@code timeout} for the result; see {@link #await()}. The token stays valid after a
   * timeout, so the workflow may wait again.
   *
   * @return the result, or empty on timeout
   */
  Optional<T> await(Duration timeout);
}
