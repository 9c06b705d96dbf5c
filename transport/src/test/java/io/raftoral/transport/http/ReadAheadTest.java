package io.raftoral.transport.http;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import org.junit.jupiter.api.Test;

class ReadAheadTest {
  /** TLS delivers each record of one socket read separately. */
  @Test
  void severalBuffersOfOneReadAreHeldBackInOrder() {
    EmbeddedChannel channel = new EmbeddedChannel();
    channel.config().setAutoRead(false);
    channel.pipeline().addLast(new ReadAhead());
    ReadAhead.begin(channel.pipeline().firstContext());

    channel.writeInbound(
        Unpooled.copiedBuffer("head ", UTF_8), Unpooled.copiedBuffer("body", UTF_8));
    assertThat(channel.inboundMessages()).isEmpty();

    channel.read();
    ByteBuf data = channel.readInbound();
    assertThat(data.toString(UTF_8)).isEqualTo("head body");
    data.release();
    assertThat(channel.finishAndReleaseAll()).isFalse();
  }
}
