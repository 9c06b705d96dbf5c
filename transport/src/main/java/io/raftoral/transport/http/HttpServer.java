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
import io.netty.channel.WriteBufferWaterMark;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.handler.codec.http.HttpDecoderConfig;
import io.netty.handler.codec.http.HttpObjectAggregator;
import io.netty.handler.codec.http.HttpServerCodec;
import io.netty.handler.codec.http.HttpServerKeepAliveHandler;
import io.netty.handler.flow.FlowControlHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.GlobalEventExecutor;
import io.netty.util.internal.PlatformDependent;
import io.raftoral.transport.EventLoops;
import io.raftoral.transport.NetworkAddress;
import io.raftoral.transport.TransportException;
import java.net.BindException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import javax.net.ssl.SSLEngine;
import org.jspecify.annotations.Nullable;

/**
 * An HTTP/1.1 server that handles each connection's requests sequentially. One thread does all I/O,
 * and handlers run on virtual threads, so neither a slow client nor a slow handler blocks other
 * clients.
 */
public final class HttpServer implements AutoCloseable {
  /** The size limit of a request body. */
  public static final int MAX_BODY_BYTES = 4 << 20;

  private static final int BACKLOG = 1_024;

  private static final long DIRECT_MEMORY_BYTES = PlatformDependent.maxDirectMemory();

  /** Limits the response bytes buffered for a slow client. Beyond this, the writer blocks. */
  private static final WriteBufferWaterMark WRITE_BUFFER_LIMITS =
      new WriteBufferWaterMark(32 << 10, 64 << 10);

  private static final int CLOSE_MS = 1_000;

  /**
   * Answers requests, each on a virtual thread of its own, which may block and is interrupted when
   * the connection is gone.
   */
  @FunctionalInterface
  public interface Handler {
    /** Handles a request. An exception is logged and results in status 500. */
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
   * The server's resource limits.
   *
   * @param maxConnections the limit on concurrent connections; further clients are told to retry
   *     later
   * @param maxLineBytes the size limit of the request line, including path and query
   * @param maxHeaderBytes the total size limit of the headers
   * @param maxBodyBytes the size limit of a request body
   * @param requestTime the timeout for receiving a connection's next complete request
   * @param stallTime how long a client may stop reading a response
   */
  record Limits(
      int maxConnections,
      int maxLineBytes,
      int maxHeaderBytes,
      int maxBodyBytes,
      Duration requestTime,
      Duration stallTime) {
    /** Most connections are expected to be idle or waiting. */
    static final Limits DEFAULTS =
        new Limits(
            4_096,
            16 << 10,
            // A single sign-on proxy sends a user's groups both in a header and in its cookies.
            64 << 10,
            MAX_BODY_BYTES,
            Duration.ofSeconds(60),
            Duration.ofSeconds(30));
  }

  private final EventLoopGroup loop;
  private final ChannelGroup channels = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
  private final Semaphore bodyBudget = new Semaphore(BodyBudget.sharedBytes(DIRECT_MEMORY_BYTES));
  private final Channel listener;

  /**
   * Starts the server.
   *
   * @param name the name of the server's threads
   * @param port the port, or 0 for any free one
   * @param tls supplies a server-mode engine for each connection; null for plaintext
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
    loop = EventLoops.create(name);
    ServerBootstrap bootstrap =
        new ServerBootstrap()
            .group(loop)
            .channel(NioServerSocketChannel.class)
            .option(ChannelOption.SO_REUSEADDR, true)
            .option(ChannelOption.SO_BACKLOG, BACKLOG)
            .childOption(ChannelOption.TCP_NODELAY, true)
            .childOption(ChannelOption.AUTO_READ, false)
            .childOption(ChannelOption.WRITE_BUFFER_WATER_MARK, WRITE_BUFFER_LIMITS)
            .childHandler(
                new ChannelInitializer<Channel>() {
                  @Override
                  protected void initChannel(Channel channel) {
                    buildPipeline(channel, tls, handler, limits);
                  }
                });
    ChannelFuture bound = bootstrap.bind(host, port).awaitUninterruptibly();
    if (!bound.isSuccess()) {
      shutdown();
      throw new TransportException(
          bound.cause() instanceof BindException
              ? TransportException.Kind.ADDRESS_IN_USE
              : TransportException.Kind.BAD_ADDRESS,
          "cannot listen on " + new NetworkAddress(host, port) + ": " + bound.cause().getMessage(),
          bound.cause());
    }
    listener = bound.channel();
  }

  private void buildPipeline(
      Channel channel, @Nullable Supplier<SSLEngine> tls, Handler handler, Limits limits) {
    channels.add(channel);
    ChannelPipeline pipeline = channel.pipeline();
    if (tls != null) {
      SslHandler sslHandler = new SslHandler(tls.get());
      sslHandler.setHandshakeTimeout(limits.requestTime().toMillis(), TimeUnit.MILLISECONDS);
      pipeline.addLast(new PlaintextGuard(), sslHandler);
    }
    pipeline.addLast(
        new ReadAhead(),
        new HttpServerCodec(
            new HttpDecoderConfig()
                .setMaxInitialLineLength(limits.maxLineBytes())
                .setMaxHeaderSize(limits.maxHeaderBytes())),
        new HttpServerKeepAliveHandler(),
        new BodyLimit(limits.maxBodyBytes()),
        new BodyBudget(
            bodyBudget, BodyBudget.freeBytes(DIRECT_MEMORY_BYTES, limits.maxConnections())),
        new HttpObjectAggregator(Integer.MAX_VALUE),
        new FlowControlHandler(),
        new HttpConnection(limits, handler, channels.size() > limits.maxConnections()));
  }

  /** The port that was really bound. */
  public int port() {
    return ((InetSocketAddress) listener.localAddress()).getPort();
  }

  /** Closes all connections and interrupts running handlers. */
  @Override
  public void close() {
    listener.close().awaitUninterruptibly(CLOSE_MS);
    channels.close().awaitUninterruptibly(CLOSE_MS);
    shutdown();
  }

  private void shutdown() {
    loop.shutdownGracefully(0, CLOSE_MS, TimeUnit.MILLISECONDS).awaitUninterruptibly(CLOSE_MS);
  }

  /** Responds to plaintext HTTP on a TLS port with a plaintext error that a browser can display. */
  private static final class PlaintextGuard extends ChannelInboundHandlerAdapter {
    /** The content type with which every TLS connection begins (RFC 8446, 5.1). */
    private static final byte HANDSHAKE_RECORD = 0x16;

    private static final String TEXT = "This port requires TLS: use https:// instead of http://\n";

    private static final byte[] RESPONSE =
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
        ctx.writeAndFlush(Unpooled.wrappedBuffer(RESPONSE))
            .addListener(ChannelFutureListener.CLOSE);
        return;
      }
      ctx.pipeline().remove(this);
      ctx.fireChannelRead(message);
    }
  }
}
