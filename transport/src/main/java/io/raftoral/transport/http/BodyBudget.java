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
  private static final int MAX_SHARED_BYTES = 512 << 20;
  private static final int MAX_FREE_BYTES = 64 << 10;

  private final Semaphore budget;
  private final int freeBytes;
  private int receivedBytes;
  private boolean closed;

  BodyBudget(Semaphore budget, int freeBytes) {
    this.budget = budget;
    this.freeBytes = freeBytes;
  }

  /**
   * Returns the size of the budget. Bodies arrive in direct memory, which Raft's traffic needs too.
   */
  static int sharedBytes(long directMemoryBytes) {
    return (int) Math.min(MAX_SHARED_BYTES, directMemoryBytes / 2);
  }

  /**
   * Returns how many bytes per body are not charged, so that large requests cannot lock out small
   * ones.
   */
  static int freeBytes(long directMemoryBytes, int maxConnections) {
    return (int) Math.min(MAX_FREE_BYTES, directMemoryBytes / 8 / maxConnections);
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

  private int charge(int bytes) {
    return Math.max(0, bytes - freeBytes);
  }
}
