package io.raftoral.transport;

import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundBuffer;
import io.netty.channel.EventLoop;
import io.netty.channel.nio.AbstractNioChannel;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;
import io.netty.util.concurrent.ScheduledFuture;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.Close;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.raft.driver.DriverThread.LentThread;
import io.raftoral.transport.TransportStats.TlsFailure;
import io.raftoral.transport.tls.CertificateIdentity;
import io.raftoral.transport.tls.CertificateProblemException;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One end of a connection. Decodes frames, detects a dead peer, and closes with a reason that both
 * sides learn; later input is discarded. Subclasses interpret the frames. Confined to the
 * connection's event loop.
 *
 * <p>Buffers at most one incomplete frame. Frames larger than {@link Frames#MAX_CONTROL_BYTES}
 * count against a memory budget as soon as their length is known.
 *
 * <p>This class also lends the I/O thread to the Raft driver (see {@link LentThread}): after
 * reading all available input, the thread runs the driver work that the frames triggered.
 */
abstract class Connection extends ByteToMessageDecoder {
  static final Logger LOG = QueuedLog.of(NettyTransport.class);

  /** After this many ping intervals without input, the other side counts as unresponsive. */
  private static final int MAX_MISSED_PINGS = 3;

  /**
   * How much of a transfer restarts the idle timeout, as a complete frame does. A peer that only
   * trickles bytes therefore cannot keep a frame's memory.
   */
  private static final int MIN_PROGRESS_BYTES = 16 * 1024;

  /** How long to wait for a Close frame to be sent before closing without it. */
  private static final int LINGER_MS = 500;

  /**
   * Why a connection ended.
   *
   * @param code the close code from either side, or null if the connection just broke
   * @param tls the kind of TLS failure; null for certificate problems and non-TLS causes
   * @param byRemote whether the remote side gave the reason
   */
  record End(@Nullable CloseCode code, @Nullable TlsFailure tls, String reason, boolean byRemote) {
    End {
      reason = LogText.printable(reason);
    }

    End(@Nullable CloseCode code, String reason, boolean byRemote) {
      this(code, null, reason, byRemote);
    }
  }

  final Channel channel;
  final TransportStats stats;
  private final TransportLimits.Admission limits;
  private final boolean inbound;

  /** The number of magic bytes still to receive or send. */
  private int magicBytesRemaining = Frames.magicBytes();

  private int maxFrameBytes = Frames.MAX_CONTROL_BYTES;
  private @Nullable Semaphore budget;
  private int reservedBytes;
  private long lastReceivedNs;
  private long lastFrameNs;
  private long lastCheckNs;

  /** How much of the incomplete frame had arrived when it last restarted the idle timeout. */
  private int countedInputBytes;

  /** The unsent bytes, against which a backed-up connection's progress is measured. */
  private long countedBacklogBytes;

  private @Nullable ScheduledFuture<?> timer;
  private @Nullable End end;

  /** Whether further input is discarded. */
  private boolean discardingInput;

  /** Whether the connection is between two event loops, and so leaves its input in the buffer. */
  private boolean moving;

  /**
   * Creates the handler for a channel.
   *
   * @param inbound whether the connection is inbound
   */
  Connection(
      Channel channel, boolean inbound, TransportLimits.Admission limits, TransportStats stats) {
    this.channel = channel;
    this.inbound = inbound;
    this.limits = limits;
    this.stats = stats;
  }

  /**
   * Called once frames can be sent.
   *
   * @param remoteIdentity the identity in the remote certificate; null without TLS
   */
  abstract void opened(@Nullable CertificateIdentity remoteIdentity) throws ProtocolException;

  /** Handles a complete, verified frame. The body is valid only during the call. */
  abstract void frame(FrameType type, ByteBuf body) throws ProtocolException;

  /** Called about once per ping interval, after the handshake. */
  abstract void tick();

  /** Called when input has arrived that leaves a frame incomplete. */
  abstract void partReceived(long nowNs);

  /** Called once, when the connection starts closing. */
  void ended(End ending) {}

  /** Called once, when the channel has closed. */
  abstract void closed(End ending);

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    lastReceivedNs = System.nanoTime();
    lastCheckNs = lastReceivedNs;
    int timeoutMs = limits.handshakeTimeoutMs();
    String timeoutReason =
        (inbound ? "no Hello within " : "no response to Hello within ") + timeoutMs + " ms";
    timer =
        channel
            .eventLoop()
            .schedule(
                () -> end(CloseCode.CLOSE_CODE_HANDSHAKE_TIMEOUT, timeoutReason),
                timeoutMs,
                TimeUnit.MILLISECONDS);
    if (ctx.pipeline().get(SslHandler.class) == null) {
      open(null);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    // The TLS handler has been removed if the other side sent plaintext.
    if (event instanceof SslHandshakeCompletionEvent completion && tls != null && end == null) {
      if (completion.isSuccess()) {
        open(tls);
      } else {
        recordFailure(completion.cause());
      }
    }
    super.userEventTriggered(ctx, event);
  }

  private void open(@Nullable SslHandler tls) {
    try {
      opened(tls == null ? null : channel.attr(Pipelines.TLS_CONTEXT).get().peer(tls.engine()));
    } catch (CertificateProblemException e) {
      end(CloseCode.CLOSE_CODE_CERTIFICATE, String.valueOf(e.getMessage()));
    } catch (ProtocolException e) {
      end(e.code(), e.reason());
    }
  }

  /**
   * Completes the handshake. Sets the frame size limit, excluding the header, and the optional
   * memory budget for large frames.
   */
  final void established(int newMaxFrameBytes, @Nullable Semaphore newBudget) {
    allowFrames(newMaxFrameBytes, newBudget);
    cancelTimer();
    int intervalMs = limits.pingIntervalMs();
    timer =
        channel
            .eventLoop()
            .scheduleAtFixedRate(
                this::checkIdleTimeout, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
  }

  /** Moves to another event loop, and runs {@code onArrival} there before any further frame. */
  final void moveTo(EventLoop target, Runnable onArrival) {
    cancelTimer();
    moving = true;
    channel.config().setAutoRead(false);
    ChannelFutureListener resume =
        registered -> {
          if (registered.isSuccess() && end == null) {
            moving = false;
            onArrival.run();
            channel.config().setAutoRead(true);
            super.channelRead(channel.pipeline().context(this), Unpooled.EMPTY_BUFFER);
          }
        };
    channel
        .deregister()
        .addListener(deregistered -> {
          if (channel.isOpen()) {
            var ignored = target.register(channel.newPromise().addListener(resume));
          }
        });
  }

  final void allowFrames(int newMaxFrameBytes, @Nullable Semaphore newBudget) {
    maxFrameBytes = newMaxFrameBytes;
    budget = newBudget;
  }

  /**
   * Enforces the idle timeout on either side. The dialing side sends pings, and the other responds.
   */
  private void checkIdleTimeout() {
    long nowNs = System.nanoTime();
    if (nowNs - lastCheckNs > TimeUnit.MILLISECONDS.toNanos(2L * limits.pingIntervalMs())) {
      // This process was paused, so the other side's data may be waiting unread in the socket.
      lastReceivedNs = nowNs;
    }
    lastCheckNs = nowNs;
    if (!channel.config().isAutoRead() && hasBacklogShrunk()) {
      // The other side is reading, and its pings wait in the socket until it has caught up.
      lastReceivedNs = nowNs;
    }
    if (nowNs - lastReceivedNs > TimeUnit.MILLISECONDS.toNanos(limits.idleTimeoutMs())) {
      end(CloseCode.CLOSE_CODE_IDLE, "no data received for " + limits.idleTimeoutMs() + " ms");
    } else if (channel.isActive()) {
      tick();
    }
  }

  private boolean hasBacklogShrunk() {
    if (channel.unsafe() instanceof AbstractNioChannel.NioUnsafe socket) {
      // The kernel reports free space only once it has megabytes of it.
      socket.forceFlush();
    }
    ChannelOutboundBuffer backlog = channel.unsafe().outboundBuffer();
    long bytes = backlog == null ? 0 : backlog.totalPendingWriteBytes() - backlog.currentProgress();
    boolean hasShrunk = countedBacklogBytes - bytes >= MIN_PROGRESS_BYTES;
    countedBacklogBytes = hasShrunk ? bytes : Math.max(bytes, countedBacklogBytes);
    return hasShrunk;
  }

  /** When the last frame was read. Unlike the idle timer, this is not reset after a pause. */
  final long lastFrameNs() {
    return lastFrameNs;
  }

  /** Whether the connection is open and has received a frame recently. */
  final boolean isResponsive() {
    return channel.isActive()
        && end == null
        && System.nanoTime() - lastReceivedNs
            < TimeUnit.MILLISECONDS.toNanos((long) MAX_MISSED_PINGS * limits.pingIntervalMs());
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  final void send(FrameType type, MessageLite body) {
    sendMagic();
    ByteBuf frame = Frames.of(channel.alloc(), type, body);
    stats.frameSent(frame.readableBytes());
    var ignored = channel.writeAndFlush(frame, channel.voidPromise());
  }

  /** Sends the magic bytes, which must precede the dialing side's first frame, even a Close. */
  private void sendMagic() {
    if (!inbound && magicBytesRemaining > 0) {
      magicBytesRemaining = 0;
      var ignored = channel.write(Frames.magic(), channel.voidPromise());
    }
  }

  /** Ends the connection, unless it has ended, and tells the other side why. */
  final void end(CloseCode code, String reason) {
    end(code, reason, reason);
  }

  /**
   * Closes the connection, recording {@code reason} locally and sending {@code remoteReason} to the
   * other side.
   */
  private void end(CloseCode code, String reason, String remoteReason) {
    end(new End(code, reason, false), code, remoteReason);
  }

  /**
   * Closes a connection on which only one side uses TLS. The other side receives {@code
   * remoteReason}.
   */
  final void endWithoutTls(String reason, String remoteReason) {
    // Peers and clients of every release treat this code as a persistent failure.
    CloseCode code = CloseCode.CLOSE_CODE_CERTIFICATE;
    end(new End(code, TlsFailure.PLAINTEXT, reason, false), code, remoteReason);
  }

  private void end(End ending, CloseCode code, String remoteReason) {
    if (!recordEnd(ending)) {
      return;
    }
    if (!channel.isActive()) {
      var ignored = channel.close();
      return;
    }
    sendMagic();
    channel
        .writeAndFlush(Frames.close(channel.alloc(), code, remoteReason))
        .addListener(ChannelFutureListener.CLOSE);
    var unusedTimer =
        channel
            .eventLoop()
            .schedule(
                () -> {
                  var ignored = channel.close();
                },
                LINGER_MS,
                TimeUnit.MILLISECONDS);
  }

  /** Ends the connection at once: the process at its other end is gone. */
  final void abandon(String reason) {
    var ignored = recordEnd(new End(null, reason, false));
    Pipelines.reset(channel);
  }

  /** Records why the connection ends. Returns false if a reason was already recorded. */
  private boolean recordEnd(End ending) {
    if (end != null) {
      return false;
    }
    end = ending;
    discardingInput = true;
    ended(ending);
    return true;
  }

  private void recordFailure(Throwable cause) {
    if (end == null && LogText.isUnexpected(cause)) {
      LOG.error("{} failed unexpectedly and is closed", this, cause);
    }
    // After a TLS failure, the TLS handler has already sent an alert and closes the channel.
    boolean tls = LogText.isTls(cause);
    var ignored =
        recordEnd(
            new End(
                tls ? CloseCode.CLOSE_CODE_CERTIFICATE : null,
                tls && !LogText.isCertificate(cause) ? TlsFailure.TLS_HANDSHAKE : null,
                LogText.reason(cause),
                false));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    recordFailure(cause);
    var ignored = channel.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    super.channelInactive(ctx);
    // Data buffered by TLS may just have been delivered without a channelReadComplete.
    LentThread.current().giveBack();
    cancelTimer();
    var ignored = recordEnd(new End(null, "the connection broke", false));
    if (end != null) {
      closed(end);
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object bytes) throws Exception {
    LentThread.current().lend();
    super.channelRead(ctx, bytes);
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) throws Exception {
    try {
      super.channelReadComplete(ctx);
    } finally {
      LentThread.current().giveBack();
    }
  }

  @Override
  protected final void decode(ChannelHandlerContext ctx, ByteBuf in, List<Object> out) {
    if (!discardingInput && !moving) {
      try {
        decode(in);
      } catch (ProtocolException e) {
        end(e.code(), e.reason());
      }
    }
    if (discardingInput) {
      in.skipBytes(in.readableBytes());
      release();
    }
  }

  private void decode(ByteBuf in) throws ProtocolException {
    while (inbound && magicBytesRemaining > 0) {
      if (!in.isReadable()) {
        return;
      }
      byte next = in.readByte();
      if (magicBytesRemaining == Frames.magicBytes() && next == Pipelines.TLS_HANDSHAKE) {
        String reason = "uses TLS, but this node has no certificates and uses plaintext";
        endWithoutTls(reason, reason);
        return;
      }
      if (next != Frames.magicByte(Frames.magicBytes() - magicBytesRemaining)) {
        throw ProtocolException.malformed("does not speak this protocol");
      }
      magicBytesRemaining--;
    }
    if (in.readableBytes() < Frames.PREFIX_BYTES) {
      return;
    }
    int start = in.readerIndex();
    int length = in.getInt(start);
    if (length < 1 || length > maxFrameBytes) {
      throw ProtocolException.malformed(
          isHttp(length)
              ? "it speaks HTTP, so this is probably a console or application port: use the node's --listen port"
              : "a frame of "
                  + Integer.toUnsignedString(length)
                  + " bytes, expected 1 to "
                  + maxFrameBytes);
    }
    if (in.readableBytes() < Frames.PREFIX_BYTES + length) {
      reserve(length);
      long nowNs = System.nanoTime();
      if (in.readableBytes() - countedInputBytes >= MIN_PROGRESS_BYTES) {
        countedInputBytes = in.readableBytes();
        lastReceivedNs = nowNs;
      }
      partReceived(nowNs);
      return;
    }
    countedInputBytes = 0;
    ByteBuf content = in.slice(start + Frames.PREFIX_BYTES, length);
    if (Frames.crcOf(content) != in.getInt(start + 4)) {
      throw ProtocolException.malformed("a frame of " + length + " bytes with a wrong checksum");
    }
    FrameType type = FrameType.forNumber(content.readByte());
    if (type == null || type == FrameType.FRAME_TYPE_UNSPECIFIED) {
      throw ProtocolException.malformed("a frame of unknown type " + content.getByte(0));
    }
    stats.frameReceived(Frames.PREFIX_BYTES + length);
    lastFrameNs = System.nanoTime();
    lastReceivedNs = lastFrameNs;
    // The slice shares the input buffer, which is advanced only after the frame has been handled.
    if (type == FrameType.FRAME_TYPE_CLOSE) {
      Close close = Frames.parse(Close.parser(), "a Close", content);
      var ignored = recordEnd(new End(close.getCode(), close.getReason(), true));
      var unusedEnd = channel.close();
    } else {
      frame(type, content);
    }
    release();
    in.readerIndex(start + Frames.PREFIX_BYTES + length);
  }

  /** Whether the bytes are the start of an HTTP response. */
  private static boolean isHttp(int bytes) {
    return bytes == ('H' << 24 | 'T' << 16 | 'T' << 8 | 'P');
  }

  private void reserve(int length) throws ProtocolException {
    if (length > Frames.MAX_CONTROL_BYTES && reservedBytes == 0 && budget != null) {
      if (!budget.tryAcquire(length)) {
        throw new ProtocolException(
            CloseCode.CLOSE_CODE_OVERLOADED,
            "no memory for a frame of " + length + " bytes at present; try again");
      }
      reservedBytes = length;
    }
  }

  private void release() {
    if (budget != null && reservedBytes > 0) {
      budget.release(reservedBytes);
      reservedBytes = 0;
    }
  }

  /**
   * Frees any partial frame and discards further input on a closing connection. Otherwise a client
   * that opens connections faster than they close could hold one frame's memory on each.
   */
  final void discardInput() throws Exception {
    // The reason may not be known yet: the TLS handler closes before it reports the failure.
    discardingInput = true;
    internalBuffer().skipBytes(internalBuffer().readableBytes());
    // An empty read makes Netty release the drained buffer. It is deferred if decode() is running.
    super.channelRead(channel.pipeline().context(this), Unpooled.EMPTY_BUFFER);
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext ctx) {
    release();
  }
}
