package io.raftoral.cli.storm;

import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * Retries requests with the same IDs after retryable refusals and unknown outcomes, as a correct
 * client does.
 */
final class RequestRetries {
  private final AtomicInteger repeats = new AtomicInteger();

  /** Retries until there is a final response. */
  <T> T ask(Supplier<T> question) throws InterruptedException {
    while (true) {
      try {
        return question.get();
      } catch (RequestOutcomeUnknownException e) {
        repeats.incrementAndGet();
      } catch (RefusedException e) {
        if (!e.retryable()) {
          throw e;
        }
        repeats.incrementAndGet();
        Thread.sleep(50);
      }
    }
  }

  /** Returns the number of retries. */
  int repeats() {
    return repeats.get();
  }
}
