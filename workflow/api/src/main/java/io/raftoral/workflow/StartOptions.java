package io.raftoral.workflow;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Options for starting a run.
 *
 * @param timeout the maximum duration of the run, including its continue-as-new successors, or null
 *     for no limit. When it expires, the run is cancelled. It compensates its {@linkplain
 *     WorkflowContext#saga sagas}, finishes shielded code, and ends as {@link RunStatus#TIMED_OUT}
 * @param idReuse whether a new run starts if the previous run with this ID has ended
 * @param signal a signal delivered atomically with the start, whether or not the run already
 *     exists; null for none
 * @param requestId the deduplication ID, 1 to 256 bytes. Repeating a start with the same request ID
 *     returns the original run, even if it has ended, and does not deliver the signal again. A
 *     start with another signal is refused. If null, each call generates an ID, which is sufficient
 *     unless the caller may restart and repeat the call
 * @param headers named metadata attached to the run, such as a tenant or trace context; see {@link
 *     #withHeader}
 * @param delay how long the run waits before its code starts; see {@link #withDelay}
 * @param queue the queue in which the run waits for a permit, or null for none
 */
public record StartOptions(
    @Nullable Duration timeout,
    IdReuse idReuse,
    @Nullable StartSignal signal,
    @Nullable String requestId,
    Map<String, String> headers,
    Duration delay,
    @Nullable QueueEntry queue) {
  /** The maximum number of headers per run. */
  public static final int MAX_HEADERS = 64;

  /** The maximum total size of a run's header names and values, in bytes of UTF-8. */
  public static final int MAX_HEADER_BYTES = 16 << 10;

  /** The maximum start delay: ten years. */
  public static final Duration MAX_DELAY = Duration.ofDays(3653);

  /** The default options: no timeout, ID reuse, signal, headers, delay or queue. */
  public static final StartOptions DEFAULT =
      new StartOptions(null, IdReuse.NEVER, null, null, Map.of(), Duration.ZERO, null);

  /**
   * Validates that {@code timeout} is positive, that {@code delay} is in range and not combined
   * with a queue, and that the headers are within their limits.
   */
  public StartOptions {
    if (timeout != null && (timeout.isNegative() || timeout.isZero())) {
      throw new ConfigurationException("the timeout of a run must be positive, but is " + timeout);
    }
    if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
      throw new ConfigurationException(
          "the delay of a run must be 0 to " + MAX_DELAY.toDays() + " days, but is " + delay);
    }
    if (queue != null && !delay.isZero()) {
      throw new ConfigurationException(
          "a run cannot have both a start delay and a queue: start a delayed workflow that starts a child in queue "
              + queue.queue());
    }
    headers = Headers.checked(headers);
  }

  /** Returns a copy with the given run timeout; null for none. */
  public StartOptions withTimeout(@Nullable Duration changed) {
    return new StartOptions(changed, idReuse, signal, requestId, headers, delay, queue);
  }

  /**
   * Returns a copy that delays the start of the workflow code, for example to send a reminder next
   * week. The run exists immediately: it can be found by ID and cancelled, and signals sent during
   * the delay are buffered. The timeout counts from the end of the delay. Continue-as-new
   * successors are not delayed.
   *
   * @param changed the delay, at most {@link #MAX_DELAY}
   */
  public StartOptions withDelay(Duration changed) {
    return new StartOptions(timeout, idReuse, signal, requestId, headers, changed, queue);
  }

  /** Returns a copy with the given ID reuse policy. */
  public StartOptions withIdReuse(IdReuse changed) {
    return new StartOptions(timeout, changed, signal, requestId, headers, delay, queue);
  }

  /**
   * Returns a copy for signal-with-start, which atomically starts the run if it does not exist and
   * signals it in either case. If the run has ended and its ID cannot be reused, the start is
   * refused with {@link RefusedException.Code#RUN_ENDED}.
   *
   * @param value the signal's value, of the type that the workflow expects
   */
  public StartOptions withSignal(String name, @Nullable Object value) {
    return new StartOptions(
        timeout, idReuse, new StartSignal(name, value, false), requestId, headers, delay, queue);
  }

  /**
   * Returns a copy for signal-with-start, with the signal's value given as JSON; see {@link
   * #withSignal}.
   */
  public StartOptions withSignalJson(String name, String json) {
    return new StartOptions(
        timeout, idReuse, new StartSignal(name, json, true), requestId, headers, delay, queue);
  }

  /** Returns a copy with the given request ID, which makes the start idempotent. */
  public StartOptions withRequestId(String changed) {
    return new StartOptions(timeout, idReuse, signal, changed, headers, delay, queue);
  }

  /**
   * Returns a copy with the given header added or replaced. Headers are retained as long as the
   * run, and are inherited by its children and continue-as-new successors. Workflow code and side
   * effects read them with {@link Workflow#headers()}.
   *
   * @throws ConfigurationException if there would be more than {@value #MAX_HEADERS} headers or
   *     {@value #MAX_HEADER_BYTES} bytes in total
   */
  public StartOptions withHeader(String name, String value) {
    Map<String, String> more = new TreeMap<>(headers);
    more.put(name, value);
    return withHeaders(more);
  }

  /** Returns a copy with all headers replaced by the given ones; see {@link #withHeader}. */
  public StartOptions withHeaders(Map<String, String> changed) {
    return new StartOptions(timeout, idReuse, signal, requestId, changed, delay, queue);
  }

  /**
   * Returns a copy that makes the run wait in the named queue for a permit; see {@link
   * #withQueue(QueueEntry)}.
   *
   * @param name the name of an existing queue; see {@link Queues#put}
   */
  public StartOptions withQueue(String name) {
    return withQueue(QueueEntry.in(name));
  }

  /**
   * Returns a copy that makes the run wait in a queue for a permit. The run exists immediately: it
   * can be found by ID and cancelled, and signals sent while it is queued are buffered. The timeout
   * counts from when its code starts. The run and its continue-as-new successors hold the permit
   * until the last one ends, unless it is released for a {@linkplain QueueLimits#longSleep long
   * sleep}.
   */
  public StartOptions withQueue(QueueEntry entry) {
    return new StartOptions(timeout, idReuse, signal, requestId, headers, delay, entry);
  }

  /** Returns a string that omits an unset queue, because programs may have stored that form. */
  @Override
  public String toString() {
    return "StartOptions[timeout="
        + timeout
        + ", idReuse="
        + idReuse
        + ", signal="
        + signal
        + ", requestId="
        + requestId
        + ", headers="
        + headers
        + ", delay="
        + delay
        + (queue == null ? "" : ", queue=" + queue)
        + "]";
  }
}
