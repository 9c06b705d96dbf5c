package io.raftoral.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.RequestRefused;
import io.raftoral.transport.tls.CertificateIdentity;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * Serves one client's requests, and rejects those that exceed the in-flight limits. Responses are
 * sent in completion order, with batched flushes. If the client stops reading, the node stops
 * reading from it, and eventually disconnects it.
 */
final class ClientSession {
  /** How long a timed-out request stays outstanding, in case its response is about to complete. */
  private static final long GRACE_NS = TimeUnit.SECONDS.toNanos(1);

  /** Longer request timeouts are capped at this value. */
  private static final long MAX_TIMEOUT_MS = TimeUnit.HOURS.toMillis(1);

  private final NodeContext node;
  private final InboundConnection connection;
  private final Channel channel;
  private final TransportLimits.Requests limits;
  private final Map<Long, OutstandingRequest> outstanding = new HashMap<>();
  private final Queue<OutstandingRequest> readyResponses = new ConcurrentLinkedQueue<>();
  private final CoalescingTask flushTask;
  private boolean closed;

  /**
   * Whether this is a member's control connection, which has a separate memory budget and is exempt
   * from the node-wide request limit.
   */
  private final boolean control;

  ClientSession(NodeContext node, InboundConnection connection, boolean control) {
    this.control = control;
    this.node = node;
    this.connection = connection;
    this.channel = connection.channel;
    this.flushTask =
        new CoalescingTask(control ? node.loop : node.clientLoop, this::flushResponses);
    this.limits = node.config.limits().requests();
  }

  /** The budget for the bodies of this connection's requests. */
  private Semaphore memory() {
    return control ? node.controlMemory : node.requestMemory;
  }

  /** A request awaiting its response. */
  private final class OutstandingRequest implements RequestHandler.Reply {
    private final long id;
    private final long deadlineNs;
    private final int reservedBytes;
    private final AtomicBoolean sent = new AtomicBoolean();
    private volatile byte[] answer = {};
    private boolean longPoll;

    OutstandingRequest(Frames.Request request) {
      this.id = request.id();
      this.reservedBytes = request.body().length;
      this.deadlineNs =
          System.nanoTime()
              + TimeUnit.MILLISECONDS.toNanos(Math.min(request.timeoutMs(), MAX_TIMEOUT_MS))
              + GRACE_NS;
    }

    @Override
    public void send(byte[] body) {
      if (!sent.compareAndSet(false, true)) {
        throw new IllegalStateException("request " + id + " already has a response");
      }
      answer = body;
      readyResponses.add(this);
      flushTask.schedule();
    }

    @Override
    public void markLongPoll() {
      if (!control && !longPoll) {
        longPoll = true;
        node.longPolls.incrementAndGet();
      }
    }

    @Override
    public @Nullable CertificateIdentity asker() {
      return connection.identity();
    }
  }

  void frame(FrameType type, ByteBuf body) throws ProtocolException {
    if (type != FrameType.FRAME_TYPE_REQUEST) {
      throw ProtocolException.malformed("a frame " + type + " from a client");
    }
    Frames.Request request = Frames.parseRequest(body);
    if (outstanding.containsKey(request.id())) {
      throw ProtocolException.malformed("request id " + request.id() + " twice");
    }
    if (request.body().length > limits.maxBodyBytes()) {
      refuse(
          request.id(),
          RequestRefused.Code.CODE_TOO_LARGE,
          "a request of "
              + request.body().length
              + " bytes; the limit is "
              + limits.maxBodyBytes());
    } else if (outstanding.size() >= limits.maxPerConnection()) {
      refuse(
          request.id(),
          RequestRefused.Code.CODE_OVERLOADED,
          "this connection has "
              + outstanding.size()
              + " requests outstanding, which is the limit");
    } else if (!memory().tryAcquire(request.body().length)) {
      refuse(
          request.id(),
          RequestRefused.Code.CODE_OVERLOADED,
          "the memory limit for requests is reached; try again");
    } else if (!control
        && node.stats.requestsOutstanding.incrementAndGet() - node.longPolls.get()
            > limits.maxTotal()) {
      node.stats.requestsOutstanding.decrementAndGet();
      memory().release(request.body().length);
      refuse(
          request.id(),
          RequestRefused.Code.CODE_OVERLOADED,
          node.config.node()
              + " has "
              + limits.maxTotal()
              + " requests outstanding, which is the limit");
    } else {
      serve(request);
    }
  }

