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
  private final AtomicInteger retryCount = new AtomicInteger();

  /** Retries until there is a final response. */
  <T> T call(Supplier<T> request) throws InterruptedException {
    while (true) {
      try {
        return request.get();
      } catch (RequestOutcomeUnknownException e) {
        retryCount.incrementAndGet();
      } catch (RefusedException e) {
        if (!e.retryable()) {
          throw e;
        }
        retryCount.incrementAndGet();
        Thread.sleep(50);
      }
    }
  }

  /** Returns the number of retries. */
  int retryCount() {
    return retryCount.get();
  }
}
