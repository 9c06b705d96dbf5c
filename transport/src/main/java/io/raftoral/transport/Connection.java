package io.raftoral.transport;

import com.google.protobuf.MessageLite;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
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
import io.raftoral.transport.tls.TlsContext;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * One end of a connection. Cuts what arrives into frames, tells a dead connection from a quiet one,
 * and ends with a reason that both sides get to know; after that nothing more is looked at. What
 * the frames mean is up to the two kinds of ends. All on the connection's event loop.
 *
 * <p>Holds at most one frame that is not complete. Frames above {@link Frames#MAX_CONTROL_BYTES}
 * count against a budget from the moment their length is known.
 *
 * <p>This is also where the network's thread is lent: what the frames ask of the driver's loop it
 * does itself, once it has read all that there is.
 */
abstract class Connection extends ByteToMessageDecoder {
  static final Logger LOG = QueuedLog.of(NettyTransport.class);

  /** So many pings may be late before a connection is in doubt. */
  private static final int PINGS_MISSED = 3;

  /** How long a Close may take to leave before the connection is cut without it. */
  private static final int LINGER_MS = 500;

  /**
   * Why a connection ended.
   *
   * @param code what either side said, null if it just broke
   * @param tls what was wrong if it failed because of TLS, null if a certificate or nothing of the
   *     kind
   * @param byOther true if the other side said it
   */
  record End(@Nullable CloseCode code, @Nullable TlsFailure tls, String reason, boolean byOther) {
    End {
      reason = LogText.printable(reason);
    }

    End(@Nullable CloseCode code, String reason, boolean byOther) {
      this(code, null, reason, byOther);
    }
  }

  final Channel channel;
  final TransportStats stats;
  private final TransportLimits.Admission limits;
  private final boolean accepted;

  /** How much of the magic has not come yet, or has to be sent. */
  private int magicLeft = Frames.magicBytes();

  private int maxFrameBytes = Frames.MAX_CONTROL_BYTES;
  private @Nullable Semaphore budget;
  private int reservedBytes;
  private long lastHeardNs;
  private long lastCheckNs;
  private @Nullable ScheduledFuture<?> timer;
  private @Nullable End end;

  /** Nothing more is looked at. */
  private boolean deaf;

  /**
   * @param accepted whether the other side has connected
   */
  Connection(
      Channel channel, boolean accepted, TransportLimits.Admission limits, TransportStats stats) {
    this.channel = channel;
    this.accepted = accepted;
    this.limits = limits;
    this.stats = stats;
  }

  /**
   * Frames may be sent from now on.
   *
   * @param other whose certificate the other side has shown; null without TLS
   */
  abstract void opened(@Nullable CertificateIdentity other) throws ProtocolException;

  /** A whole frame, checked. The body is valid during the call only. */
  abstract void frame(FrameType type, ByteBuf body) throws ProtocolException;

  /** Called about once an interval of the pings, after the handshake. */
  abstract void tick();

  /** Told once, when it is decided that the connection ends. */
  void ended(End how) {}

  /** The connection has gone; told once. */
  abstract void closed(End how);

  // ------------------------------------------------------------------------------------------ from
  // begin to end

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    lastHeardNs = System.nanoTime();
    lastCheckNs = lastHeardNs;
    int timeoutMs = limits.handshakeTimeoutMs();
    String overdue =
        (accepted ? "no Hello within " : "no response to Hello within ") + timeoutMs + " ms";
    timer =
        channel
            .eventLoop()
            .schedule(
                () -> end(CloseCode.CLOSE_CODE_HANDSHAKE_TIMEOUT, overdue),
                timeoutMs,
                TimeUnit.MILLISECONDS);
    if (ctx.pipeline().get(SslHandler.class) == null) {
      open(null);
    }
  }

  @Override
  public void userEventTriggered(ChannelHandlerContext ctx, Object event) throws Exception {
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    // It is gone where plaintext came instead.
    if (event instanceof SslHandshakeCompletionEvent completion && tls != null && end == null) {
      if (completion.isSuccess()) {
        open(tls);
      } else {
        broken(completion.cause());
      }
    }
    super.userEventTriggered(ctx, event);
  }

  private void open(@Nullable SslHandler tls) {
    try {
      opened(tls == null ? null : TlsContext.peer(tls.engine()));
    } catch (CertificateProblemException e) {
      end(CloseCode.CLOSE_CODE_CERTIFICATE, String.valueOf(e.getMessage()));
    } catch (ProtocolException e) {
      end(e.code(), e.reason());
    }
  }

  /**
   * The handshake is done: takes frames up to this size, header excluded, the large ones from this
   * budget if there is one.
   */
  final void established(int newMaxFrameBytes, @Nullable Semaphore newBudget) {
    allowFrames(newMaxFrameBytes, newBudget);
    cancelTimer();
    int intervalMs = limits.pingIntervalMs();
    timer =
        channel
            .eventLoop()
            .scheduleAtFixedRate(this::check, intervalMs, intervalMs, TimeUnit.MILLISECONDS);
  }

  final void allowFrames(int newMaxFrameBytes, @Nullable Semaphore newBudget) {
    maxFrameBytes = newMaxFrameBytes;
    budget = newBudget;
  }

  /**
   * The connecting side pings, the other answers, and whichever has heard nothing for too long
   * closes.
   */
  private void check() {
    long nowNs = System.nanoTime();
    if (nowNs - lastCheckNs > TimeUnit.MILLISECONDS.toNanos(2L * limits.pingIntervalMs())) {
      // It is this process that was stopped: what the other side sent may well lie in the socket,
      // unread.
      lastHeardNs = nowNs;
    }
    lastCheckNs = nowNs;
    if (nowNs - lastHeardNs > TimeUnit.MILLISECONDS.toNanos(limits.idleTimeoutMs())) {
      end(CloseCode.CLOSE_CODE_IDLE, "no data received for " + limits.idleTimeoutMs() + " ms");
    } else if (channel.isActive()) {
      tick();
    }
  }

  /** Whether the other side lives, as far as its last pings tell. */
  final boolean isHeard() {
    return channel.isActive()
        && end == null
        && System.nanoTime() - lastHeardNs
            < TimeUnit.MILLISECONDS.toNanos((long) PINGS_MISSED * limits.pingIntervalMs());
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

  /** Without it the other side would not take the first frame for one, be it a Hello or a Close. */
  private void sendMagic() {
    if (!accepted && magicLeft > 0) {
      magicLeft = 0;
      var ignored = channel.write(Frames.magic(), channel.voidPromise());
    }
  }

  /** Ends the connection, unless it has ended, and tells the other side why. */
  final void end(CloseCode code, String reason) {
    end(code, reason, reason);
  }

  /** Ends the connection, and tells the other side something else than this one. */
  private void end(CloseCode code, String reason, String told) {
    end(new End(code, reason, false), code, told);
  }

  /**
   * Ends a connection of which one side speaks TLS, and the other does not; tells it something else
   * than this one.
   */
  final void endWithoutTls(String reason, String told) {
    // Peers and clients of every release take this code for one that lasts.
    CloseCode code = CloseCode.CLOSE_CODE_CERTIFICATE;
    end(new End(code, TlsFailure.PLAINTEXT, reason, false), code, told);
  }

  private void end(End how, CloseCode code, String told) {
    if (!decide(how)) {
      return;
    }
    if (!channel.isActive()) {
      var ignored = channel.close();
      return;
    }
    sendMagic();
    channel
        .writeAndFlush(Frames.close(channel.alloc(), code, told))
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
    var ignored = decide(new End(null, reason, false));
    Pipelines.reset(channel);
  }

  /** False if it had ended before. */
  private boolean decide(End how) {
    if (end != null) {
      return false;
    }
    end = how;
    deaf = true;
    ended(how);
    return true;
  }

  private void broken(Throwable cause) {
    if (end == null && LogText.isUnexpected(cause)) {
      LOG.error("{} failed unexpectedly and is closed", this, cause);
    }
    // TLS has told the other side with an alert, and closes.
    boolean tls = LogText.isTls(cause);
    var ignored =
        decide(
            new End(
                tls ? CloseCode.CLOSE_CODE_CERTIFICATE : null,
                tls && !LogText.isCertificate(cause) ? TlsFailure.TLS_HANDSHAKE : null,
                LogText.reason(cause),
                false));
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    broken(cause);
    var ignored = channel.close();
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) throws Exception {
    super.channelInactive(ctx);
    // What TLS held back until now came without the end of a read.
    LentThread.current().giveBack();
    cancelTimer();
    var ignored = decide(new End(null, "the connection broke", false));
    if (end != null) {
      closed(end);
    }
  }

  // ------------------------------------------------------------------------------------------------ frames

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
    if (!deaf) {
      try {
        decode(in);
      } catch (ProtocolException e) {
        end(e.code(), e.reason());
      }
    }
    if (deaf) {
      in.skipBytes(in.readableBytes());
      release();
    }
  }

  private void decode(ByteBuf in) throws ProtocolException {
    while (accepted && magicLeft > 0) {
      if (!in.isReadable()) {
        return;
      }
      byte next = in.readByte();
      if (magicLeft == Frames.magicBytes() && next == Pipelines.TLS_HANDSHAKE) {
        String reason = "uses TLS, but this node has no certificates and uses plaintext";
        endWithoutTls(reason, reason);
        return;
      }
      if (next != Frames.magicByte(Frames.magicBytes() - magicLeft)) {
        throw ProtocolException.malformed("does not speak this protocol");
      }
      magicLeft--;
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
      return;
    }
    ByteBuf content = in.slice(start + Frames.PREFIX_BYTES, length);
    if (Frames.crcOf(content) != in.getInt(start + 4)) {
      throw ProtocolException.malformed("a frame of " + length + " bytes with a wrong checksum");
    }
    FrameType type = FrameType.forNumber(content.readByte());
    if (type == null || type == FrameType.FRAME_TYPE_UNSPECIFIED) {
      throw ProtocolException.malformed("a frame of unknown type " + content.getByte(0));
    }
    stats.frameReceived(Frames.PREFIX_BYTES + length);
    lastHeardNs = System.nanoTime();
    // The slice lives as long as the bytes under it, which are given up only after the frame is
    // done with.
    if (type == FrameType.FRAME_TYPE_CLOSE) {
      Close close = Frames.parse(Close.parser(), "a Close", content);
      var ignored = decide(new End(close.getCode(), close.getReason(), true));
      var unusedEnd = channel.close();
    } else {
      frame(type, content);
    }
    release();
    in.readerIndex(start + Frames.PREFIX_BYTES + length);
  }

  /** Whether the first bytes are the beginning of an answer by HTTP. */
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
   * Lets go of what has come of a frame, and looks at nothing more: the connection is about to
   * close. Else a client that opens connections faster than they close would be given a frame's
   * worth of memory for each.
   */
  final void giveUp() throws Exception {
    // Why it closes may not be known yet: TLS closes first, and then says so.
    deaf = true;
    internalBuffer().skipBytes(internalBuffer().readableBytes());
    // Netty gives an empty buffer back when it has read, be it nothing; this puts itself off while
    // decode() runs.
    super.channelRead(channel.pipeline().context(this), Unpooled.EMPTY_BUFFER);
  }

  @Override
  protected void handlerRemoved0(ChannelHandlerContext ctx) {
    release();
  }
}
