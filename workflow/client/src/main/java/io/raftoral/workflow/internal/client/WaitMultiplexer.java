package io.raftoral.workflow.internal.client;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.internal.access.RequestKind;
import io.raftoral.workflow.internal.wire.Answer;
import io.raftoral.workflow.internal.wire.Request;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BiFunction;
import org.jspecify.annotations.Nullable;

/**
 * Keeps a client's waits for results from filling its connections. The first few are requests of
 * their own, which has the lowest latency. All others share a {@link WaitSession}. Thread-safe.
 */
final class WaitMultiplexer {
  private static final int MAX_DIRECT_WAITS = 256;

  /**
   * The limit on waits that fall back from the session to a request of their own. That is needed
   * for large results, and after a node has refused the session.
   */
  private static final int MAX_FALLBACK_WAITS = 650;

  /** Longer IDs could make a batch too large. */
  private static final int MAX_ID_CHARS = 2_048;

  /** The node ends a wait at its deadline. Its response may take this much longer. */
  private static final long GRACE_MS = 1_000;

  private final Semaphore directPermits = new Semaphore(MAX_DIRECT_WAITS);
  private final Semaphore fallbackPermits = new Semaphore(MAX_FALLBACK_WAITS, true);
  private final BiFunction<Request, Deadline, Answer> direct;
  private final WaitSession session;

  /**
   * Creates the multiplexer of a client.
   *
   * @param direct sends a wait as a request of its own, like {@link Requester#ask}
   */
  WaitMultiplexer(BiFunction<Request, Deadline, Answer> direct, WaitSession session) {
    this.direct = direct;
    this.session = session;
  }

  /** Blocks like {@link Requester#ask}. */
  Answer await(Request.Wait wait, Deadline deadline) {
    // An idle watch would hold its permit indefinitely, and repeat its request every few seconds.
    boolean mayIdle = wait instanceof Request.AwaitChanges watch && watch.waits();
    if (!mayIdle && directPermits.tryAcquire()) {
      return askAndRelease(wait, deadline, directPermits);
    }
    try {
      for (int retries = 0; ; retries++) {
        Answer answer = attempt(wait, deadline);
        if (!(answer instanceof Answer.Refused refused)) {
          return answer;
        }
        if (!refused.refusal().retryable()) {
          throw refused.toException();
        }
        Thread.sleep(deadline.pauseLeftMs(retries));
        if (deadline.isOver()) {
          throw unknown(wait, refused.message());
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw unknown(wait, "the waiting thread was interrupted");
    }
  }

  private Answer attempt(Request.Wait wait, Deadline deadline) throws InterruptedException {
    // A watch's first request does not wait, so it needs no session.
    boolean isRead = wait instanceof Request.AwaitChanges watch && !watch.waits();
    Answer sessionResponse =
        !isRead && wait.idChars() <= MAX_ID_CHARS ? awaitInSession(wait, deadline) : null;
    if (sessionResponse != null) {
      return sessionResponse;
    }
    long permitTimeoutMs = Math.min(deadline.leftMs(), NetworkRequester.ATTEMPT_MS);
    return fallbackPermits.tryAcquire(permitTimeoutMs, TimeUnit.MILLISECONDS)
        ? askAndRelease(wait, deadline, fallbackPermits)
        : new Answer.Refused(
            Answer.Refusal.OVERLOADED,
            "too many waits of this client need a request of their own; wait longer");
  }

  /** Returns null if the wait needs a request of its own. */
  private @Nullable Answer awaitInSession(Request.Wait wait, Deadline deadline)
      throws InterruptedException {
    WaitSession.Entry entry = session.add(wait, deadline);
    try {
      byte[] reply = entry.reply.get(deadline.leftMs() + GRACE_MS, TimeUnit.MILLISECONDS);
      return reply.length == 0 ? null : ClientCodec.decodeReply(reply).answer();
    } catch (TimeoutException e) {
      if (entry.registered) {
        return new Answer.StillRunning();
      }
      throw unknown(wait, "no response in time (last: " + session.lastProblem() + ")");
    } catch (ExecutionException | InvalidProtocolBufferException e) {
      throw unknown(wait, "this client cannot decode the response: " + e.getMessage());
    } finally {
      session.remove(entry);
    }
  }

  private Answer askAndRelease(Request.Wait wait, Deadline deadline, Semaphore permits) {
    try {
      return direct.apply(wait, deadline);
    } finally {
      permits.release();
    }
  }

  /** Returns the exception for a wait that got no response. */
  static RequestOutcomeUnknownException unknown(Request.Wait wait, String why) {
    return new RequestOutcomeUnknownException(
        switch (wait) {
          case Request.AwaitEnd end -> "result of \"" + end.workflowId() + "\": " + why;
          case Request.AwaitChanges watch -> RequestKind.describe(watch) + ": " + why;
          case Request.AwaitUpdate update ->
              "result of an update of \"" + update.workflowId() + "\": " + why;
        });
  }
}
