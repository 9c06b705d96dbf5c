package io.raftoral.workflow;

import java.time.Duration;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Waits for a run's result without a time limit, by repeating requests that have a timeout. */
final class LongWaits {
  private static final Duration INITIAL_WAIT = Duration.ofSeconds(10);
  private static final Duration MAX_WAIT = Duration.ofMinutes(5);

  /** How long to keep trying while no node responds. Long enough to restart or move a cluster. */
  private static final Duration MAX_OUTAGE = Duration.ofMinutes(5);

  private LongWaits() {}

  /**
   * Requests the result until the run ends, doubling the timeout up to a maximum.
   *
   * @param result requests the result with the given timeout
   * @throws StillRunningException if two consecutive responses report that the run is blocked on
   *     every node. One such response is tolerated, because an election or a restart can cause it
   * @throws RequestOutcomeUnknownException if no node responded for five minutes, or the thread was
   *     interrupted
   */
  static <O extends @Nullable Object> O untilEnd(Function<Duration, O> result) {
    Duration wait = INITIAL_WAIT;
    boolean wasBlocked = false;
    Duration outage = Duration.ZERO;
    while (true) {
      try {
        return result.apply(wait);
      } catch (StillRunningException running) {
        outage = Duration.ZERO;
        boolean isBlocked = running.problem().isPresent();
        if (wasBlocked && isBlocked) {
          throw running;
        }
        wasBlocked = isBlocked;
        Duration doubledWait = wait.multipliedBy(2);
        wait =
            isBlocked ? INITIAL_WAIT : doubledWait.compareTo(MAX_WAIT) < 0 ? doubledWait : MAX_WAIT;
      } catch (RequestOutcomeUnknownException noResponse) {
        outage = outage.plus(wait);
        if (outage.compareTo(MAX_OUTAGE) >= 0 || Thread.currentThread().isInterrupted()) {
          throw noResponse;
        }
        wait = INITIAL_WAIT;
      }
    }
  }
}
