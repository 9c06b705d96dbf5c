package io.raftoral.transport.http;

import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.ByteToMessageDecoder;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/**
 * Detects a client disconnect while a request is being handled, which requires reading from the
 * socket. Any data read belongs to the next request, and is buffered until that is needed. Runs on
 * the connection's event loop.
 */
final class ReadAhead extends ChannelDuplexHandler {
  private boolean readingAhead;
  private @Nullable ByteBuf bufferedData;

  /** Starts a read before the next request is needed. */
  static void begin(ChannelHandlerContext anyContext) {
    ReadAhead handler = anyContext.pipeline().get(ReadAhead.class);
    if (handler.bufferedData == null) {
      handler.readingAhead = true;
      anyContext.pipeline().context(handler).read();
    }
  }

  /** Serves a downstream read, from the buffered data if there is any. */
  @Override
  public void read(ChannelHandlerContext ctx) {
    readingAhead = false;
    Object data = bufferedData;
    if (data == null) {
      ctx.read();
    } else {
      bufferedData = null;
      ctx.fireChannelRead(data);
      ctx.fireChannelReadComplete();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (bufferedData != null) {
      // With TLS, one read from the socket delivers a buffer for each record.
      bufferedData =
          ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(
              ctx.alloc(), bufferedData, (ByteBuf) message);
    } else if (readingAhead) {
      readingAhead = false;
      bufferedData = (ByteBuf) message;
    } else {
      ctx.fireChannelRead(message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (!readingAhead && bufferedData == null) {
      ctx.fireChannelReadComplete();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    ReferenceCountUtil.release(bufferedData);
    bufferedData = null;
    ctx.fireChannelInactive();
  }
}
