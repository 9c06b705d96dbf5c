package io.raftoral.transport.http;

import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelException;
import io.netty.channel.ChannelFutureListener;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOption;
import io.netty.channel.ChannelPromise;
import io.netty.channel.SimpleChannelInboundHandler;
import io.netty.handler.codec.DecoderResult;
import io.netty.handler.codec.http.DefaultFullHttpResponse;
import io.netty.handler.codec.http.DefaultHttpContent;
import io.netty.handler.codec.http.DefaultHttpResponse;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.FullHttpResponse;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpHeaderValues;
import io.netty.handler.codec.http.HttpResponse;
import io.netty.handler.codec.http.HttpResponseStatus;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.HttpVersion;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.TooLongHttpHeaderException;
import io.netty.handler.codec.http.TooLongHttpLineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.concurrent.Future;
import io.raftoral.proto.log.QueuedLog;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/** An HTTP connection. Handles each request on its own virtual thread before reading the next. */
final class HttpConnection extends SimpleChannelInboundHandler<FullHttpRequest> {
  private static final Logger LOG = QueuedLog.of(HttpConnection.class);

  /**
   * Larger bodies are sent in pieces of this size, so that a slow client has no more than a few in
   * the node's buffers.
   */
  private static final int PIECE_BYTES = 32 << 10;

  private final HttpServer.Limits limits;
  private final HttpServer.Handler handler;
  private final boolean overConnectionLimit;
  private @Nullable Future<?> requestTimeout;
  private boolean awaitingRequest;
  private volatile @Nullable ChannelSink sink;
  private volatile @Nullable Thread handlerThread;

  HttpConnection(
      HttpServer.Limits limits, HttpServer.Handler handler, boolean overConnectionLimit) {
    this.limits = limits;
    this.handler = handler;
    this.overConnectionLimit = overConnectionLimit;
  }

  // The methods from here up to answer() run on the event loop.

  @Override
  public void channelActive(ChannelHandlerContext ctx) {
    if (!overConnectionLimit) {
      awaitNextRequest(ctx);
    } else if (ctx.pipeline().get(SslHandler.class) == null) {
      refuse(ctx, HttpResponseStatus.SERVICE_UNAVAILABLE, "too many connections; try again later");
    } else {
      // Sending an error would require a TLS handshake, which would occupy a connection slot.
      var ignored = ctx.close();
    }
  }

  /**
   * Waits for the next request, with a timeout so that a trickling client cannot hold a connection
   * slot.
   */
  private void awaitNextRequest(ChannelHandlerContext ctx) {
    requestTimeout =
        ctx.executor()
            .schedule(
                () -> {
                  var ignored = ctx.close();
                },
                limits.requestTime().toMillis(),
                TimeUnit.MILLISECONDS);
    awaitingRequest = true;
    ctx.read();
  }

