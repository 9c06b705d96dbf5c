package io.raftoral.raft.driver;

import io.raftoral.raft.driver.StateMachine.Committed;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A running checksum of the entries that a state machine has applied. It is part of the replicated
 * state, so all members must start it at the same entry. Immutable.
 *
 * <p>Two members are rarely at the same index, and may have compacted the entries in which they
 * differ. The checksum therefore keeps <em>samples</em> of its earlier values: 0, 1, 2, 4, 8 and so
 * on entries after the start of each term. Logs fork where a term starts, so a few samples per term
 * recognize a fork however long ago it happened.
 */
public final class LogChecksum {
  /** The checksum of no entries. It conflicts with no other. */
  public static final LogChecksum EMPTY = new LogChecksum(0, 0, 0, 0, new long[0]);

  /** Enough for 32 terms of a billion entries. Older samples are dropped. */
  static final int MAX_SAMPLES = 1024;

  private static final int HEAD_BYTES = 4 * Long.BYTES;

  private final long index;
  private final long term;
  private final long termStart;
  private final long value;

  /** Pairs of an index and the value at that index, oldest first. */
  private final long[] samples;

  /**
   * What one member sends to another: its current value and its newest sample. The sample's index
   * is 0 if it has no checksum.
   */
  record Summary(long index, long value, long sampleIndex, long sampleValue) {}

  private LogChecksum(long index, long term, long termStart, long value, long[] samples) {
    this.index = index;
    this.term = term;
    this.termStart = termStart;
    this.value = value;
    this.samples = samples;
  }

  /** Returns the checksum that also covers the next entry. */
  public LogChecksum append(Committed entry) {
    long next = mix(mix(mix(value, entry.index()), entry.term()), hash(entry));
    long start = entry.term() == term ? termStart : entry.index();
    long[] kept = samples;
    if (Long.bitCount(entry.index() - start) <= 1) {
      kept =
          Arrays.copyOfRange(samples, samples.length < 2 * MAX_SAMPLES ? 0 : 2, samples.length + 2);
      kept[kept.length - 2] = entry.index();
      kept[kept.length - 1] = next;
    }
    return new LogChecksum(entry.index(), entry.term(), start, next, kept);
  }

  private static long hash(Committed entry) {
    return switch (entry) {
      case Committed.Commands commands -> {
        CRC32C crc = new CRC32C();
        commands.read(crc::update);
        yield mix(crc.getValue(), (long) commands.commands().size() << Integer.SIZE);
      }
      case Committed.Configuration change ->
          mix(
              mix(1, change.confState().voters().hashCode()),
              change.confState().learners().hashCode());
    };
  }

  /** A bijection in either argument, so equal entries never cancel an earlier difference. */
  private static long mix(long sum, long next) {
    return Long.rotateLeft((sum ^ next) * 0x9e3779b97f4a7c15L, 31);
  }

  boolean isEmpty() {
    return samples.length == 0;
  }

  Summary summary() {
    return new Summary(index, value, samples[samples.length - 2], samples[samples.length - 1]);
  }

  /**
   * Returns whether the summary provably is of another log. Only the member that is not behind can
   * tell.
   */
  boolean conflictsWith(Summary other) {
    if (other.sampleIndex() == 0 || other.index() > index) {
      return false;
    }
    if (other.index() == index) {
      return other.value() != value;
    }
    for (int i = samples.length - 2; i >= 0; i -= 2) {
      if (samples[i] <= other.index()) {
        return samples[i] != other.sampleIndex() || samples[i + 1] != other.sampleValue();
      }
    }
    return false;
  }

  /** Encodes the part that changes with every entry. */
  public byte[] encodeHead() {
    return ByteBuffer.allocate(HEAD_BYTES)
        .putLong(index)
        .putLong(term)
        .putLong(termStart)
        .putLong(value)
        .array();
  }

  /** Encodes the samples, which change rarely. */
  public byte[] encodeSamples() {
    ByteBuffer out = ByteBuffer.allocate(samples.length * Long.BYTES);
    out.asLongBuffer().put(samples);
    return out.array();
  }

  /** Returns whether both checksums have the same samples. */
  public boolean hasSamplesOf(LogChecksum other) {
    return Arrays.equals(samples, other.samples);
  }

  /** Decodes a checksum; returns {@link #EMPTY} if a part is missing. */
  public static LogChecksum decode(byte @Nullable [] head, byte @Nullable [] samples) {
    if (head == null || samples == null || samples.length == 0) {
      return EMPTY;
    }
    if (head.length != HEAD_BYTES || samples.length % (2 * Long.BYTES) != 0) {
      throw new IllegalArgumentException("the stored log checksum is malformed");
    }
    long[] decoded = new long[samples.length / Long.BYTES];
    ByteBuffer.wrap(samples).asLongBuffer().get(decoded);
    ByteBuffer in = ByteBuffer.wrap(head);
    return new LogChecksum(in.getLong(), in.getLong(), in.getLong(), in.getLong(), decoded);
  }
}
