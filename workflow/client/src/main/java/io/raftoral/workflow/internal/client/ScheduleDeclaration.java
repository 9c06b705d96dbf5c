package io.raftoral.workflow.internal.client;

import io.raftoral.proto.log.QueuedLog;
import io.raftoral.workflow.NodeStoppedException;
import io.raftoral.workflow.RaftoralException;
import io.raftoral.workflow.RefusedException;
import io.raftoral.workflow.RequestOutcomeUnknownException;
import io.raftoral.workflow.Schedules;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** Repeats a schedule's declaration until the cluster accepts it, or refuses it for good. */
public final class ScheduleDeclaration {
  private static final Logger LOG = QueuedLog.of(Schedules.class);

  /** How long the caller waits, so that it normally finds its schedule, or gets the refusal. */
  private static final Duration CALLER_WAIT = Duration.ofSeconds(3);

  private static final long MIN_RETRY_MS = 500;
  private static final long MAX_RETRY_MS = 10_000;

  private final String id;
  private final Runnable request;
  private boolean hasWarned;
  private volatile @Nullable RaftoralException refusal;

  ScheduleDeclaration(String id, Runnable request) {
    this.id = id;
    this.request = request;
  }

  /** Starts the declaration, and waits briefly for it. */
  void startAndWait(BooleanSupplier isClosed) {
    try {
      var _ = start(() -> true, isClosed).join(CALLER_WAIT);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    throwIfRefused();
  }

  /** Declares on another thread, from when {@code isReady} until {@code isStopped} is true. */
  public Thread start(BooleanSupplier isReady, BooleanSupplier isStopped) {
    return Thread.ofVirtual()
        .name("raftoral-schedules")
        .start(() -> {
          long delayMs = MIN_RETRY_MS;
          try {
            while (!isStopped.getAsBoolean() && !(isReady.getAsBoolean() && tryOnce())) {
              Thread.sleep(delayMs);
              delayMs = hasWarned ? Math.min(2 * delayMs, MAX_RETRY_MS) : MIN_RETRY_MS;
            }
          } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
          }
        });
  }

  /** Makes one attempt on this thread, for a simulated cluster, which cannot use another. */
  public void attempt() {
    var _ = tryOnce();
    throwIfRefused();
  }

  private void throwIfRefused() {
    RaftoralException found = refusal;
    if (found != null) {
      throw found;
    }
  }

  /** Returns false if the declaration has to be repeated. */
  private boolean tryOnce() {
    try {
      request.run();
      return true;
    } catch (NodeStoppedException stopped) {
      refusal = stopped;
      return true;
    } catch (RaftoralException failure) {
      String obstacle = obstacle(failure);
      if (obstacle == null) {
        refusal = failure;
        LOG.error("schedule {} was not declared: {}", id, failure.getMessage());
      } else if (!hasWarned) {
        hasWarned = true;
        LOG.warn("schedule {} is not declared yet; retrying: {}", id, obstacle);
      }
      return obstacle == null;
    }
  }

  /** Returns why a declaration has to wait, or null if waiting cannot help. */
  private static @Nullable String obstacle(RaftoralException failure) {
    return switch (failure) {
      case RefusedException refused when refused.code() == RefusedException.Code.ID_IN_USE ->
          "a rollout may be in progress, and this declaration must not undo a newer one";
      // Its queue may be declared in the background too.
      case RefusedException refused
          when refused.retryable() || refused.code() == RefusedException.Code.UNKNOWN_WORKFLOW ->
          refused.getMessage();
      case RequestOutcomeUnknownException unknown -> unknown.getMessage();
      default -> null;
    };
  }
}
