package io.raftoral.benchmarks.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import io.raftoral.proto.DecodeException;
import io.raftoral.proto.RaftCodec;
import io.raftoral.proto.v1.AppendRequest;
import io.raftoral.proto.v1.RaftMessage;
import io.raftoral.raft.message.Entry;
import io.raftoral.raft.message.Message;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Compares {@link RaftCodec} with the classes that protoc generates from the same schema. Each
 * encodes and decodes an append of 64 entries of 256 bytes; scores are per entry. Both convert from
 * and to the Raft core's records. For a fair comparison, the generated classes alias payloads
 * instead of copying them.
 */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 3, time = 1)
@Fork(1)
public class CodecBenchmark {
  private static final int ENTRIES = 64;
  private static final int DATA_BYTES = 256;

  private final Message.AppendRequest append = append();
  private final byte[] encoded = RaftCodec.encode(append);
  private final ByteBuffer encodedDirect =
      ByteBuffer.allocateDirect(encoded.length).put(encoded).flip();
  private final ByteBuffer target = ByteBuffer.allocateDirect(encoded.length);

  private static Message.AppendRequest append() {
    List<Entry> entries = new ArrayList<>();
    Random random = new Random(1);
    for (int i = 1; i <= ENTRIES; i++) {
      byte[] data = new byte[DATA_BYTES];
      random.nextBytes(data);
      entries.add(new Entry.Normal(7, 1_000_000 + i, data));
    }
    return new Message.AppendRequest(1, 2, 7, 1_000_000, 7, 999_000, entries);
  }

  /** Encodes into a new array. */
  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public byte[] encodeToArray() {
    return RaftCodec.encode(append);
  }

  /** Encodes into a direct buffer, as the transport does. */
  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public ByteBuffer encodeToDirectBuffer() throws IOException {
    target.clear();
    CodedOutputStream out = CodedOutputStream.newInstance(target);
    RaftCodec.write(append, out);
    out.flush();
    return target;
  }

  /** Decodes from an array. */
  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public Message decodeFromArray() throws DecodeException {
    return RaftCodec.decodeMessage(encoded);
  }

  /** Decodes from a direct buffer, as the transport does. */
  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public Message decodeFromDirectBuffer() throws DecodeException {
    return RaftCodec.decodeMessage(encodedDirect.duplicate());
  }

  /** Like {@link #encodeToDirectBuffer}, using the generated classes. */
  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public ByteBuffer encodeToDirectBufferGenerated() throws IOException {
    target.clear();
    CodedOutputStream out = CodedOutputStream.newInstance(target);
    generated(append).writeTo(out);
    out.flush();
    return target;
  }

  /** Like {@link #decodeFromDirectBuffer}, using the generated classes and without validation. */
  @Benchmark
  @OperationsPerInvocation(ENTRIES)
  public Message decodeFromDirectBufferGenerated() throws IOException {
    CodedInputStream in = CodedInputStream.newInstance(encodedDirect.duplicate());
    in.enableAliasing(true);
    return record(RaftMessage.parseFrom(in));
  }

  private static RaftMessage generated(Message.AppendRequest message) {
    AppendRequest.Builder body =
        AppendRequest.newBuilder()
            .setPrevIndex(message.prevIndex())
            .setPrevTerm(message.prevTerm())
            .setCommit(message.commit());
    for (Entry entry : message.entries()) {
      ByteString data = UnsafeByteOperations.unsafeWrap(((Entry.Normal) entry).data());
      body.addEntries(
          io.raftoral.proto.v1.Entry.newBuilder()
              .setTerm(entry.term())
              .setIndex(entry.index())
              .setData(data));
    }
    return RaftMessage.newBuilder()
        .setFrom(message.from())
        .setTo(message.to())
        .setTerm(message.term())
        .setAppendRequest(body)
        .build();
  }

  private static Message record(RaftMessage message) {
    AppendRequest body = message.getAppendRequest();
    List<Entry> entries = new ArrayList<>(body.getEntriesCount());
    for (io.raftoral.proto.v1.Entry entry : body.getEntriesList()) {
      entries.add(
          new Entry.Normal(entry.getTerm(), entry.getIndex(), entry.getData().toByteArray()));
    }
    return new Message.AppendRequest(
        message.getFrom(),
        message.getTo(),
        message.getTerm(),
        body.getPrevIndex(),
        body.getPrevTerm(),
        body.getCommit(),
        entries);
  }
}
