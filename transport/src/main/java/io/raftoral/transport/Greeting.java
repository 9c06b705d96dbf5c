package io.raftoral.transport;

import io.netty.buffer.ByteBufUtil;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.proto.v1.Hello;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * The first bytes on a connection: the protocol's magic bytes and the Hello frame of the {@link
 * Handshake}. A proxy between plaintext nodes reads them to learn which node is connecting. Not for
 * applications.
 */
public final class Greeting {
  private final byte[] bytes;
  private final String caller;

  private Greeting(byte[] bytes, String caller) {
    this.bytes = bytes;
    this.caller = caller;
  }

  /**
   * Reads up to the end of the Hello, or until it is clear that the stream does not start with one.
   *
   * @throws IOException if reading fails or the Hello is not valid protobuf
   */
  public static Greeting read(InputStream in) throws IOException {
    int headBytes = Frames.magicBytes() + Frames.HEADER_BYTES;
    byte[] head = in.readNBytes(headBytes);
    int bodyBytes = head.length == headBytes ? helloBytes(head) : -1;
    if (bodyBytes < 0) {
      return new Greeting(head, "");
    }
    byte[] body = in.readNBytes(bodyBytes);
    return new Greeting(
        ByteBuffer.allocate(headBytes + body.length).put(head).put(body).array(),
        Hello.parseFrom(body).getNodeName());
  }

  /** The size of the Hello that follows {@code head}; negative if none does. */
  private static int helloBytes(byte[] head) {
    int magicBytes = Frames.magicBytes();
    int length = ByteBuffer.wrap(head).getInt(magicBytes);
    boolean isHello =
        Arrays.equals(Arrays.copyOf(head, magicBytes), ByteBufUtil.getBytes(Frames.magic()))
            && head[head.length - 1] == FrameType.FRAME_TYPE_HELLO.getNumber();
    return isHello && length > 0 && length <= Frames.MAX_CONTROL_BYTES ? length - 1 : -1;
  }

  /** The name of the node or client that connects; empty if it speaks another protocol. */
  public String caller() {
    return caller;
  }

  /** Passes on the bytes that were read. */
  public void writeTo(OutputStream out) throws IOException {
    out.write(bytes);
  }
}
