package io.raftoral.workflow.internal.engine.state.codec;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.MessageLite;
import com.google.protobuf.Parser;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.QueueEntry;
import io.raftoral.workflow.internal.engine.state.model.BranchPath;
import io.raftoral.workflow.internal.engine.state.model.Command;
import io.raftoral.workflow.internal.engine.state.model.Epoch;
import io.raftoral.workflow.internal.engine.state.model.Outcome;
import io.raftoral.workflow.internal.engine.state.model.Outcome.Author;
import io.raftoral.workflow.internal.wire.Holder;
import io.raftoral.workflow.internal.wire.Result;
import io.raftoral.workflow.internal.wire.UnknownCommandException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Function;
import java.util.stream.Stream;
import org.assertj.core.api.recursive.comparison.RecursiveComparisonConfiguration;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the hand-written codec with the generated protobuf classes. */
class StepCodecTest {
  private static final int TRIES = 2_000;

  /**
   * Field 99 with the value 1. No message declares this field, so prepending it makes the codecs
   * fall back to the generated classes.
   */
  private static final ByteString UNKNOWN_FIELD = ByteString.fromHex("980601");

  /** Compares byte arrays directly, which is a hundred times faster than AssertJ's default. */
  private static final RecursiveComparisonConfiguration FAST_ARRAY_COMPARISON =
      RecursiveComparisonConfiguration.builder()
          .withEqualsForType(Arrays::equals, byte[].class)
          .build();

  private final Random random = new Random(1);

  /** Returns a number with a random varint length, often zero. */
  private long number() {
    return random.nextInt(4) == 0 ? 0 : random.nextLong() >>> 1 + random.nextInt(63);
  }

  private String text() {
    return List.of("", "a", "größe", "\uD83D\uDE00", "x".repeat(200)).get(random.nextInt(5));
  }

  private byte[] bytes() {
    byte[] bytes = new byte[List.of(0, 1, 20, 125, 130, 20_000).get(random.nextInt(6))];
    random.nextBytes(bytes);
    return bytes;
  }

  private List<ByteString> outcomes() {
    return Stream.generate(() -> ByteString.copyFrom(bytes())).limit(random.nextInt(3)).toList();
  }

  private Command command() {
    long timeMs = random.nextBoolean() ? number() : -number();
    if (random.nextBoolean()) {
      BranchPath branch =
          random.nextBoolean()
              ? BranchPath.MAIN
              : BranchPath.MAIN.child(random.nextInt(9), random.nextInt(9));
      return new Command.Checkpoint(
          timeMs,
          number(),
          random.nextInt(3) * 2_000,
          branch,
          new Author(Epoch.of(number()), number()),
          number(),
          number(),
          outcomes());
    }
    return new Command.RequestPermit(
        timeMs,
        new Holder(number(), number()),
        number(),
        new QueueEntry("q", text(), 1 + random.nextInt(9), ""),
        new Command.RunRef(number(), random.nextInt(3) * 2_000),
        text(),
        Stream.generate(this::number).limit(random.nextInt(3)).toList());
  }

  private Outcome outcome() {
    Result value = new Result.Value(bytes());
    return random.nextBoolean()
        ? new Outcome.Assigned(text(), value)
        : new Outcome.EffectDone(
            text(), random.nextInt(200), value, bytes(), bytes(), Map.of(), null, text());
  }

  private static Command commandByProtoc(ByteString bytes) {
    byte[] all = UNKNOWN_FIELD.concat(bytes).toByteArray();
    return CommandCodec.decode(all, 0, all.length);
  }

  private static Outcome outcomeByProtoc(ByteString bytes) {
    return OutcomeCodec.decode(UNKNOWN_FIELD.concat(bytes));
  }

  private static void assertMatchesGeneratedEncoding(
      Parser<? extends MessageLite> parser, byte[] bytes) throws InvalidProtocolBufferException {
    assertThat(parser.parseFrom(bytes).toByteArray()).isEqualTo(bytes);
  }

