package io.raftoral.transport;

import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import io.netty.util.ReferenceCountUtil;
import io.raftoral.transport.tls.TlsContext;
import java.util.concurrent.LinkedBlockingDeque;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;

/** Builds the Netty pipeline in front of a connection: lingering close and optional TLS. */
final class Pipelines {
  /** The handshake record type, which is the first byte of every TLS connection (RFC 8446, 5.1). */
  static final byte TLS_HANDSHAKE = 0x16;

  /** Identifies the remote certificate of a TLS channel. */
  static final AttributeKey<TlsContext> TLS_CONTEXT = AttributeKey.valueOf(Pipelines.class, "tls");

  /**
   * The queue limit for TLS handshake tasks; further handshakes fail. Admission is limited
   * separately by {@code maxPendingHandshakes}.
   */
  private static final int MAX_WAITING_TASKS = 4_096;

  private static final int IDLE_SECONDS = 5;

  /**
   * Runs the handshake cryptography (about 1 ms each) for all nodes in this process. A dedicated
   * thread keeps a handshake flood from delaying established connections. The queue is LIFO, so
   * that under overload some handshakes finish in time instead of all timing out.
   */
  private static final ThreadPoolExecutor TLS_TASKS = tlsTasks();

  private Pipelines() {}

  private static ThreadPoolExecutor tlsTasks() {
    ThreadPoolExecutor executor =
        new ThreadPoolExecutor(
            1,
            1,
            IDLE_SECONDS,
            TimeUnit.SECONDS,
            new LinkedBlockingDeque<>(MAX_WAITING_TASKS) {
              private static final long serialVersionUID = 1L;

              @Override
              public boolean offer(Runnable task) {
                return offerFirst(task);
              }
            },
            Thread.ofPlatform().name("raftoral-tls").daemon(true).factory());
    executor.allowCoreThreadTimeOut(true);
    return executor;
  }

  static void accepted(Channel channel, Security security, InboundConnection connection) {
    channel.pipeline().addLast(new Closing(true));
    if (security instanceof Security.Tls tls) {
      channel.attr(TLS_CONTEXT).set(tls.context());
      channel
          .pipeline()
          .addLast(new TlsGuard(connection), sslHandler(tls.context().serverEngine()));
    }
    channel.pipeline().addLast(connection);
  }

  static void dialed(Channel channel, Security security, Connection connection) {
    channel.pipeline().addLast(new Closing(false));
    if (security instanceof Security.Tls tls) {
      channel.attr(TLS_CONTEXT).set(tls.context());
      tls.context().refreshLater();
      channel.pipeline().addLast(sslHandler(tls.context().clientEngine()));
    }
    channel.pipeline().addLast(connection);
  }

  private static SslHandler sslHandler(SSLEngine engine) {
    SslHandler handler = new SslHandler(engine, TLS_TASKS);
    // The connection has a deadline of its own, for everything up to the end of its handshake.
    handler.setHandshakeTimeoutMillis(0);
    return handler;
  }

  /**
   * Resets the connection, discarding unsent data; the other side sees the failure immediately.
   * Bypasses the pipeline, where TLS would send close_notify.
   */
  static void reset(Channel channel) {
    try {
      channel.config().setOption(ChannelOption.SO_LINGER, 0);
    } catch (ChannelException e) {
      // The socket is closed already, or is one that only listens: closing it is all there is to
      // do.
    }
    channel.unsafe().close(channel.unsafe().voidPromise());
  }

  /**
   * A lingering close, which lets the other side read the reason. Closing a socket with unread
   * input sends a reset, which discards data that the other side has not read, such as a Close
   * frame or TLS alert. This handler instead discards input, including any partial frame, until the
   * other side closes, a timeout expires, or close is called again.
   *
   * <p>The accepting side shuts down its output immediately, so that a peer that does not
   * understand Close still sees the end of the stream. The dialing side does not: its Close may
   * arrive with the end of its TLS handshake, and end-of-stream would abort the other side's
   * verification.
   *
   * <p>It is first in the pipeline, so that it also intercepts closes initiated by TLS.
   */
  private static final class Closing extends ChannelOutboundHandlerAdapter {
    /** How long the other side may take to close. */
    private static final int LINGER_MS = 500;

    private final boolean endStreamAtOnce;
    private boolean lingering;

    Closing(boolean endStreamAtOnce) {
      this.endStreamAtOnce = endStreamAtOnce;
    }

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) throws Exception {
      if (lingering || !(ctx.channel() instanceof SocketChannel socket) || !socket.isActive()) {
        var ignored = ctx.close(promise);
        return;
      }
      lingering = true;
      ctx.pipeline()
          .addFirst(
              new ChannelInboundHandlerAdapter() {
                @Override
                public void channelRead(ChannelHandlerContext ignored, Object message) {
                  ReferenceCountUtil.release(message);
                }
              });
      Connection connection = ctx.pipeline().get(Connection.class);
      if (connection != null) {
        connection.discardInput();
      }
      socket.config().setAutoRead(true);
      socket.closeFuture().addListener(closed -> promise.trySuccess());
      if (endStreamAtOnce) {
        socket
            .shutdownOutput()
            .addListener(shutdownResult -> {
              if (!shutdownResult.isSuccess()) {
                var ignored = ctx.close();
              }
            });
      }
      var unusedTimer =
          socket
              .eventLoop()
              .schedule(
                  () -> {
                    var ignored = ctx.close();
                  },
                  LINGER_MS,
                  TimeUnit.MILLISECONDS);
    }
  }

  /**
   * Inspects the first byte on a TLS port. A plaintext client gets a plaintext error, instead of a
   * TLS alert that it could not parse.
   */
  private static final class TlsGuard extends ChannelInboundHandlerAdapter {
    private final InboundConnection connection;

    TlsGuard(InboundConnection connection) {
      this.connection = connection;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      if (message instanceof ByteBuf bytes && bytes.isReadable()) {
        ctx.pipeline().remove(this);
        if (bytes.getByte(bytes.readerIndex()) != TLS_HANDSHAKE) {
          ReferenceCountUtil.release(message);
          connection.rejectPlaintext();
          return;
        }
      }
      ctx.fireChannelRead(message);
    }
  }
}
