package io.raftoral.storage.wal;

import io.raftoral.storage.wal.WalDirectory.Blocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * One file of the write-ahead log. On first use it is preallocated with zeros, in steps ahead of
 * its records. On reuse it is overwritten from the start. All numbers are big-endian.
 *
 * <pre>
 * segment := magic:8 number:8 first:8 crc32c:4 zeros…          4096 bytes, a page that it shares with no record
 *            record*
 * record  := crc32c:4 length:4 sequence:8 durable:8 payload    filled up with zeros to a multiple of 8
 * </pre>
 *
 * <p>A record's checksum covers the rest of the record and the segment number, which the record
 * does not store. Stale data from the file's previous use therefore never passes as a record.
 *
 * <p>{@code durable} is the newest sequence known to be durable when the record was written. It
 * distinguishes corruption from a torn write. An unreadable record is corrupt if a later record
 * reports it as durable; otherwise it marks where a crash ended the log.
 *
 * <p>A record without a payload is a <em>seal</em>. It is written when the log goes idle, only to
 * report the preceding record as durable. It carries the next sequence number without consuming it.
 */
final class Segment implements AutoCloseable {
  /** The size of the segment header. */
  static final int HEADER_BYTES = 4096;

  /** The size of a record's header. */
  static final int PREFIX_BYTES = 24;

  private static final int ALIGNMENT = 8;
  private static final long MAGIC = 0x7261_6674_7761_6c31L; // raftwal1
  private static final int CHECKED_HEADER_BYTES = 24;
  private static final ByteBuffer ZEROS = ByteBuffer.allocateDirect(64 << 10).asReadOnlyBuffer();

  private final Blocks blocks;
  private final int stepBytes;
  private final ByteBuffer header = ByteBuffer.allocateDirect(HEADER_BYTES);
  private long allocatedBytes;

  /** The end of the written data. Only the writer thread changes it; any thread may read it. */
  private volatile long position;

  /** Something was written since the last {@link #force()}. */
  private boolean dirty;

  private long number;
  private long last;

  /**
   * Wraps an open log file.
   *
   * @param stepBytes the preallocation increment
   */
  Segment(Blocks blocks, int stepBytes) throws IOException {
    this.blocks = blocks;
    this.stepBytes = stepBytes;
    this.allocatedBytes = blocks.size();
  }

  /**
   * Resets the file as segment {@code number} and syncs the header. If a crash lost the number and
   * it were reused, stale records would pass as new ones.
   */
  void begin(long number, long first) throws IOException {
    this.number = number;
    this.last = first - 1;
    header.clear();
    header.putLong(MAGIC).putLong(number).putLong(first);
    CRC32C crc = new CRC32C();
    crc.update(header.duplicate().flip());
    header.putInt((int) crc.getValue());
    allocate(HEADER_BYTES);
    write(header.clear(), 0);
    position = HEADER_BYTES;
    force();
  }

  /** Initializes a recovered segment, whose last record is {@code last}. */
  void found(long number, long last) {
    this.number = number;
    this.last = last;
    this.position = allocatedBytes;
  }

  long number() {
    return number;
  }

  /** Returns the sequence number of the segment's newest record. */
  long last() {
    return last;
  }

  /** The offset of the end of the written data. */
  long position() {
    return position;
  }

  /** Reads what was written from {@code at} on, until {@code into} is full or the file ends. */
  void read(ByteBuffer into, long at) throws IOException {
    for (long next = at; into.hasRemaining(); ) {
      int count = blocks.read(into, next);
      if (count < 0) {
        return;
      }
      next += count;
    }
  }

  /** Appends a whole record. */
  void append(long sequence, ByteBuffer record) throws IOException {
    long at = position;
    int bytes = record.remaining();
    // Reserve space for a seal, so that sealing never grows the file.
    allocate(at + bytes + PREFIX_BYTES);
    write(record, at);
    position = at + bytes;
    last = sequence;
  }

  /** Appends a seal in the space reserved for it. */
  void seal(ByteBuffer seal) throws IOException {
    long at = position;
    int bytes = seal.remaining();
    write(seal, at);
    position = at + bytes;
  }

  /** Makes durable what was written. */
  void force() throws IOException {
    if (dirty) {
      blocks.force();
      dirty = false;
    }
  }

  private void allocate(long end) throws IOException {
    while (allocatedBytes < end) {
      long target = Math.max(end, allocatedBytes + stepBytes);
      while (allocatedBytes < target) {
        ByteBuffer zeros = ZEROS.duplicate();
        zeros.limit((int) Math.min(zeros.capacity(), target - allocatedBytes));
        allocatedBytes += blocks.write(zeros, allocatedBytes);
      }
    }
  }

