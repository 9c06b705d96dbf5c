package io.raftoral.workflow.internal.client;

import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.workflow.internal.support.Futures;
import io.raftoral.workflow.internal.wire.Request;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * A channel that detects a hung node. A stopped process still accepts connections, but never
 * responds. If requests are pending and nothing has been received for a while, the channel sends a
 * cheap probe. If that times out, the pending requests fail so that their callers can try another
 * node.
 *
 * <p>Long waits on a healthy node are not affected, and a node that is responding to other requests
 * is not probed.
 */
public final class WatchedChannel implements RequestChannel {
  /**
   * The probe timing, in milliseconds.
   *
   * @param idleMs the time without a response before the first probe
   * @param probeTimeoutMs the probe's timeout
   * @param probeIntervalMs the interval between probes while requests remain pending
   */
  record ProbeTiming(long idleMs, long probeTimeoutMs, long probeIntervalMs) {
    static final ProbeTiming DEFAULT = new ProbeTiming(300, 700, 5_000);
  }

  /** The probe. A node serves it on its I/O thread, even without a leader. */
  private static final byte[] PROBE =
      ClientCodec.encode(new ClientCodec.Call(new Request.AskMembers(false), true));

  private static final long NEVER = 0;

  /** A probe queues behind large messages, so it gets the time that they take at this rate. */
  private static final int MIN_BYTES_PER_MS = 1_000;

  private static final long MAX_TRANSFER_MS = 4_000;

  private final RequestChannel channel;
  private final ProbeTiming timing;
  private final AtomicLong bytesInFlight = new AtomicLong();

  /** Predicts the size of the next response, such as the one to a retry. */
  private volatile int lastResponseBytes;

  private final AtomicLong requestCounter = new AtomicLong();

  /** The pending requests, by number. */
  private final Map<Long, CompletableFuture<byte[]>> pending = new ConcurrentHashMap<>();

  /** The time of the next check, on the monotonic clock; {@link #NEVER} if none is scheduled. */
  private final AtomicLong nextCheckNanos = new AtomicLong(NEVER);

  private volatile long lastResponseNanos = System.nanoTime();

  /** Watches {@code channel}, which it closes when it is closed. */
  public WatchedChannel(RequestChannel channel) {
    this(channel, ProbeTiming.DEFAULT);
  }

  WatchedChannel(RequestChannel channel, ProbeTiming timing) {
    this.channel = channel;
    this.timing = timing;
  }

  /** Whether {@code other} is the channel that this one wraps. */
  public boolean watches(RequestChannel other) {
    return channel.equals(other);
  }

  @Override
  public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
    if (pending.isEmpty()) {
      // Time without pending requests does not count as unresponsiveness.
      lastResponseNanos = System.nanoTime();
    }
    CompletableFuture<byte[]> result = new CompletableFuture<>();
    long number = requestCounter.incrementAndGet();
    pending.put(number, result);
    int bytes = body.length;
    bytesInFlight.addAndGet(bytes);
    Futures.whenDone(
        channel.request(body, timeout),
        answer -> {
          lastResponseNanos = System.nanoTime();
          lastResponseBytes = answer.length;
          bytesInFlight.addAndGet(-bytes);
          pending.remove(number);
          result.complete(answer);
        },
        failure -> {
          bytesInFlight.addAndGet(-bytes);
          pending.remove(number);
          result.completeExceptionally(failure);
        });
    scheduleCheck(timing.idleMs());
    return result;
  }

  @Override
  public boolean hasTransferredSince(long nanoTime) {
    return channel.hasTransferredSince(nanoTime);
  }

  /** Schedules a check, unless an earlier one is scheduled. */
  private void scheduleCheck(long delayMs) {
    long dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    long next = nextCheckNanos.get();
    if ((next == NEVER || dueNanos - next < 0) && nextCheckNanos.compareAndSet(next, dueNanos)) {
      CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(() -> {
            // Skip this check if an earlier one has replaced it.
            if (nextCheckNanos.compareAndSet(dueNanos, NEVER)) {
              checkLiveness();
            }
          });
    }
  }

  private void checkLiveness() {
    if (pending.isEmpty()) {
      return;
    }
    long checkStartNanos = System.nanoTime();
    long sinceResponseMs = TimeUnit.NANOSECONDS.toMillis(checkStartNanos - lastResponseNanos);
    if (sinceResponseMs < timing.idleMs()) {
      scheduleCheck(timing.idleMs() - sinceResponseMs);
      return;
    }
    Map<Long, CompletableFuture<byte[]>> waiting = Map.copyOf(pending);
    long transferMs =
        Math.min(MAX_TRANSFER_MS, (bytesInFlight.get() + lastResponseBytes) / MIN_BYTES_PER_MS);
    Futures.whenDone(
        channel.request(PROBE, Duration.ofMillis(timing.probeTimeoutMs() + transferMs)),
        answer -> {
          lastResponseNanos = System.nanoTime();
          scheduleCheck(timing.probeIntervalMs());
        },
        failure -> {
          boolean unresponsive =
              failure instanceof RequestFailedException failed
                  && failed.reason() == RequestFailedException.Reason.TIMED_OUT
                  && lastResponseNanos - checkStartNanos < 0
                  && !channel.hasTransferredSince(checkStartNanos);
          if (unresponsive) {
            waiting.forEach(this::failAsHung);
          }
          scheduleCheck(timing.probeIntervalMs());
        });
  }

  /** Fails a request as possibly executed, because the node may resume. */
  private void failAsHung(long number, CompletableFuture<byte[]> result) {
    pending.remove(number);
    result.completeExceptionally(
        new RequestFailedException(
            RequestFailedException.Reason.TIMED_OUT,
            "the port is open but does not respond: the node is hung, or the port belongs to another service, such as a console",
            true));
  }

  @Override
  public void close() {
    channel.close();
  }
}
