package io.raftoral.workflow;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a queue is, and does.
 *
 * @param paused whether nothing begins at present
 * @param draining whether it takes no more runs
 * @param waiting how many runs wait
 * @param running how many have begun and not ended
 * @param begun how many have begun since the queue was created
 * @param begunPerSecond how many began in a second, over the last {@link #RATE_WINDOW}
 * @param oldest since when the one waits that waits for longest; null if none waits
 * @param places those that run, at most {@value #MAX_PLACES}, the eldest first; none in a list of queues
 * @param waits those that wait for longest, at most {@value #MAX_PLACES}, in the order in which they came; none in a list of queues
 * @param revision stands for what people have set, for {@link Queues#ifUnchanged}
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
  /** How many places, and how many of those that wait, there are at most in a description. */
  public static final int MAX_PLACES = 100;

  /** Over which time the rate is measured: ten whole seconds, or as many as the queue is old. */
  public static final Duration RATE_WINDOW = Duration.ofSeconds(10);

  /** Copies the lists. */
  public QueueDescription {
    places = List.copyOf(places);
    waits = List.copyOf(waits);
  }
}