  private void write(ByteBuffer bytes, long at) throws IOException {
    dirty = true;
    long next = at;
    while (bytes.hasRemaining()) {
      next += blocks.write(bytes, next);
    }
  }

  @Override
  public void close() throws IOException {
    blocks.close();
  }

  /** Returns a record's size on disk, including header and padding. */
  static int paddedBytes(int payloadBytes) {
    return (PREFIX_BYTES + payloadBytes + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
  }

  /** Lays out a record, which is a seal if {@code length} is 0. */
  static void put(
      ByteBuffer to,
      CRC32C crc,
      long segment,
      long sequence,
      long durable,
      byte[] payload,
      int length) {
    int start = to.position();
    to.putInt(0).putInt(length).putLong(sequence).putLong(durable).put(payload, 0, length);
    for (int end = start + paddedBytes(length); to.position() < end; ) {
      to.put((byte) 0);
    }
    crc.reset();
    updateLong(crc, segment);
    crc.update(to.duplicate().position(start + Integer.BYTES).limit(start + PREFIX_BYTES + length));
    to.putInt(start, (int) crc.getValue());
  }

  private static void updateLong(CRC32C crc, long value) {
    for (int shift = 56; shift >= 0; shift -= 8) {
      crc.update((int) (value >>> shift) & 0xff);
    }
  }

  /**
   * The prefix of valid records in a segment.
   *
   * @param bytes the offset at which the prefix ends
   * @param next the next sequence number
   * @param durable the newest sequence that these records, or the segment's existence, prove
   *     durable
   */
  record Extent(int bytes, long next, long durable) {}

  /** The content of a segment file, read into memory. */
  static final class Content {
    private final byte[] bytes;
    private final ByteBuffer view;
    private final CRC32C crc = new CRC32C();

    Content(byte[] bytes) {
      this.bytes = bytes;
      this.view = ByteBuffer.wrap(bytes);
    }

    boolean hasHeader() {
      if (bytes.length < HEADER_BYTES || view.getLong(0) != MAGIC) {
        return false;
      }
      crc.reset();
      crc.update(bytes, 0, CHECKED_HEADER_BYTES);
      return (int) crc.getValue() == view.getInt(CHECKED_HEADER_BYTES);
    }

    long number() {
      return view.getLong(8);
    }

    long first() {
      return view.getLong(16);
    }

    int length(int at) {
      return view.getInt(at + 4);
    }

    long sequence(int at) {
      return view.getLong(at + 8);
    }

    long durable(int at) {
      return view.getLong(at + 16);
    }

    /** The first {@code length} bytes. */
    ByteBuffer prefix(int length) {
      return ByteBuffer.wrap(bytes, 0, length);
    }

    byte[] payload(int at) {
      return Arrays.copyOfRange(bytes, at + PREFIX_BYTES, at + PREFIX_BYTES + length(at));
    }

    /** Whether a record or seal begins at {@code at}. */
    boolean isRecord(int at) {
      if (at > bytes.length - PREFIX_BYTES) {
        return false;
      }
      int length = length(at);
      if (length < 0 || length > bytes.length - at - PREFIX_BYTES) {
        return false;
      }
      crc.reset();
      updateLong(crc, number());
      crc.update(bytes, at + Integer.BYTES, PREFIX_BYTES - Integer.BYTES + length);
      return (int) crc.getValue() == view.getInt(at);
    }

    /** Returns the prefix of valid records with sequence numbers below {@code end}. */
    Extent extent(long end) {
      long sequence = first();
      long durable = sequence - 1;
      int at = HEADER_BYTES;
      while (sequence < end && isRecord(at) && sequence(at) == sequence) {
        durable = Math.max(durable, durable(at));
        sequence += length(at) == 0 ? 0 : 1;
        at += paddedBytes(length(at));
      }
      return new Extent(at, sequence, durable);
    }

    /** Whether any record at or after offset {@code at} reports {@code sequence} as durable. */
    boolean knowsDurable(long sequence, int at) {
      for (int next = at; next <= bytes.length - PREFIX_BYTES; next += ALIGNMENT) {
        // Verify the checksum last: the cheaper comparisons rule out nearly every offset.
        long durable = durable(next);
        if (durable >= sequence
            && sequence(next) > durable
            && sequence(next) - sequence < bytes.length
            && isRecord(next)) {
          return true;
        }
      }
      return false;
    }
  }
}
