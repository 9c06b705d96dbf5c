package io.raftoral.transport.http;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPipeline;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.raftoral.transport.TransportException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * Serves HTTP/1.1 on a port, one request after the other on each connection. One thread moves the
 * bytes of all connections; what answers them runs on virtual threads, so neither a slow client nor
 * a slow answer holds up other clients.
 */
public final class HttpServer implements AutoCloseable {
  /** The largest body of a request that is handed on. */
  public static final int MAX_BODY_BYTES = 4 << 20;

  private static final int BACKLOG = 64;

  /** How much of an answer may wait for a slow client; its writer waits with the rest. */
  private static final WriteBufferWaterMark UNSENT = new WriteBufferWaterMark(32 << 10, 64 << 10);

  private static final int CLOSE_MS = 1_000;

  /**
   * Answers requests, each on a virtual thread of its own, which may block and is interrupted when
   * the connection is gone.
   */
  @FunctionalInterface
  public interface Handler {
    /** Answers a request. What it throws becomes status 500, and is logged. */
    HttpAnswer handle(HttpRequest request);

    /**
     * Returns whether the server watches the connection during a request, and interrupts {@link
     * #handle} as soon as the client disconnects. By default a request that may change something
     * runs to its end. Must not block.
     */
    default boolean isCancelledOnDisconnect(HttpRequest request) {
      return request.method().equals("GET");
    }
  }

  /**
   * What a client may take of a server.
   *
   * @param maxConnections at once; one more is told to come back later
   * @param maxLineBytes of the first line, with path and query
   * @param maxHeaderBytes of all headers together
   * @param maxBodyBytes of a request
   * @param requestTime how long a connection may take until its next request has arrived as a whole
   * @param stallTime how long a client may take nothing of an answer
   */
  record Limits(
      int maxConnections,
      int maxLineBytes,
      int maxHeaderBytes,
      int maxBodyBytes,
      Duration requestTime,
      Duration stallTime) {
    /** For a few people and programs at a time. */
    static final Limits DEFAULTS =
        new Limits(
            256,
            16 << 10,
            16 << 10,
            MAX_BODY_BYTES,
            Duration.ofSeconds(60),
            Duration.ofSeconds(30));
  }

  private final EventLoopGroup loop;
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
  private final Channel listener;

  /**
   * Listens.
   *
   * @param name of the server's threads
   * @param port 0 for any that is free
   * @param tls makes the engine of a new connection, for the accepting side; null for plaintext
   * @throws TransportException if the port is in use or cannot be bound
   */
  public HttpServer(
      String name, String host, int port, @Nullable Supplier<SSLEngine> tls, Handler handler) {
    this(name, host, port, tls, handler, Limits.DEFAULTS);
  }

  HttpServer(
      String name,
      String host,
      int port,
      @Nullable Supplier<SSLEngine> tls,
      Handler handler,
      Limits limits) {
    loop =
        new MultiThreadIoEventLoopGroup(
            1, new DefaultThreadFactory(name, true), NioIoHandler.newFactory());
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, UNSENT)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    accepted(channel, tls, handler, limits);
                  }
                });
    ChannelFuture bound = bootstrap.bind(host, port).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      shutdown();
      throw new TransportException(
          bound.cause() instanceof BindException
              ? TransportException.Kind.ADDRESS_IN_USE
              : TransportException.Kind.BAD_ADDRESS,
          "cannot listen on " + host + ":" + port + ": " + bound.cause().getMessage(),
          bound.cause());
    }
    listener = bound.channel();
  }

  private void accepted(
      Channel channel, @Nullable Supplier<SSLEngine> tls, Handler handler, Limits limits) {
    channels.add(channel);
    ChannelPipeline pipeline = channel.pipeline();
    if (tls != null) {
      SslHandler secure = new SslHandler(tls.get());
      secure.setHandshakeTimeout(limits.requestTime().toMillis(), TimeUnit.MILLISECONDS);
      pipeline.addLast(new PlaintextGuard(), secure);
    }
    pipeline.addLast(
        new ReadAhead(),
        new HttpServerCodec(
            new HttpDecoderConfig()
                .setMaxInitialLineLength(limits.maxLineBytes())
                .setMaxHeaderSize(limits.maxHeaderBytes())),
        new HttpServerKeepAliveHandler(),
        new BodyLimit(limits.maxBodyBytes()),
        new HttpObjectAggregator(Integer.MAX_VALUE),
        new FlowControlHandler(),
        new HttpConnection(limits, handler, channels.size() > limits.maxConnections()));
  }

  /** The port that was really bound. */
  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** Cuts all connections. What is being answered is interrupted. */
  @Override
  public void close() {
    listener.close().awaitUninterruptibly(CLOSE_MS);
    channels.close().awaitUninterruptibly(CLOSE_MS);
    shutdown();
  }

  private void shutdown() {
    loop.shutdownGracefully(0, CLOSE_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(CLOSE_MS);
  }

  /**
   * Tells a browser that speaks plaintext to a port with TLS what to do, in plaintext, which is
   * what it understands.
   */
  private static final class PlaintextGuard extends ChannelInboundHandlerAdapter {
    /** The content type with which every TLS connection begins (RFC 8446, 5.1). */
    private static final byte HANDSHAKE_RECORD = 0x16;

    private static final String TEXT = "This port requires TLS: use https:// instead of http://\n";

    private static final byte[] ANSWER =
        ("HTTP/1.1 400 Bad Request\r\nContent-Type: text/plain\r\nContent-Length: "
                + TEXT.length()
                + "\r\nConnection: close\r\n\r\n"
                + TEXT)
            .getBytes(StandardCharsets.US_ASCII);

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      if (message instanceof ByteBuf bytes
          && bytes.isReadable()
          && bytes.getByte(bytes.readerIndex()) != HANDSHAKE_RECORD) {
        ReferenceCountUtil.release(message);
        ctx.writeAndFlush(Unpooled.wrappedBuffer(ANSWER)).addListener(ChannelFutureListener.CLOSE);
        return;
      }
      ctx.pipeline().remove(this);
      ctx.fireChannelRead(message);
    }
  }
}
