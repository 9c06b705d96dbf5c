package io.raftoral.proto;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.v1.RaftMessage;
import io.raftoral.raft.message.Message;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Random;
import net.jqwik.api.EdgeCasesMode;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

/** Checks the codec with arbitrary records and arbitrary bytes. */
class RaftCodecProperties {

  @Property(tries = 2_000, edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
  void everyMessageSurvivesARoundTrip(@ForAll MessageKind kind, @ForAll long seed)
      throws DecodeException {
    Message message = new RecordArbitraries(new Random(seed)).message(kind);
    byte[] bytes = RaftCodec.encode(message);

    assertThat(bytes).hasSize(RaftCodec.sizeOf(message));
    assertSame(RaftCodec.decodeMessage(bytes), message);
    assertSame(RaftCodec.decodeMessage(ByteBuffer.wrap(bytes)), message);
    ByteBuffer direct = ByteBuffer.allocateDirect(bytes.length).put(bytes).flip();
    assertSame(RaftCodec.decodeMessage(direct), message);
  }

  @Property(tries = 1_000, edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
  void theEncodingMatchesTheProtobufSchema(@ForAll MessageKind kind, @ForAll long seed)
      throws DecodeException, InvalidProtocolBufferException {
    Message message = new RecordArbitraries(new Random(seed)).message(kind);
    RaftMessage generated = RaftMessage.parseFrom(RaftCodec.encode(message));

    assertThat(generated.getUnknownFields().asMap()).isEmpty();
    assertThat(generated.getBodyCase().getNumber()).isEqualTo(kind.field());
    assertThat(generated.getFrom()).isEqualTo(message.from());
    assertSame(RaftCodec.decodeMessage(generated.toByteArray()), message);
  }

  /**
   * After random flips, truncations and insertions, decoding returns a valid message or throws
   * {@link DecodeException}.
   */
  @Property(tries = 5_000, edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
  void corruptedBytesAreDecodedOrRejectedCleanly(@ForAll MessageKind kind, @ForAll long seed) {
    Random random = new Random(seed);
    byte[] bytes = RaftCodec.encode(new RecordArbitraries(random).message(kind));
    for (int i = random.nextInt(1, 4); i > 0 && bytes.length > 0; i--) {
      if (random.nextInt(3) == 0) {
        bytes = Arrays.copyOf(bytes, random.nextInt(bytes.length + 5));
      } else {
        bytes[random.nextInt(bytes.length)] ^= (byte) (1 << random.nextInt(8));
      }
    }
    assertDecodesOrRefuses(bytes);
  }

  @Property(tries = 5_000, edgeCases = EdgeCasesMode.NONE, shrinking = ShrinkingMode.OFF)
  void randomBytesAreDecodedOrRejectedCleanly(@ForAll long seed) {
    Random random = new Random(seed);
    byte[] bytes = new byte[random.nextInt(200)];
    random.nextBytes(bytes);
    assertDecodesOrRefuses(bytes);
  }

  private static void assertDecodesOrRefuses(byte[] bytes) {
    try {
      Message message = RaftCodec.decodeMessage(bytes);
      assertThat(message.from()).isPositive();
      assertThat(RaftCodec.encode(message)).hasSize(RaftCodec.sizeOf(message));
    } catch (DecodeException e) {
      assertThat(e).hasMessageMatching("(?s).{10,}");
    }
  }

  /** Asserts equality, comparing the byte arrays of forwarded proposals by content. */
  private static void assertSame(Message actual, Message expected) {
    if (expected instanceof Message.ForwardedProposal expectedProposal) {
      assertThat(actual).isInstanceOf(Message.ForwardedProposal.class);
      Message.ForwardedProposal actualProposal = (Message.ForwardedProposal) actual;
      assertThat(actualProposal.from()).isEqualTo(expectedProposal.from());
      assertThat(actualProposal.to()).isEqualTo(expectedProposal.to());
      assertThat(actualProposal.data().toArray(byte[][]::new))
          .isDeepEqualTo(expectedProposal.data().toArray(byte[][]::new));
    } else {
      assertThat(actual).isEqualTo(expected);
    }
  }
}