  private void serve(Frames.Request request) {
    OutstandingRequest entry = new OutstandingRequest(request);
    outstanding.put(request.id(), entry);
    try {
      node.requests.handle(request.body(), request.timeoutMs(), entry);
    } catch (RuntimeException e) {
      Connection.LOG.error("{}: the handler of a request failed", node.config.node(), e);
      if (entry.sent.compareAndSet(false, true)) {
        outstanding.remove(request.id());
        release(entry);
        refuse(
            request.id(),
            RequestRefused.Code.CODE_FAILED,
            "the node failed to handle the request: " + e);
      }
    }
  }

  private void refuse(long id, RequestRefused.Code code, String reason) {
    node.stats.requestsRefused.add(code, 1);
    write(Frames.refused(channel.alloc(), id, code, reason));
    // Rejections can come in bursts, so flush once per batch of reads.
    flushTask.schedule();
  }

  private void release(OutstandingRequest entry) {
    memory().release(entry.reservedBytes);
    if (entry.longPoll) {
      node.longPolls.decrementAndGet();
    }
    if (!control) {
      node.stats.requestsOutstanding.decrementAndGet();
    }
  }

  private void flushResponses() {
    for (OutstandingRequest entry = readyResponses.poll();
        entry != null;
        entry = readyResponses.poll()) {
      if (outstanding.remove(entry.id, entry)) {
        release(entry);
        if (!node.stopped && !closed) {
          writeResponse(entry);
        }
      }
    }
    if (!closed) {
      channel.flush();
    }
  }

  private void writeResponse(OutstandingRequest entry) {
    int bytes = entry.answer.length;
    if (bytes > limits.maxBodyBytes()) {
      dropResponse(entry, "; the limit is " + limits.maxBodyBytes());
    } else if (bytes > Frames.MAX_CONTROL_BYTES
        && unreadBytes() > 0
        && unreadBytes() + bytes > limits.replyQueueBytes() * 3L / 4) {
      // The client retries this request. Closing its connection would fail all others too.
      dropResponse(entry, ", and " + unreadBytes() + " others are waiting to be read; try again");
    } else {
      node.stats.requestsServed.increment();
      write(Frames.reply(channel.alloc(), entry.id, entry.answer));
    }
  }

  private void dropResponse(OutstandingRequest entry, String reason) {
    node.stats.requestsRefused.add(RequestRefused.Code.CODE_FAILED, 1);
    write(
        Frames.refused(
            channel.alloc(),
            entry.id,
            RequestRefused.Code.CODE_FAILED,
            "the response has " + entry.answer.length + " bytes" + reason));
  }

  private long unreadBytes() {
    var pending = channel.unsafe().outboundBuffer();
    return pending == null ? 0 : pending.totalPendingWriteBytes();
  }

  private void write(ByteBuf frame) {
    node.stats.frameSent(frame.readableBytes());
    var ignored = channel.write(frame, channel.voidPromise());
    if (unreadBytes() > limits.replyQueueBytes()) {
      connection.end(
          CloseCode.CLOSE_CODE_SLOW_READER,
          "more than " + limits.replyQueueBytes() + " bytes of responses are waiting to be read");
    }
  }

  /** Expires timed-out requests, so that a handler that never responds does not leak capacity. */
  void tick() {
    long nowNs = System.nanoTime();
    for (Iterator<OutstandingRequest> each = outstanding.values().iterator(); each.hasNext(); ) {
      OutstandingRequest entry = each.next();
      if (nowNs - entry.deadlineNs > 0) {
        each.remove();
        release(entry);
      }
    }
  }

  void closed() {
    closed = true;
    outstanding.values().forEach(this::release);
    outstanding.clear();
  }
}
