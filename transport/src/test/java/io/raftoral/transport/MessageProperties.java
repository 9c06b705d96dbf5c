package io.raftoral.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.embedded.EmbeddedChannel;
import io.raftoral.proto.MessageKind;
import io.raftoral.proto.RaftCodec;
import io.raftoral.proto.RecordArbitraries;
import io.raftoral.proto.v1.FrameType;
import io.raftoral.raft.message.Message;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.Semaphore;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import net.jqwik.api.Tag;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.lifecycle.AfterContainer;

/** Properties of message delivery, from the send queue to the receiver. */
class MessageProperties {
  /**
   * The smallest frame size limit tested. Many messages exceed it and are fragmented, but every
   * message of the urgent lane fits.
   */
  private static final int MIN_FRAME_BYTES = 512;

  private static final int MAX_MESSAGE_BYTES = 1 << 20;

  /** A Raft message whose content is generated from the seed. */
  record TestMessage(long group, MessageKind kind, long seed) {
    Message message() {
      return new RecordArbitraries(new Random(seed)).message(kind);
    }
  }

  /** Messages by lane. They are stored encoded, because records compare arrays by identity. */
  private static final class MessagesByLane {
    private final Map<SendQueues.Lane, List<String>> lanes = new EnumMap<>(SendQueues.Lane.class);

    void add(long group, Message message) {
      lanes
          .computeIfAbsent(SendQueues.Lane.of(MessageKind.of(message)), lane -> new ArrayList<>())
          .add(group + ": " + HexFormat.of().formatHex(RaftCodec.encode(message)));
    }
  }

  /** Leaked buffers are detected when they are garbage-collected. */
  @AfterContainer
  static void noBuffersLeaked() {
    LeakWatch.lookForLeaks();
    assertThat(LeakWatch.forgetLeaks()).isFalse();
  }

  @Property(tries = 300, edgeCases = EdgeCasesMode.NONE)
  @Tag("long")
  void messagesRoundTripInLaneOrder(
      @ForAll("letters") List<TestMessage> testMessages,
      @ForAll @IntRange(min = MIN_FRAME_BYTES, max = 4_000) int maxFrameBytes,
      @ForAll("cuts") List<Double> splitPoints) {
    MessagesByLane sent = new MessagesByLane();
    testMessages.forEach(testMessage -> sent.add(testMessage.group(), testMessage.message()));

    MessagesByLane received = new MessagesByLane();
    MessageFrames reader = new MessageFrames(MAX_MESSAGE_BYTES, received::add);
    try (Wire wire = new Wire(maxFrameBytes, new Semaphore(0), reader::read)) {
      wire.deliver(encode(testMessages, maxFrameBytes), splitPoints);
      assertThat(wire.violationCode()).isNull();
    }
    assertThat(received.lanes).isEqualTo(sent.lanes);
  }

  /** The checksums are valid, so that the corruption reaches the parsers. */
  @Property(tries = 500, edgeCases = EdgeCasesMode.NONE)
  void corruptBodiesCauseOnlyProtocolErrors(
      @ForAll("letters") List<TestMessage> testMessages, @ForAll("damages") List<Damage> damages) {
    List<ByteBuf> stream = new ArrayList<>(List.of(Frames.magic()));
    for (Frame frame : frames(testMessages)) {
      byte[] body = Damage.applyAll(damages, frame.body());
      stream.add(
          Frames.of(
              UnpooledByteBufAllocator.DEFAULT,
              frame.type(),
              body.length,
              out -> out.writeRawBytes(body)));
    }
    MessageFrames reader =
        new MessageFrames(MAX_MESSAGE_BYTES, (group, message) -> assertThat(group).isPositive());
    try (Wire wire =
        new Wire(
            Frames.MAX_CONTROL_BYTES,
            new Semaphore(0),
            (type, body) -> {
              switch (type) {
                case FRAME_TYPE_MESSAGES, FRAME_TYPE_FRAGMENT -> reader.read(type, body);
                case FRAME_TYPE_REQUEST -> assertThat(Frames.parseRequest(body).id()).isPositive();
                case FRAME_TYPE_REPLY -> Frames.parseReply(body);
                default -> throw new AssertionError("a frame " + type);
              }
            })) {
      // Any exception other than ProtocolException fails the test.
      wire.deliver(Wire.bytes(stream), List.of());
    }
  }

  /** A frame and its body as bytes. */
  private record Frame(FrameType type, byte[] body) {}

  /** Returns the frames for these messages, plus a request and a response. */
  private static List<Frame> frames(List<TestMessage> testMessages) {
    List<Frame> frames = new ArrayList<>();
    try (Wire wire =
        new Wire(
            MIN_FRAME_BYTES,
            new Semaphore(0),
            (type, body) -> frames.add(new Frame(type, ByteBufUtil.getBytes(body))))) {
      wire.deliver(encode(testMessages, MIN_FRAME_BYTES), List.of());
      byte[] content = new byte[testMessages.size()];
      wire.deliver(
          RawConnection.bytes(Frames.request(UnpooledByteBufAllocator.DEFAULT, 7, 1_000, content)),
          List.of());
      wire.deliver(
          RawConnection.bytes(Frames.reply(UnpooledByteBufAllocator.DEFAULT, 7, content)),
          List.of());
    }
    Collections.shuffle(frames, new Random(testMessages.size()));
    return frames;
  }

  /** Returns the bytes that a link sends for these messages. */
  private static byte[] encode(List<TestMessage> testMessages, int maxFrameBytes) {
    SendQueues lanes =
        new SendQueues(
            TransportLimits.defaults().link(), new TransportStats(() -> 0), congested -> {});
    testMessages.forEach(testMessage ->
        assertThat(lanes.offer(testMessage.group(), testMessage.message())).isTrue());
    EmbeddedChannel channel = new EmbeddedChannel();
    List<ByteBuf> written = new ArrayList<>(List.of(Frames.magic()));
    int before;
    do {
      before = written.size();
      lanes.writeTo(channel, maxFrameBytes);
      for (ByteBuf next = channel.readOutbound(); next != null; next = channel.readOutbound()) {
        written.add(next);
      }
    } while (written.size() > before);
    channel.finishAndReleaseAll();
    return Wire.bytes(written);
  }

  @Provide
  Arbitrary<List<TestMessage>> letters() {
    return Combinators.combine(
            Arbitraries.longs().between(1, Long.MAX_VALUE),
            Arbitraries.of(MessageKind.class),
            Arbitraries.longs())
        .as(TestMessage::new)
        .list()
        .ofMaxSize(20);
  }

  @Provide
  Arbitrary<List<Double>> cuts() {
    return Damage.arbitraryPosition().list().ofMaxSize(12);
  }

  @Provide
  Arbitrary<List<Damage>> damages() {
    return Damage.arbitraryList();
  }
}
