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
 * A channel that notices when its node hangs. The port of a process that was stopped is still open:
 * connections to it are made, and nothing is ever answered. So if a node has been silent for a
 * while that was asked something, it is asked what it can answer at once. If it does not, all that
 * waits for it fails, and the callers can ask another node.
 *
 * <p>Requests that take their time, such as waiting for a result, are not disturbed by that, and
 * nothing is asked of a node that answers others meanwhile.
 */
public final class WatchedChannel implements RequestChannel {
  /**
   * How long things may take, in milliseconds.
   *
   * @param silence before a node is asked whether it is there
   * @param pulse until it says so
   * @param again before it is asked again, if it is there and has yet to answer the rest
   */
  record Patience(long silence, long pulse, long again) {
    static final Patience USUAL = new Patience(300, 700, 5_000);
  }

  /** Needs no leader, and no thread of the node's but the one that reads it. */
  private static final byte[] PULSE =
      ClientCodec.encode(new ClientCodec.Call(new Request.AskMembers(false), true));

  private static final long NEVER = 0;

  private final RequestChannel channel;
  private final Patience patience;
  private final AtomicLong numbers = new AtomicLong();

  /** What was not answered yet, by number. */
  private final Map<Long, CompletableFuture<byte[]>> asked = new ConcurrentHashMap<>();

  /**
   * When the node is looked at next, on the monotonic clock; {@link #NEVER} if nothing waits for
   * it.
   */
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
      // Until now there was nothing to be heard.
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

  /** Looks at the node in so many milliseconds, unless that happens earlier anyway. */
  private void lookWithin(long delayMs) {
    long dueNanos = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(delayMs);
    long next = nextLookNanos.get();
    if ((next == NEVER || dueNanos - next < 0) && nextLookNanos.compareAndSet(next, dueNanos)) {
      CompletableFuture.delayedExecutor(delayMs, TimeUnit.MILLISECONDS, Runnable::run)
          .execute(
              () -> {
                // Otherwise an earlier look has taken its place.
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

  /** The node may still carry out what it was asked, if it comes to itself. */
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
