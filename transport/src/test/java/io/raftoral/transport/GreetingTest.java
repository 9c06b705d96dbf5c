package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.raftoral.proto.v1.FrameType;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

/** Tests reading the sender's identity from the start of an inbound connection. */
class GreetingTest {
  private static byte[] sentBy(String node) {
    ByteArrayOutputStream sent = new ByteArrayOutputStream();
    ByteBuf hello =
        Frames.of(
            ByteBufAllocator.DEFAULT,
            FrameType.FRAME_TYPE_HELLO,
            Handshake.clientHello("shop", node));
    sent.writeBytes(ByteBufUtil.getBytes(Frames.magic()));
    sent.writeBytes(ByteBufUtil.getBytes(hello));
    hello.release();
    return sent.toByteArray();
  }

  @Test
  void namesTheCallerAndKeepsItsBytes() throws IOException {
    Greeting greeting = Greeting.read(new ByteArrayInputStream(sentBy("n2")));
    ByteArrayOutputStream forwardedBytes = new ByteArrayOutputStream();
    greeting.writeTo(forwardedBytes);

    assertThat(greeting.caller()).isEqualTo("n2");
    assertThat(forwardedBytes.toByteArray()).isEqualTo(sentBy("n2"));
  }

  @Test
  void helloBeyondTheLimitIsNotRead() throws IOException {
    byte[] sent = sentBy("n2");
    ByteBuffer.wrap(sent).putInt(Frames.magicBytes(), Frames.MAX_CONTROL_BYTES + 1);

    assertThat(Greeting.read(new ByteArrayInputStream(sent)).caller()).isEmpty();
  }
}
