package io.raftoral.workflow.client;

import io.raftoral.transport.RequestChannel;
import io.raftoral.transport.RequestFailedException;
import io.raftoral.workflow.base.Futures;
import io.raftoral.workflow.wire.Request;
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
   * @param silence the time without a response before the first probe
   * @param pulse the probe's timeout
   * @param again the interval between probes while requests remain pending
   */
  record Patience(long silence, long pulse, long again) {
    static final Patience USUAL = new Patience(300, 700, 5_000);
  }

  /** The probe. A node serves it on its I/O thread, even without a leader. */
  private static final byte[] PULSE =
      ClientCodec.encode(new ClientCodec.Call(new Request.AskMembers(false), true));

  private static final long NEVER = 0;

  private final RequestChannel channel;
  private final Patience patience;
  private final AtomicLong numbers = new AtomicLong();

  /** The pending requests, by number. */
  private final Map<Long, CompletableFuture<byte[]>> asked = new ConcurrentHashMap<>();

  /** The time of the next check, on the monotonic clock; {@link #NEVER} if none is scheduled. */
  private final AtomicLong nextLookNanos = new AtomicLong(NEVER);

  private volatile long heardNanos = System.nanoTime();

  /** Watches {@code channel}, which it closes when it is closed. */
  public WatchedChannel(RequestChannel channel) {
    this(channel, Patience.USUAL);
  }

  WatchedChannel(RequestChannel channel, Patience patience) {
    this.channel = channel;
    this.patience = patience;
  }

  /** Whether this is the channel that is watched. */
  public boolean watches(RequestChannel other) {
    return channel.equals(other);
  }

  @Override
  public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
    if (asked.isEmpty()) {
      // Time without pending requests does not count as unresponsiveness.
      heardNanos = System.nanoTime();
    }
    CompletableFuture<byte[]> told = new CompletableFuture<>();
    long number = numbers.incrementAndGet();
    asked.put(number, told);
    Futures.whenDone(
        channel.request(body, timeout),
        answer -> {
          heardNanos = System.nanoTime();
          asked.remove(number);
          told.complete(answer);
        },
        failure -> {
          asked.remove(number);
          told.completeExceptionally(failure);
        });
    lookWithin(patience.silence());
    return told;
  }

  /** Schedules a check, unless an earlier one is scheduled. */
  private void lookWithin(long delayMs) {
    long dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    long next = nextLookNanos.get();
    if ((next == NEVER || dueNanos - next < 0) && nextLookNanos.compareAndSet(next, dueNanos)) {
      CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(
              () -> {
                // Skip this check if an earlier one has replaced it.
                if (nextLookNanos.compareAndSet(dueNanos, NEVER)) {
                  look();
                }
              });
    }
  }

  private void look() {
    if (asked.isEmpty()) {
      return;
    }
    long begunNanos = System.nanoTime();
    long silentMs = TimeUnit.NANOSECONDS.toMillis(begunNanos - heardNanos);
    if (silentMs < patience.silence()) {
      lookWithin(patience.silence() - silentMs);
      return;
    }
    Map<Long, CompletableFuture<byte[]>> waiting = Map.copyOf(asked);
    Futures.whenDone(
        channel.request(PULSE, Duration.ofMillis(patience.pulse())),
        answer -> {
          heardNanos = System.nanoTime();
          lookWithin(patience.again());
        },
        failure -> {
          boolean silent =
              failure instanceof RequestFailedException failed
                  && failed.reason() == RequestFailedException.Reason.TIMED_OUT
                  && heardNanos - begunNanos < 0;
          if (silent) {
            waiting.forEach(this::hangs);
          }
          lookWithin(patience.again());
        });
  }

  /** Fails a request as possibly executed, because the node may resume. */
  private void hangs(long number, CompletableFuture<byte[]> told) {
    asked.remove(number);
    told.completeExceptionally(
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
