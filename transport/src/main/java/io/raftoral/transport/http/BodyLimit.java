package io.raftoral.transport.http;

import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.DefaultLastHttpContent;
import io.netty.handler.codec.http.FullHttpRequest;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;

/**
 * Limits the size of request bodies. Most clients send the whole body before they read, so closing
 * early would give them a connection error instead of the reason. The excess is therefore read and
 * discarded, until the request timeout.
 */
final class BodyLimit extends ChannelInboundHandlerAdapter {
  /** The trailer that marks an oversized request. */
  private static final String TOO_LARGE_TRAILER = "raftoral-too-large";

  private final int maxBytes;
  private long bytes;

  /**
   * Whether downstream handlers have seen the end of this request, so that the rest is discarded.
   */
  private boolean endForwarded;

  BodyLimit(int maxBytes) {
    this.maxBytes = maxBytes;
  }

  /** Whether the request's body exceeded the limit. */
  static boolean isExceeded(FullHttpRequest request) {
    return request.trailingHeaders().contains(TOO_LARGE_TRAILER);
  }

  private static LastHttpContent tooLargeMarker() {
    LastHttpContent end = new DefaultLastHttpContent(Unpooled.EMPTY_BUFFER);
    end.trailingHeaders().set(TOO_LARGE_TRAILER, "true");
    return end;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (message instanceof HttpRequest request) {
      bytes = 0;
      endForwarded = false;
      if (HttpUtil.is100ContinueExpected(request)
          && HttpUtil.getContentLength(request, 0L) > maxBytes) {
        // The client is waiting for 100 Continue, so it will not send the body.
        request.headers().remove(HttpHeaderNames.EXPECT);
        request.headers().set(HttpHeaderNames.CONNECTION, "close");
        endForwarded = true;
        ctx.fireChannelRead(request);
        ctx.fireChannelRead(tooLargeMarker());
        return;
      }
    }
    if (message instanceof HttpContent content) {
      bytes += content.content().readableBytes();
      if (endForwarded || bytes > maxBytes) {
        boolean last = content instanceof LastHttpContent;
        ReferenceCountUtil.release(content);
        if (last && !endForwarded) {
          ctx.fireChannelRead(tooLargeMarker());
        }
        return;
      }
    }
    ctx.fireChannelRead(message);
  }
}
