package io.raftoral.transport;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;

/**
 * Logs accept failures, such as too many open files. It is last in the server channel's pipeline.
 * Otherwise Netty, which pauses accepting for a second, would log them synchronously on the event
 * loop.
 */
final class AcceptFailures extends ChannelInboundHandlerAdapter {
  private final String node;

  AcceptFailures(String node) {
    this.node = node;
  }

  @Override
  public void exceptionCaught(ChannelHandlerContext ctx, Throwable cause) {
    Connection.LOG.warn("{}: cannot accept connections for now: {}", node, LogText.reason(cause));
  }
}
