package io.raftoral.workflow;

import java.time.Duration;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Options for starting a run.
 *
 * @param timeout how long the run may take, with all runs that continue it, before it ends with {@link RunStatus#TIMED_OUT}.
 *     If it is in a {@linkplain WorkflowContext#saga saga} by then, it is cancelled and has another hour to compensate. Null
 *     for no limit
 * @param idReuse whether a new run begins if the last one of its id has ended
 * @param signal a signal that the run gets in the same step, whether it is new or not; null for none
 * @param requestId of 1 to 256 bytes: a repeated start with the same id finds the run that it began, ended or not, and does not
 *     signal twice. Null for a new id with each call, which is enough unless the caller itself may restart and repeat the call
 * @param headers what goes with the run besides its input, such as a tenant or a trace, by name; see {@link #withHeader}
 * @param delay how long the run waits before its code begins; see {@link #withDelay}
 * @param queue where the run waits for its turn; null if it begins at once
 */
public record StartOptions(
    @Nullable Duration timeout,
    IdReuse idReuse,
    @Nullable StartSignal signal,
    @Nullable String requestId,
    Map<String, String> headers,
    Duration delay,
    @Nullable QueueEntry queue) {
  /** The most headers that a run has. */
  public static final int MAX_HEADERS = 64;

  /** How long names and values of a run's headers may be together, in bytes of UTF-8. */
  public static final int MAX_HEADER_BYTES = 16 << 10;

  /** The longest delay: ten years. */
  public static final Duration MAX_DELAY = Duration.ofDays(3653);

  /** No limit on how long the run may take. */
  public static final StartOptions DEFAULT = new StartOptions(null);

  /** Checks that {@code timeout} is positive, {@code delay} not negative, and that there are not too many headers. */
  public StartOptions {
    if (timeout != null && (timeout.isNegative() || timeout.isZero())) {
      throw new ConfigurationException("the timeout of a run must be positive, but is " + timeout);
    }
    if (delay.isNegative() || delay.compareTo(MAX_DELAY) > 0) {
      throw new ConfigurationException("the delay of a run must be 0 to " + MAX_DELAY.toDays() + " days, but is " + delay);
    }
    if (queue != null && !delay.isZero()) {
      throw new ConfigurationException(
          "a run waits in a queue, or for a time, but not for both: start one with a delay that starts the other into queue " + queue.queue());
    }
    headers = Headers.checked(headers);
  }

  /** Options for a run that waits in no queue. */
  public StartOptions(
      @Nullable Duration timeout,
      IdReuse idReuse,
      @Nullable StartSignal signal,
      @Nullable String requestId,
      Map<String, String> headers,
      Duration delay) {
    this(timeout, idReuse, signal, requestId, headers, delay, null);
  }

  /** Options for a run that begins at once. */
  public StartOptions(
      @Nullable Duration timeout,
      IdReuse idReuse,
      @Nullable StartSignal signal,
      @Nullable String requestId,
      Map<String, String> headers) {
    this(timeout, idReuse, signal, requestId, headers, Duration.ZERO);
  }

  /** Options with a timeout alone, null for none. */
  public StartOptions(@Nullable Duration timeout) {
    this(timeout, IdReuse.NEVER, null, null, Map.of());
  }

  /** Options with a timeout, null for none. */
  public StartOptions withTimeout(Duration changed) {
    return new StartOptions(changed, idReuse, signal, requestId, headers, delay, queue);
  }

  /**
   * Options for a run whose code begins after a delay, such as a reminder next week. It is a run from the start on: it is found by its
   * id, can be cancelled, and gets the signals that it was sent meanwhile. Its timeout counts from the end of the delay. Runs that it
   * continues as begin at once. Refused while a member of the cluster runs an older release.
   *
   * @param changed at most {@link #MAX_DELAY}
   */
  public StartOptions withDelay(Duration changed) {
    return new StartOptions(timeout, idReuse, signal, requestId, headers, changed, queue);
  }

  /** Options with another {@code idReuse}. */
  public StartOptions withIdReuse(IdReuse changed) {
    return new StartOptions(timeout, changed, signal, requestId, headers, delay, queue);
  }

  /**
   * Options with a signal: the start begins a run if there is none, and signals it either way, in one step. If the run has ended
   * and its id may not be reused, the start is refused with {@link RefusedException.Code#RUN_ENDED}.
   *
   * @param value of the type that the workflow expects
   */
  public StartOptions withSignal(String name, @Nullable Object value) {
    return new StartOptions(timeout, idReuse, new StartSignal(name, value, false), requestId, headers, delay, queue);
  }

  /** Options with a signal whose value is JSON; see {@link #withSignal}. */
  public StartOptions withSignalJson(String name, String json) {
    return new StartOptions(timeout, idReuse, new StartSignal(name, json, true), requestId, headers, delay, queue);
  }

  /** Options with a {@code requestId}. */
  public StartOptions withRequestId(String changed) {
    return new StartOptions(timeout, idReuse, signal, changed, headers, delay, queue);
  }

  /**
   * Options with one more header, or another value for it. The run keeps its headers as long as it is kept itself, and hands them
   * on to its children and to the runs that it continues as. Workflow code and effects read them with {@link Workflow#headers()}.
   *
   * @throws ConfigurationException beyond {@value #MAX_HEADERS} headers, or {@value #MAX_HEADER_BYTES} bytes of all together
   */
  public StartOptions withHeader(String name, String value) {
    Map<String, String> more = new TreeMap<>(headers);
    more.put(name, value);
    return withHeaders(more);
  }

  /** Options with these headers in place of all others; see {@link #withHeader}. */
  public StartOptions withHeaders(Map<String, String> changed) {
    return new StartOptions(timeout, idReuse, signal, requestId, changed, delay, queue);
  }

  /**
   * Options for a run that waits in a queue until there is room for it; see {@link #withQueue(QueueEntry)}.
   *
   * @param name of a queue that is there: see {@link Queues#put}
   */
  public StartOptions withQueue(String name) {
    return withQueue(QueueEntry.in(name));
  }

  /**
   * Options for a run that waits in a queue until there is room for it. It is a run from the start on: it is found by its id, can be
   * cancelled, and keeps the signals that it was sent meanwhile. Its timeout begins with its code. It has its place until it ends, with
   * all runs that continue it, unless it gives the place back for a {@linkplain QueueLimits#longSleep long sleep}. Refused while a member
   * of the cluster runs an older release.
   */
  public StartOptions withQueue(QueueEntry entry) {
    return new StartOptions(timeout, idReuse, signal, requestId, headers, delay, entry);
  }

  /** Without a queue as earlier releases have it, since programs may keep it. */
  @Override
  public String toString() {
    return "StartOptions[timeout=" + timeout + ", idReuse=" + idReuse + ", signal=" + signal + ", requestId=" + requestId + ", headers="
        + headers + ", delay=" + delay + (queue == null ? "" : ", queue=" + queue) + "]";
  }
}
