package io.raftoral.transactions;

import io.raftoral.workflow.PayloadException;
import io.raftoral.workflow.internal.payload.Envelopes;
import java.time.Duration;
import java.util.function.Supplier;

/**
 * Makes a transactional step wait while the value codec, which encrypts stored values, is
 * unavailable. It waits outside of any transaction, so that an outage holds no locks or
 * connections. As in the engine, the wait has no limit of its own: the side effect's timeout, a
 * cancellation or a failover ends it by interrupting the thread.
 */
final class CodecWait {
  private static final Duration UNLIMITED = Duration.ofDays(36_500);
  private static final String PROBE = "null";
  private static final int MAX_CAUSES = 16;

  private final Envelopes envelopes;
  private final String step;

  CodecWait(Envelopes envelopes, String step) {
    this.envelopes = envelopes;
    this.step = step;
  }

  /**
   * Whether an exception, or one of its causes, reports that the codec could not encrypt a value.
   */
  static boolean isEncryptionFailure(Exception failure) {
    Throwable cause = failure;
    for (int depth = 0; cause != null && depth < MAX_CAUSES; depth++, cause = cause.getCause()) {
      if (cause instanceof PayloadException payload && Envelopes.isEncryptionFailure(payload)) {
        return true;
      }
    }
    return false;
  }

  /** Blocks until the codec can encrypt a test value. Returns true if the first attempt failed. */
  boolean awaitEncryption() {
    int[] tries = {0};
    retry(() -> {
      tries[0]++;
      return envelopes.seal(PROBE);
    });
    return tries[0] > 1;
  }

  /**
   * Decrypts a recorded outcome. Its step has committed, so a missing key must not be reported as a
   * failed step.
   */
  byte[] decrypt(String what, byte[] stored) {
    return retry(() -> envelopes.open(what, stored));
  }

  private <T> T retry(Supplier<T> work) {
    RetryWindow retries = new RetryWindow(UNLIMITED);
    for (boolean first = true; ; first = false) {
      try {
        return work.get();
      } catch (PayloadException failure) {
        // Waiting does not help if there is no codec, or if the value is malformed.
        if (!Envelopes.isCodecFailure(failure)) {
          throw failure;
        }
        if (first) {
          Transactions.LOG.warn(
              "the transaction of {} waits for the value codec: {}", step, failure.getMessage());
        }
        if (!retries.pause()) {
          throw failure;
        }
      }
    }
  }
}
