package io.raftoral.workflow;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The limits and current state of a queue.
 *
 * @param paused whether dispatching is paused
 * @param draining whether the queue refuses new runs
 * @param waiting the number of queued runs
 * @param running the number of runs that have started and not ended
 * @param begun the number of runs started since the queue was created
 * @param begunPerSecond the average number of starts per second over the last {@link #RATE_WINDOW}
 * @param oldest when the oldest waiting entry was queued; null if none is waiting
 * @param places up to {@value #MAX_PLACES} permit holders, oldest first; empty in a list of queues
 * @param waits up to {@value #MAX_PLACES} of the longest-waiting entries, in arrival order; empty
 *     in a list of queues
 * @param revision identifies the queue's current settings, for {@link Queues#ifUnchanged}
 */
public record QueueDescription(
    String name,
    QueueLimits limits,
    boolean paused,
    boolean draining,
    Instant createdAt,
    long waiting,
    long running,
    long begun,
    double begunPerSecond,
    @Nullable Instant oldest,
    List<QueuePlace> places,
    List<QueueWait> waits,
    String revision) {
  /** The maximum number of permit holders, and of waiting entries, in a description. */
  public static final int MAX_PLACES = 100;

  /**
   * The window over which the start rate is measured: ten whole seconds, or less for a newer queue.
   */
  public static final Duration RATE_WINDOW = Duration.ofSeconds(10);

  /** Copies the lists. */
  public QueueDescription {
    places = List.copyOf(places);
    waits = List.copyOf(waits);
  }
}