  @Test
  void commandEncodingMatchesGeneratedProtobufCode() throws InvalidProtocolBufferException {
    for (int i = 0; i < TRIES; i++) {
      Command command = command();
      byte[] bytes = CommandCodec.encode(command);

      assertMatchesGeneratedEncoding(WorkflowProto.Command.parser(), bytes);
      assertThat(commandByProtoc(ByteString.copyFrom(bytes))).isEqualTo(command);
      assertThat(StepCodec.decodeCommand(ByteString.copyFrom(bytes))).isEqualTo(command);
    }
  }

  @Test
  void outcomeEncodingMatchesGeneratedProtobufCode() throws InvalidProtocolBufferException {
    for (int i = 0; i < TRIES / 10; i++) {
      Outcome outcome = outcome();
      byte[] bytes = OutcomeCodec.encode(outcome);

      assertMatchesGeneratedEncoding(WorkflowProto.Outcome.parser(), bytes);
      assertThat(outcomeByProtoc(ByteString.copyFrom(bytes)))
          .usingRecursiveComparison(FAST_ARRAY_COMPARISON)
          .isEqualTo(outcome);
      assertThat(StepCodec.decodeOutcome(ByteString.copyFrom(bytes)))
          .usingRecursiveComparison(FAST_ARRAY_COMPARISON)
          .isEqualTo(outcome);
    }
  }

  @Test
  void journalRecordEncodingMatchesGeneratedProtobufCode() {
    for (int i = 0; i < TRIES; i++) {
      Author author = new Author(Epoch.of(number()), number());
      long timeMs = number();
      List<ByteString> outcomes = outcomes();
      OrderedFieldWriter record = StepCodec.journalRecord(author, timeMs, outcomes, null);
      byte[] bytes = new byte[3 + record.sizeBytes()];

      record.write(bytes, 3);

      assertThat(ByteString.copyFrom(bytes).substring(3))
          .isEqualTo(
              WorkflowProto.JournalRecord.newBuilder()
                  .setBy(RecordCodec.encodeAuthor(author))
                  .setTimeMs(timeMs)
                  .addAllOutcome(outcomes)
                  .build()
                  .toByteString());
    }
  }

  /** Returns a copy that is truncated, extended, or modified near either end. */
  private ByteString damaged(byte[] bytes) {
    int near = random.nextInt(Math.min(bytes.length, 60));
    int at = random.nextBoolean() ? near : bytes.length - 1 - near;
    return switch (random.nextInt(4)) {
      case 0 -> ByteString.copyFrom(Arrays.copyOf(bytes, at));
      case 1 -> ByteString.copyFrom(bytes).concat(ByteString.copyFrom(bytes, 0, at + 1));
      default -> {
        bytes[at] =
            (byte)
                (random.nextBoolean() ? random.nextInt(256) : bytes[at] ^ 1 << random.nextInt(8));
        yield ByteString.copyFrom(bytes);
      }
    };
  }

  private static <T> @Nullable T decodeOrNull(
      Function<ByteString, @Nullable T> decode, ByteString bytes) {
    try {
      return decode.apply(bytes);
    } catch (UnknownCommandException | ConfigurationException refused) {
      return null;
    }
  }

  @Test
  @Tag("long")
  void corruptBytesThatTheCodecAcceptsDecodeAsInGeneratedCode() {
    int decodedCommands = 0;
    for (int i = 0; i < 10 * TRIES; i++) {
      ByteString commandBytes = damaged(CommandCodec.encode(command()));
      Command command = decodeOrNull(StepCodec::decodeCommand, commandBytes);
      if (command != null) {
        decodedCommands++;
        assertThat(command).isEqualTo(commandByProtoc(commandBytes));
      }
      ByteString outcomeBytes = damaged(OutcomeCodec.encode(outcome()));
      Outcome outcome = decodeOrNull(StepCodec::decodeOutcome, outcomeBytes);
      if (outcome != null) {
        assertThat(OutcomeCodec.encode(outcome))
            .isEqualTo(OutcomeCodec.encode(outcomeByProtoc(outcomeBytes)));
      }
    }
    assertThat(decodedCommands)
        .as("damaged commands that could still be decoded")
        .isBetween(TRIES, 9 * TRIES);
  }
}
