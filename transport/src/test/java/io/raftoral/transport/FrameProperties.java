package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.raftoral.proto.v1.CloseCode;
import io.raftoral.proto.v1.FrameType;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.concurrent.Semaphore;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tuple;
import net.jqwik.api.lifecycle.AfterContainer;

/** Properties of frame decoding under arbitrary stream splits and corruption. */
class FrameProperties {
  private static final int MAX_FRAME_BYTES = 256 * 1024;

  /** All frame types except Close, which ends the stream. */
  private static final List<FrameType> TYPES =
      Arrays.stream(FrameType.values())
          .filter(type ->
              type != FrameType.UNRECOGNIZED
                  && type != FrameType.FRAME_TYPE_UNSPECIFIED
                  && type != FrameType.FRAME_TYPE_CLOSE)
          .toList();

  /** A frame to be sent; its body is pseudo-random, with its length as the seed. */
  record Frame(FrameType type, int bodyBytes) {
    byte[] body() {
      byte[] body = new byte[bodyBytes];
      new Random(bodyBytes).nextBytes(body);
      return body;
    }

    byte[] encode() {
      byte[] body = body();
      return RawConnection.bytes(
          Frames.of(
              UnpooledByteBufAllocator.DEFAULT, type, body.length, out -> out.writeRawBytes(body)));
    }

    /** The memory reserved while this frame is incomplete. */
    int reservedBytes() {
      return 1 + bodyBytes > Frames.MAX_CONTROL_BYTES ? 1 + bodyBytes : 0;
    }
  }

  /** Leaked buffers are detected when they are garbage-collected. */
  @AfterContainer
  static void noBuffersLeaked() {
    LeakWatch.lookForLeaks();
    assertThat(LeakWatch.forgetLeaks()).isFalse();
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void decodesEachFrameAsSoonAsItIsCompleteForAnySplit(
      @ForAll("frames") List<Frame> sent, @ForAll("cuts") List<Double> splitPoints) {
    Semaphore budget = new Semaphore(MAX_FRAME_BYTES);
    List<Frame> received = new ArrayList<>();
    byte[] stream = stream(sent);
    try (Wire wire =
        new Wire(
            MAX_FRAME_BYTES,
            budget,
            (type, body) -> {
              assertThat(ByteBufUtil.getBytes(body)).isEqualTo(sent.get(received.size()).body());
              received.add(new Frame(type, body.readableBytes()));
            })) {
      int from = 0;
      for (int to : Wire.chunkEnds(stream.length, splitPoints)) {
        wire.deliver(stream, from, to);
        from = to;

        int completeFrames = 0;
        int start = Frames.magicBytes();
        while (completeFrames < sent.size()
            && start + Frames.HEADER_BYTES + sent.get(completeFrames).bodyBytes() <= to) {
          start += Frames.HEADER_BYTES + sent.get(completeFrames++).bodyBytes();
        }
        assertThat(received).isEqualTo(sent.subList(0, completeFrames));
        boolean lengthReceived = completeFrames < sent.size() && to >= start + Frames.PREFIX_BYTES;
        assertThat(MAX_FRAME_BYTES - budget.availablePermits())
            .isEqualTo(lengthReceived ? sent.get(completeFrames).reservedBytes() : 0);
      }
      assertThat(wire.violationCode()).isNull();
    }
  }

  @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
  void corruptionNeverProducesAnUnsentFrame(
      @ForAll("frames") List<Frame> sent,
      @ForAll("damages") List<Damage> damages,
      @ForAll("cuts") List<Double> splitPoints) {
    Semaphore budget = new Semaphore(MAX_FRAME_BYTES);
    byte[] stream = Damage.applyAll(damages, stream(sent));
    int[] received = {0};
    try (Wire wire =
        new Wire(
            MAX_FRAME_BYTES,
            budget,
            (type, body) -> {
              assertThat(received[0]).as("frames that were sent").isLessThan(sent.size());
              Frame next = sent.get(received[0]++);
              assertThat(type).isEqualTo(next.type());
              assertThat(ByteBufUtil.getBytes(body)).isEqualTo(next.body());
            })) {
      wire.deliver(stream, splitPoints);
      if (wire.violationCode() != null) {
        assertThat(budget.availablePermits()).isEqualTo(MAX_FRAME_BYTES);
        wire.deliver(stream(sent), List.of());
        assertThat(wire.frames()).as("frames after the protocol was broken").isEqualTo(received[0]);
      }
    }
    assertThat(budget.availablePermits()).isEqualTo(MAX_FRAME_BYTES);
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  void rejectsFramesBeyondTheSharedMemoryBudget(@ForAll("lengths") List<Integer> lengths) {
    int limit = 2 * MAX_FRAME_BYTES;
    Semaphore budget = new Semaphore(limit);
    List<Wire> wires = new ArrayList<>();
    int expected = 0;
    try {
      for (int length : lengths) {
        Wire wire = new Wire(MAX_FRAME_BYTES, budget, (type, body) -> {});
        wires.add(wire);
        wire.deliver(RawConnection.magic(), List.of());
        wire.deliver(ByteBuffer.allocate(Frames.PREFIX_BYTES).putInt(length).array(), List.of());

        boolean valid = length >= 1 && length <= MAX_FRAME_BYTES;
        int needed = valid && length > Frames.MAX_CONTROL_BYTES ? length : 0;
        boolean fits = expected + needed <= limit;
        expected += fits ? needed : 0;
        assertThat(limit - budget.availablePermits()).isEqualTo(expected);
        assertThat(wire.violationCode())
            .isEqualTo(
                !valid
                    ? CloseCode.CLOSE_CODE_MALFORMED
                    : fits ? null : CloseCode.CLOSE_CODE_OVERLOADED);
      }
    } finally {
      wires.forEach(Wire::close);
    }
    assertThat(budget.availablePermits()).isEqualTo(limit);
  }

  private static byte[] stream(List<Frame> frames) {
    List<ByteBuf> parts = new ArrayList<>(List.of(Frames.magic()));
    frames.forEach(frame -> parts.add(Unpooled.wrappedBuffer(frame.encode())));
    return Wire.bytes(parts);
  }

  @Provide
  Arbitrary<List<Frame>> frames() {
    Arbitrary<Integer> sizes =
        Arbitraries.frequencyOf(
            Tuple.of(8, Arbitraries.integers().between(0, 300)),
            Tuple.of(1, Arbitraries.integers().between(0, MAX_FRAME_BYTES - 1)));
    return Combinators.combine(Arbitraries.of(TYPES), sizes).as(Frame::new).list().ofMaxSize(8);
  }

  @Provide
  Arbitrary<List<Double>> cuts() {
    return Damage.arbitraryPosition().list().ofMaxSize(12);
  }

  @Provide
  Arbitrary<List<Damage>> damages() {
    return Damage.arbitraryList();
  }

  @Provide
  Arbitrary<List<Integer>> lengths() {
    return Arbitraries.frequencyOf(
            Tuple.of(6, Arbitraries.integers().between(1, MAX_FRAME_BYTES)),
            Tuple.of(1, Arbitraries.integers()))
        .list()
        .ofMaxSize(12);
  }
}