  /** Keeps reading until the request is complete. */
  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (awaitingRequest) {
      ctx.read();
    }
  }

  @Override
  protected void channelRead0(ChannelHandlerContext ctx, FullHttpRequest request) {
    awaitingRequest = false;
    Future<?> timeout = requestTimeout;
    if (timeout != null) {
      timeout.cancel(false);
    }
    if (request.decoderResult().cause() instanceof TooLongHttpHeaderException) {
      refuse(
          ctx,
          HttpResponseStatus.REQUEST_HEADER_FIELDS_TOO_LARGE,
          "the request's headers exceed "
              + limits.maxHeaderBytes()
              + " bytes; let the proxy forward fewer groups or cookies");
    } else if (request.decoderResult().isFailure()) {
      refuse(ctx, malformed(request.decoderResult()), "the request cannot be read");
    } else if (!request.uri().startsWith("/")) {
      refuse(ctx, HttpResponseStatus.BAD_REQUEST, "the request names no path");
    } else {
      HttpRequest convertedRequest = convertRequest(ctx, request);
      boolean supportsChunking = request.protocolVersion().isKeepAliveDefault();
      ChannelSink body = new ChannelSink(ctx.channel(), limits.stallTime());
      sink = body;
      handlerThread =
          Thread.ofVirtual()
              .name("raftoral-http")
              .start(() -> answer(ctx, convertedRequest, body, supportsChunking));
      if (handler.isCancelledOnDisconnect(convertedRequest)) {
        ReadAhead.begin(ctx);
      }
    }
  }

  private static HttpResponseStatus malformed(DecoderResult result) {
    return switch (result.cause()) {
      case TooLongHttpLineException ignored -> HttpResponseStatus.REQUEST_URI_TOO_LONG;
      default -> HttpResponseStatus.BAD_REQUEST;
    };
  }

  private static void refuse(ChannelHandlerContext ctx, HttpResponseStatus status, String why) {
    FullHttpResponse response =
        new DefaultFullHttpResponse(
            HttpVersion.HTTP_1_1,
            status,
            Unpooled.copiedBuffer(why + "\n", StandardCharsets.UTF_8));
    response.headers().set(HttpHeaderNames.CONTENT_TYPE, HttpHeaderValues.TEXT_PLAIN);
    response.headers().set(HttpHeaderNames.CONNECTION, HttpHeaderValues.CLOSE);
    HttpUtil.setContentLength(response, response.content().readableBytes());
    ctx.writeAndFlush(response).addListener(ChannelFutureListener.CLOSE);
  }

  private static HttpRequest convertRequest(ChannelHandlerContext ctx, FullHttpRequest request) {
    int questionMarkIndex = request.uri().indexOf('?');
    Map<String, List<String>> headers = new TreeMap<>(String.CASE_INSENSITIVE_ORDER);
    request.headers().names().forEach(name -> headers.put(name, request.headers().getAll(name)));
    SslHandler tls = ctx.pipeline().get(SslHandler.class);
    return new HttpRequest(
        request.method().name(),
        questionMarkIndex < 0 ? request.uri() : request.uri().substring(0, questionMarkIndex),
        questionMarkIndex < 0 ? "" : request.uri().substring(questionMarkIndex + 1),
        headers,
        ByteBufUtil.getBytes(request.content()),
        (InetSocketAddress) ctx.channel().remoteAddress(),
        tls == null ? null : certificate(tls),
        BodyLimit.isExceeded(request));
  }

  private static @Nullable X509Certificate certificate(SslHandler tls) {
    try {
      return tls.engine().getSession().getPeerCertificates()[0]
              instanceof X509Certificate certificate
          ? certificate
          : null;
    } catch (SSLPeerUnverifiedException noClientCertificate) {
      return null;
    }
  }

  @Override
  public void channelWritabilityChanged(ChannelHandlerContext ctx) {
    ChannelSink currentSink = sink;
    if (currentSink != null) {
      currentSink.wakeWriter();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    Future<?> timeout = requestTimeout;
    if (timeout != null) {
      timeout.cancel(false);
    }
    channelWritabilityChanged(ctx);
    Thread thread = handlerThread;
    if (thread != null) {
      thread.interrupt();
    }
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    // The client disconnected or sent invalid TLS, which is not a server error.
    LOG.debug("A connection from {} ends", ctx.channel().remoteAddress(), cause);
    var ignored = ctx.close();
  }

  // The methods below run on the request's virtual thread.

  private void answer(
      ChannelHandlerContext ctx, HttpRequest request, ChannelSink sink, boolean supportsChunking) {
    try {
      HttpAnswer answer = handler.handle(request);
      send(ctx, answer, sink, supportsChunking, request.method().equals("HEAD"));
    } catch (IOException writeFailure) {
      LOG.debug("The response to {} ended early", request.from(), writeFailure);
      abortResponse(ctx);
    } catch (RuntimeException | Error e) {
      LOG.error("{} {} failed", request.method(), request.path(), e);
      ctx.executor()
          .execute(() ->
              refuse(
                  ctx,
                  HttpResponseStatus.INTERNAL_SERVER_ERROR,
                  "internal error; see the server's log"));
    }
  }

  private void send(
      ChannelHandlerContext ctx,
      HttpAnswer answer,
      ChannelSink sink,
      boolean supportsChunking,
      boolean headersOnly)
      throws IOException {
    HttpResponse head =
        new DefaultHttpResponse(HttpVersion.HTTP_1_1, HttpResponseStatus.valueOf(answer.status()));
    answer.headers().forEach((name, value) -> head.headers().set(name, value));
    switch (answer.body()) {
      case HttpAnswer.Whole whole -> {
        HttpUtil.setContentLength(head, whole.bytes().length);
        var ignored = ctx.write(head);
        for (int from = 0; from < whole.bytes().length; from += PIECE_BYTES) {
          sink.write(whole.bytes(), from, Math.min(PIECE_BYTES, whole.bytes().length - from));
        }
      }
      case HttpAnswer.Streamed streamed -> {
        HttpUtil.setTransferEncodingChunked(head, supportsChunking);
        if (!supportsChunking) {
          setResetOnClose(ctx.channel(), true);
        }
        var ignored = ctx.writeAndFlush(head);
        try {
          if (!headersOnly) {
            streamed.writer().write(sink);
          }
        } catch (RuntimeException e) {
          throw new IOException("the response body could not be generated", e);
        }
      }
    }
    ChannelPromise sent = ctx.newPromise();
    sent.addListener(done -> {
      if (done.isSuccess() && ctx.channel().isActive()) {
        if (!supportsChunking) {
          setResetOnClose(ctx.channel(), false);
        }
        awaitNextRequest(ctx);
      }
    });
    var ignored = ctx.writeAndFlush(LastHttpContent.EMPTY_LAST_CONTENT, sent);
  }

  /**
   * Sets whether closing resets the connection. HTTP/1.0 clients, including nginx by default, treat
   * a normal close as the end of the response. Until the response is complete, any close must be a
   * reset, even if this process dies, so that a truncated list does not look complete.
   */
  private static void setResetOnClose(Channel channel, boolean resets) {
    try {
      channel.config().setOption(ChannelOption.SO_LINGER, resets ? 0 : -1);
    } catch (ChannelException closed) {
      LOG.debug("A client disconnected before its response was sent", closed);
    }
  }

  /** Aborts a response. Bypasses TLS, whose close_notify would signal a complete response. */
  private static void abortResponse(ChannelHandlerContext ctx) {
    ChannelHandlerContext outermost = ctx.pipeline().firstContext();
    var ignored = outermost == null ? ctx.close() : outermost.close();
  }

  /** Writes to a channel as fast as its client reads. */
  private static final class ChannelSink implements HttpAnswer.Sink {
    private final Channel channel;
    private final Duration stallTime;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition writabilityChanged = lock.newCondition();

    ChannelSink(Channel channel, Duration stallTime) {
      this.channel = channel;
      this.stallTime = stallTime;
    }

    @Override
    public void write(byte[] bytes) throws IOException {
      write(bytes, 0, bytes.length);
    }

    void write(byte[] bytes, int from, int length) throws IOException {
      awaitWritable();
      var ignored =
          channel.writeAndFlush(
              new DefaultHttpContent(Unpooled.wrappedBuffer(bytes, from, length)));
    }

    private void awaitWritable() throws IOException {
      lock.lock();
      try {
        long remainingNs = stallTime.toNanos();
        while (channel.isActive() && !channel.isWritable()) {
          if (remainingNs <= 0) {
            throw new IOException(
                "the client has read nothing for "
                    + TimeUnit.NANOSECONDS.toSeconds(stallTime.toNanos())
                    + " s");
          }
          remainingNs = writabilityChanged.awaitNanos(remainingNs);
        }
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        throw new InterruptedIOException("the response was interrupted");
      } finally {
        lock.unlock();
      }
      if (!channel.isActive()) {
        throw new IOException("the client has disconnected");
      }
    }

    /** Wakes the writer after the channel's writability changes or the channel closes. */
    void wakeWriter() {
      lock.lock();
      try {
        writabilityChanged.signalAll();
      } finally {
        lock.unlock();
      }
    }
  }
}
