package io.raftoral.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.util.concurrent.ImmediateEventExecutor;
import io.netty.util.concurrent.Promise;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import io.raftoral.proto.v1.Pong;
import io.raftoral.proto.v1.RequestRefused;
import io.raftoral.proto.v1.Welcome;
import io.raftoral.transport.RequestFailedException.Reason;
import io.raftoral.transport.tls.CertificateIdentity;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A {@link RequestChannel} over one TCP connection, opened on demand. Thread-safe; responses may
 * arrive in any order. Futures complete on an I/O thread, so their callbacks must not block.
 *
 * <p>A request counts as sent once it is written to an established connection. If it fails after
 * that, it may have been executed, which {@link RequestFailedException#maybeExecuted()} reports.
 */
public final class NettyRequestChannel extends DialedLink implements RequestChannel {
  /** The resolution of request timeouts. */
  private static final long MIN_SWEEP_DELAY_NS = TimeUnit.MILLISECONDS.toNanos(20);

  /** Bounds how long a scheduled sweep keeps a closed channel in memory. */
  private static final long MAX_SWEEP_DELAY_NS = TimeUnit.SECONDS.toNanos(2);

  /**
   * How long close() waits. A connection that does not close gracefully is forced closed before
   * then.
   */
  private static final int CLOSE_MS = 2_000;

  /** A sink for client-side statistics, which are never read. */
  private static final TransportStats UNUSED_STATS = new TransportStats(() -> 0);

  private final Supplier<Hello> hello;
  private final Runnable releaseLoop;
  private final TransportLimits.Requests requestLimits;

  private final AtomicInteger outstanding = new AtomicInteger();
  private final Queue<Pending> submitted = new ConcurrentLinkedQueue<>();
  private final CoalescingTask drainTask = new CoalescingTask(loop, this::drain);
  private final AtomicBoolean closed = new AtomicBoolean();

  /** Completes after {@link #close()}, once the connection has closed. */
  private final Promise<@Nullable Void> closeCompletion =
      ImmediateEventExecutor.INSTANCE.newPromise();

  private volatile long lastTransferNs = System.nanoTime();

  // Confined to the event loop.
  private final ArrayDeque<Pending> waiting = new ArrayDeque<>();
  private final Map<Long, Pending> sent = new LinkedHashMap<>();
  private @Nullable ScheduledFuture<?> nextSweep;
  private long nextSweepNs;
  private long lastId;
  private long incarnation;
  private int maxBodyBytes = Integer.MAX_VALUE;

  /** A request awaiting its response. */
  private record Pending(
      byte[] body, long deadlineNs, Duration timeout, CompletableFuture<byte[]> response) {}

  /**
   * Creates a channel on an event loop that it does not own.
   *
   * @param channels the group in which open connections are registered
   * @param releaseLoop run when the channel no longer needs the loop
   * @param cluster the expected cluster; empty for any
   * @param name the client's name, for the node's log
   */
  NettyRequestChannel(
      EventLoop loop,
      ChannelGroup channels,
      Runnable releaseLoop,
      PeerAddressResolver server,
      String cluster,
      String name,
      Security security,
      TransportLimits limits) {
    this(
        loop,
        channels,
        releaseLoop,
        server,
        () -> Handshake.clientHello(cluster, name),
        security,
        limits);
  }

  /** Creates a channel that sends the given {@code hello}. */
  NettyRequestChannel(
      EventLoop loop,
      ChannelGroup channels,
      Runnable releaseLoop,
      PeerAddressResolver server,
      Supplier<Hello> hello,
      Security security,
      TransportLimits limits) {
    super(
        loop,
        channels,
        server,
        security,
        limits,
        UNUSED_STATS,
        limits.requests().maxBodyBytes() + Frames.MAX_CONTROL_BYTES);
    this.releaseLoop = releaseLoop;
    this.hello = hello;
    this.requestLimits = limits.requests();
  }

  /**
   * Creates a channel to one node. It connects on first use, and reconnects on use after a failure.
   * All channels created by this method share one I/O thread.
   *
   * @param cluster the expected cluster; empty for any
   * @throws TransportException if the port is invalid, or plaintext to a non-loopback host was not
   *     explicitly allowed
   */
  public static NettyRequestChannel connect(
      String host, int port, String cluster, Security security) {
    return connect(host, port, cluster, security, TransportLimits.defaults());
  }

  static NettyRequestChannel connect(
      String host, int port, String cluster, Security security, TransportLimits limits) {
    if (security instanceof Security.Plaintext(boolean beyondLoopback)
        && !beyondLoopback
        && !PeerAddressResolver.isLoopback(host)) {
      throw new TransportException(
          TransportException.Kind.INSECURE,
          "without TLS, "
              + new NetworkAddress(host, port)
              + " would receive plaintext requests over the network; configure TLS,"
              + " or allow plaintext explicitly (insecure)");
    }
    if (port < 1 || port > 65535) {
      throw new TransportException(
          TransportException.Kind.BAD_ADDRESS, "no usable port: " + new NetworkAddress(host, port));
    }
    return new NettyRequestChannel(
        EventLoops.acquireShared(),
        new DefaultChannelGroup(ImmediateEventExecutor.INSTANCE, true),
        EventLoops::releaseShared,
        new PeerAddressResolver(host, port),
        cluster,
        "client",
        security,
        limits);
  }

  @Override
  public CompletableFuture<byte[]> request(byte[] body, Duration timeout) {
    if (closed.get()) {
      return CompletableFuture.failedFuture(closedFailure(false));
    }
    if (body.length > requestLimits.maxBodyBytes()) {
      return CompletableFuture.failedFuture(tooLarge(body.length, requestLimits.maxBodyBytes()));
    }
    if (outstanding.incrementAndGet() > requestLimits.maxPerConnection()) {
      outstanding.decrementAndGet();
      return CompletableFuture.failedFuture(
          new RequestFailedException(
              Reason.OVERLOADED,
              requestLimits.maxPerConnection()
                  + " requests to "
                  + resolver
                  + " are outstanding, which is the limit; try again",
              false));
    }
    Pending pending =
        new Pending(
            body, System.nanoTime() + timeout.toNanos(), timeout, new CompletableFuture<>());
    submitted.add(pending);
    writable();
    return pending.response();
  }

  @Override
  public boolean hasTransferredSince(long nanoTime) {
    return lastTransferNs - nanoTime > 0;
  }

  @Override
  void partReceived(long nowNs) {
    lastTransferNs = nowNs;
  }

  @Override
  void pong(Pong pong) {
    // Without a ping's nonce, it confirms a part of a request.
    if (pong.getNonce() == 0) {
      lastTransferNs = System.nanoTime();
    }
  }

  @Override
  void writable() {
    try {
      drainTask.schedule();
    } catch (RejectedExecutionException e) {
      // The event loop has shut down, so it will never drain the submitted requests.
      failSubmitted();
    }
  }

  private void drain() {
    long nowNs = System.nanoTime();
    for (Pending next = submitted.poll(); next != null; next = submitted.poll()) {
      waiting.add(next);
      sweepBy(next.deadlineNs(), nowNs);
    }
    if (closed.get()) {
      failAll(waiting, closedFailure(false));
    } else if (ready) {
      write();
    } else if (!waiting.isEmpty()) {
      dial();
    }
  }

  private void write() {
    Channel channel = connection == null ? null : connection.channel;
    if (channel == null) {
      return;
    }
    boolean wrote = false;
    while (channel.isWritable() && !waiting.isEmpty()) {
      Pending next = waiting.remove();
      if (next.body().length > maxBodyBytes) {
        fail(next, tooLarge(next.body().length, maxBodyBytes));
        continue;
      }
      long remainingMs = TimeUnit.NANOSECONDS.toMillis(next.deadlineNs() - System.nanoTime());
      if (remainingMs <= 0) {
        fail(next, timedOut(next, false));
        continue;
      }
      lastId++;
      sent.put(lastId, next);
      var ignored =
          channel.write(
              Frames.request(channel.alloc(), lastId, remainingMs, next.body()),
              channel.voidPromise());
      wrote = true;
    }
    if (wrote) {
      channel.flush();
    }
  }

  @Override
  boolean isClosed() {
    return closed.get();
  }

  @Override
  void unreachable(String why, boolean refused) {
    failAll(
        waiting,
        new RequestFailedException(
            Reason.UNREACHABLE, "cannot reach " + resolver + ": " + why, false));
  }

  @Override
  void checkCertificate(CertificateIdentity identity) throws ProtocolException {
    CertificateIdentity own =
        security instanceof Security.Tls tls ? tls.context().identity() : null;
    Handshake.checkServerCertificate(
        identity,
        hello().getCluster().isEmpty() && own != null ? own.cluster() : hello().getCluster(),
        "");
  }

  @Override
  Hello hello() {
    return hello.get();
  }

  @Override
  void checkWelcome(Welcome welcome) throws ProtocolException {
    Handshake.checkClientWelcome(welcome, hello());
  }

  @Override
  void welcomed(Welcome welcome) {
    incarnation = welcome.getIncarnation();
    maxBodyBytes = welcome.getMaxBodyBytes();
    write();
  }

  /**
   * Resets the connection if it leads to an earlier process of the server. Runs on the event loop.
   */
  void serverStarted(long newIncarnation) {
    if (ready && connection != null && newIncarnation > incarnation) {
      connection.abandon("it has restarted");
    }
  }

  @Override
  void frame(FrameType type, ByteBuf body) throws ProtocolException {
    switch (type) {
      case FRAME_TYPE_REPLY -> {
        Frames.Reply reply = Frames.parseReply(body);
        Pending pending = sent.remove(reply.id());
        // A response to a request that has timed out is dropped.
        if (pending != null) {
          outstanding.decrementAndGet();
          pending.response().complete(reply.body());
        }
      }
      case FRAME_TYPE_REQUEST_REFUSED ->
          refused(Frames.parse(RequestRefused.parser(), "a refusal", body));
      default -> throw ProtocolException.malformed("a frame " + type + " from a server");
    }
  }

  private void refused(RequestRefused refused) {
    Pending pending = sent.remove(refused.getId());
    if (pending != null) {
      String why = resolver + " refused: " + LogText.printable(refused.getReason());
      fail(
          pending,
          switch (refused.getCode()) {
            case CODE_OVERLOADED -> new RequestFailedException(Reason.OVERLOADED, why, false);
            case CODE_TOO_LARGE -> new RequestFailedException(Reason.TOO_LARGE, why, false);
            case CODE_SHUTTING_DOWN -> new RequestFailedException(Reason.REFUSED, why, false);
            case CODE_FAILED, CODE_UNSPECIFIED, UNRECOGNIZED ->
                new RequestFailedException(Reason.FAILED, why, true);
          });
    }
  }

  @Override
  void closed(Connection.End end, boolean wasReady) {
    if (closed.get()) {
      failEverything();
      return;
    }
    String why = resolver + ": " + end.reason();
    failAll(
        sent.values(),
        new RequestFailedException(Reason.CONNECTION_LOST, "lost the connection to " + why, true));
    Reason reason =
        wasReady
            ? Reason.CONNECTION_LOST
            : end.code() == null ? Reason.UNREACHABLE : Reason.REFUSED;
    failAll(
        waiting,
        new RequestFailedException(
            reason, (reason == Reason.REFUSED ? "refused by " : "no connection to ") + why, false));
  }

  /** Ensures a sweep by a request's deadline. Requests share it, so most set no timer. */
  private void sweepBy(long deadlineNs, long nowNs) {
    long delayNs = Math.clamp(deadlineNs - nowNs, MIN_SWEEP_DELAY_NS, MAX_SWEEP_DELAY_NS);
    if (nextSweep != null) {
      if (nextSweepNs - nowNs <= delayNs) {
        return;
      }
      nextSweep.cancel(false);
    }
    nextSweep = loop.schedule(this::sweep, delayNs, TimeUnit.NANOSECONDS);
    nextSweepNs = nowNs + delayNs;
  }

  private void sweep() {
    nextSweep = null;
    failExpired(waiting.iterator(), false);
    failExpired(sent.values().iterator(), true);
  }

  private void failExpired(Iterator<Pending> requests, boolean maybeExecuted) {
    long nowNs = System.nanoTime();
    while (requests.hasNext()) {
      Pending pending = requests.next();
      if (nowNs - pending.deadlineNs() >= 0) {
        requests.remove();
        fail(pending, timedOut(pending, maybeExecuted));
      } else {
        sweepBy(pending.deadlineNs(), nowNs);
      }
    }
  }

  /** Fails a request. Its callbacks run inline, but can only submit requests for the next drain. */
  private void fail(Pending pending, RequestFailedException failure) {
    outstanding.decrementAndGet();
    pending.response().completeExceptionally(failure);
  }

  private void failAll(Collection<Pending> all, RequestFailedException failure) {
    List<Pending> failedRequests = new ArrayList<>(all);
    all.clear();
    failedRequests.forEach(pending -> fail(pending, failure));
  }

  private void failSubmitted() {
    for (Pending next = submitted.poll(); next != null; next = submitted.poll()) {
      fail(next, closedFailure(false));
    }
  }

  private void failEverything() {
    failAll(sent.values(), closedFailure(true));
    failAll(waiting, closedFailure(false));
  }

  private RequestFailedException timedOut(Pending pending, boolean maybeExecuted) {
    return new RequestFailedException(
        Reason.TIMED_OUT,
        "no response from "
            + resolver
            + " within "
            + pending.timeout().toMillis()
            + " ms"
            + (maybeExecuted
                ? "; the request may have been executed"
                : "; the request was never sent"),
        maybeExecuted);
  }

  private RequestFailedException closedFailure(boolean maybeExecuted) {
    return new RequestFailedException(
        Reason.CLOSED, "the channel to " + resolver + " is closed", maybeExecuted);
  }

  private static RequestFailedException tooLarge(int bytes, int limit) {
    return new RequestFailedException(
        Reason.TOO_LARGE, "a request of " + bytes + " bytes; the limit is " + limit, false);
  }

  /**
   * Returns when the connection is closed, and with it the sockets and threads that are not shared.
   */
  @Override
  public void close() {
    if (end(true)) {
      if (!loop.inEventLoop()) {
        closeCompletion.awaitUninterruptibly(CLOSE_MS);
      }
      releaseLoop.run();
    }
  }

  /** Stops sending, without a Close frame. The owner of the channel group resets the sockets. */
  void kill() {
    var ignored = end(false);
  }

  /** Starts closing. Returns false if the channel was already closed. */
  private boolean end(boolean sendCloseFrame) {
    if (!closed.compareAndSet(false, true)) {
      return false;
    }
    try {
      loop.execute(() -> {
        drain();
        Connection lastConnection = connection;
        if (lastConnection != null && sendCloseFrame) {
          lastConnection.end(CloseCode.CLOSE_CODE_SHUTTING_DOWN, "the client is closing");
        }
        // Fail requests now: the loop may have shut down by the time the connection closes.
        failEverything();
        if (lastConnection == null) {
          closeCompletion.setSuccess(null);
        } else {
          lastConnection.channel.closeFuture().addListener(any -> closeCompletion.setSuccess(null));
        }
      });
    } catch (RejectedExecutionException e) {
      failSubmitted();
      closeCompletion.setSuccess(null);
    }
    return true;
  }
}
