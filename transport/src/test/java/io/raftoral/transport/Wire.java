package io.raftoral.transport;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.transport.tls.CertificateIdentity;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;

/** A receiving connection without a socket. Decodes frames from the chunks that a test supplies. */
final class Wire extends Connection implements AutoCloseable {

  /** Receives decoded frames. */
  interface Reader {
    void read(FrameType type, ByteBuf body) throws ProtocolException;
  }

  /** Ignores closes until the test ends, like a lingering close. */
  private static final class Lingering extends ChannelOutboundHandlerAdapter {
    private boolean testEnded;

    @Override
    public void close(ChannelHandlerContext ctx, ChannelPromise promise) {
      if (testEnded) {
        var _ = ctx.close(promise);
      }
    }
  }

  private final Reader reader;
  private final EmbeddedChannel wire;
  private final Lingering lingering;
  private int frames;
  private @Nullable End violation;

  Wire(int maxFrameBytes, Semaphore budget, Reader reader) {
    this(maxFrameBytes, budget, reader, new Lingering());
  }

  private Wire(int maxFrameBytes, Semaphore budget, Reader reader, Lingering lingering) {
    super(
        new EmbeddedChannel(lingering),
        true,
        TransportLimits.defaults().admission(),
        new TransportStats(() -> 0));
    this.reader = reader;
    this.lingering = lingering;
    this.wire = (EmbeddedChannel) channel;
    allowFrames(maxFrameBytes, budget);
    channel.pipeline().addLast(this);
  }

  @Override
  void opened(@Nullable CertificateIdentity remoteIdentity) {}

  @Override
  void frame(FrameType type, ByteBuf body) throws ProtocolException {
    frames++;
    reader.read(type, body);
  }

  @Override
  void tick() {}

  @Override
  void partReceived(long nowNs) {}

  @Override
  void ended(End ending) {
    violation = ending;
  }

  @Override
  void closed(End ending) {}

  /** Delivers one chunk, and rethrows any exception from the decoder. */
  void deliver(byte[] bytes, int from, int to) {
    // Use a direct buffer with spare capacity, as a socket read would.
    ByteBuf part = wire.alloc().directBuffer(to - from + 16).writeBytes(bytes, from, to - from);
    wire.writeInbound(part);
  }

  /** Delivers all bytes, split at the given fractions of their length. */
  void deliver(byte[] bytes, List<Double> splitPoints) {
    int from = 0;
    for (int to : chunkEnds(bytes.length, splitPoints)) {
      deliver(bytes, from, to);
      from = to;
    }
  }

  /** Returns each chunk's end offset, in order. The last is {@code length}. */
  static List<Integer> chunkEnds(int length, List<Double> splitPoints) {
    List<Integer> chunkEnds = new ArrayList<>();
    splitPoints.stream().sorted().forEach(cut -> chunkEnds.add((int) (cut * length)));
    chunkEnds.add(length);
    return chunkEnds;
  }

  /** Returns the number of decoded frames. */
  int frames() {
    return frames;
  }

  /** Returns the code of the protocol violation that stopped decoding, or null. */
  @Nullable CloseCode violationCode() {
    return violation == null ? null : violation.code();
  }

  @Override
  public void close() {
    lingering.testEnded = true;
    wire.finishAndReleaseAll();
  }

  /** Concatenates and releases the buffers. */
  static byte[] bytes(List<ByteBuf> parts) {
    ByteBuf all = Unpooled.wrappedBuffer(parts.toArray(ByteBuf[]::new));
    try {
      return ByteBufUtil.getBytes(all);
    } finally {
      all.release();
    }
  }
}
