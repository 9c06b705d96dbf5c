package io.raftoral.transport.http;

import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.util.ReferenceCountUtil;
import java.util.concurrent.Semaphore;

/**
 * Charges a connection's request body to a budget that all connections share, until the response is
 * written. A connection that exceeds the budget is closed before its request is handled.
 */
final class BodyBudget extends ChannelDuplexHandler {
  /**
   * The number of bytes per body that are not charged to the budget, so that large requests cannot
   * lock out small ones.
   */
  static final int FREE_BYTES = 64 << 10;

  private final Semaphore budget;
  private int receivedBytes;
  private boolean closed;

  BodyBudget(Semaphore budget) {
    this.budget = budget;
  }

  @Override
  public void channelRead(ChannelHandlerContext ctx, Object message) {
    int total =
        receivedBytes + (message instanceof HttpContent part ? part.content().readableBytes() : 0);
    if (!closed && budget.tryAcquire(charge(total) - charge(receivedBytes))) {
      receivedBytes = total;
      ctx.fireChannelRead(message);
    } else {
      closed = true;
      ReferenceCountUtil.release(message);
      var ignored = ctx.close();
    }
  }

  @Override
  public void write(ChannelHandlerContext ctx, Object message, ChannelPromise promise) {
    if (message instanceof LastHttpContent) {
      release();
    }
    var ignored = ctx.write(message, promise);
  }

  @Override
  public void handlerRemoved(ChannelHandlerContext ctx) {
    closed = true;
    release();
  }

  private void release() {
    budget.release(charge(receivedBytes));
    receivedBytes = 0;
  }

  private static int charge(int bytes) {
    return Math.max(0, bytes - FREE_BYTES);
  }
}
