package io.raftoral.transport.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.util.ReferenceCountUtil;
import org.jspecify.annotations.Nullable;

/**
 * Detects a client disconnect while a request is being handled, which requires reading from the
 * socket. Any data read belongs to the next request, and is buffered until that is needed. Runs on
 * the connection's event loop.
 */
final class ReadAhead extends ChannelDuplexHandler {
  private boolean ahead;
  private @Nullable Object kept;

  /** Starts a read before the next request is needed. */
  static void begin(ChannelHandlerContext anywhere) {
    ReadAhead own = anywhere.pipeline().get(ReadAhead.class);
    if (own.kept == null) {
      own.ahead = true;
      anywhere.pipeline().context(own).read();
    }
  }

  /** Serves a downstream read, from the buffered data if there is any. */
  @Override
  public void read(ChannelHandlerContext ctx) {
    ahead = false;
    Object before = kept;
    if (before == null) {
      ctx.read();
    } else {
      kept = null;
      ctx.fireChannelRead(before);
      ctx.fireChannelReadComplete();
    }
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    if (ahead) {
      ahead = false;
      kept = message;
    } else {
      ctx.fireChannelRead(message);
    }
  }

  @Override
  public void channelReadComplete(ChannelHandlerContext ctx) {
    if (!ahead && kept == null) {
      ctx.fireChannelReadComplete();
    }
  }

  @Override
  public void channelInactive(ChannelHandlerContext ctx) {
    ReferenceCountUtil.release(kept);
    kept = null;
    ctx.fireChannelInactive();
  }
}
