package io.raftoral.storage.wal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A write-ahead log. Records are durable once {@link #sync()} returns, and are retained until the
 * caller has stored them elsewhere and releases them.
 *
 * <p><strong>Why not RocksDB's log.</strong> Syncing a growing file must persist its new size. On a
 * journaling file system, that commits the journal and waits for unrelated writes, such as large
 * SST files. This log overwrites its files in place, so a sync writes only their data pages. (Aeron
 * and etcd preallocate log files for the same reason.) Its format also distinguishes torn writes
 * from corruption; see {@link Segment}.
 *
 * <p>{@link #append}, {@link #sync} and {@link #seal} are confined to one thread; {@link #release}
 * and {@link #fail} are thread-safe.
 */
public final class WriteAheadLog implements AutoCloseable {
  /** A record buffer that grew beyond this is not kept. */
  private static final int MAX_KEPT_BYTES = 4 << 20;

  /** The preallocation increment: small enough for one sync, large enough to last for many. */
  private static final int MAX_STEP_BYTES = 1 << 20;

  private static final int MIN_SEGMENT_BYTES = 2 * Segment.HEADER_BYTES;

  /** A log position ("place") is a segment number followed by a byte offset of this many bits. */
  private static final int PLACE_BITS = 32;

  private final SegmentFiles files;
  private final Limits limits;
  private final Runnable segmentEnded;
  private final CRC32C crc = new CRC32C();
  private ByteBuffer buffer = ByteBuffer.allocateDirect(64 << 10);

  // Guarded by this. Only the appending thread changes current and count, so it reads them without
  // the lock.
  private final Deque<Segment> freeSegments = new ArrayDeque<>();
  private final Deque<Segment> fullSegments = new ArrayDeque<>();
  private @Nullable RuntimeException failure;
  private int count;

  private @Nullable Segment current;
  private long number;
  private long last;
  private long durable;

  /**
   * An operation started but has not succeeded, so the state of the file and page cache is unknown.
   */
  private boolean unfinished;

  /** The newest sequence that a seal reports as durable. */
  private long sealed;

  /** Receives records in order. */
  public interface Visitor {
    /**
     * Visits a record.
     *
     * @param place the payload's position, for {@link WriteAheadLog#read(long, ByteBuffer)}
     */
    void record(long sequence, long place, byte[] payload);
  }

  /**
   * Limits on disk usage.
   *
   * @param segmentBytes the file size, at least 8 KiB; may be exceeded by one record
   * @param maxSegments the maximum file count, at least 2; {@link #append} blocks while all are in
   *     use
   */
  public record Limits(long segmentBytes, int maxSegments) {
    /** Checks both ranges. */
    public Limits {
      if (segmentBytes < MIN_SEGMENT_BYTES || maxSegments < 2) {
        throw new IllegalArgumentException(
            "a write-ahead log needs 2 files of "
                + MIN_SEGMENT_BYTES
                + " bytes at least, not "
                + this);
      }
    }
  }

  private WriteAheadLog(SegmentFiles files, Limits limits, Runnable segmentEnded) {
    this.files = files;
    this.limits = limits;
    this.segmentEnded = segmentEnded;
  }

  /**
   * Creates a new log.
   *
   * @param directory created, or emptied if it exists
   * @param store the name of the log's owner in messages
   * @param segmentEnded called from {@link #append} when a segment is full, so that earlier records
   *     can be stored elsewhere
   */
  public static WriteAheadLog create(
      WalDirectory directory, String store, Limits limits, Runnable segmentEnded)
      throws IOException {
    SegmentFiles files = new SegmentFiles(directory, store);
    files.create();
    return new WriteAheadLog(files, limits, segmentEnded);
  }

  /**
   * Opens and replays an existing log. Records are retained until they are {@link #release
   * released}.
   *
   * @param after the newest record that is stored elsewhere; {@code visitor} receives the later
   *     ones
   * @throws io.raftoral.storage.StorageException if an acknowledged record is missing or corrupt
   */
  public static WriteAheadLog open(
      WalDirectory directory,
      String store,
      Limits limits,
      Runnable segmentEnded,
      long after,
      Visitor visitor)
      throws IOException {
    SegmentFiles files = new SegmentFiles(directory, store);
    List<SegmentFiles.Found> segments = files.find();
    // An earlier process may have ended between renaming a file and syncing its name.
    directory.sync();
    long last = files.replay(segments, after, visitor, true);
    WriteAheadLog log = new WriteAheadLog(files, limits, segmentEnded);
    try {
      log.takeOver(segments, last);
      return log;
    } catch (Throwable e) {
      log.close();
      throw e;
    }
  }

  /** Registers the recovered segments as full, so that the next append starts a new one. */
  private void takeOver(List<SegmentFiles.Found> segments, long lastRecord) throws IOException {
    for (SegmentFiles.Found found : segments) {
      Segment segment = new Segment(files.open(found), stepBytes());
      fullSegments.add(segment);
      count++;
      segment.found(
          found.number(), count < segments.size() ? segments.get(count).first() - 1 : lastRecord);
      number = found.number();
    }
    last = lastRecord;
    durable = lastRecord;
  }

  /** Whether there is a log in {@code directory}, or was. */
  public static boolean exists(WalDirectory directory) {
    return new SegmentFiles(directory, "").exists();
  }

  /**
   * Replays a log without modifying it. The log may be in use.
   *
   * @param after the last sequence to skip
   */
  public static void read(WalDirectory directory, String store, long after, Visitor visitor)
      throws IOException {
    SegmentFiles files = new SegmentFiles(directory, store);
    files.replay(files.find(), after, visitor, false);
  }

  /**
   * Appends a record. It is durable after the next {@link #sync()}.
   *
   * @param length how many bytes of {@code payload} to write; positive
   * @return the position of the payload's first byte; its other bytes have consecutive positions
   */
  public long append(byte[] payload, int length) throws IOException {
    begin();
    long sequence = last + 1;
    Segment segment = current;
    if (segment == null || segment.position() >= limits.segmentBytes()) {
      segment = beginSegment(sequence);
    }
    long place = place(segment.number(), segment.position());
    segment.append(sequence, encode(segment, sequence, payload, length));
    last = sequence;
    unfinished = false;
    return place;
  }

  /** Returns the log position of a record's payload. */
  static long place(long segment, long recordAt) {
    return segment << PLACE_BITS | recordAt + Segment.PREFIX_BYTES;
  }

  /**
   * Reads until {@code into} is full or the file ends, possibly across several records.
   * Thread-safe.
   *
   * @param place a position in an unreleased record
   */
  public void read(long place, ByteBuffer into) throws IOException {
    findSegment(place >>> PLACE_BITS).read(into, place & (1L << PLACE_BITS) - 1);
  }

  private synchronized Segment findSegment(long segment) {
    if (current != null && current.number() == segment) {
      return current;
    }
    for (Segment candidate : fullSegments) {
      if (candidate.number() == segment) {
        return candidate;
      }
    }
    throw new IllegalStateException("segment " + segment + " was released, or the log is closed");
  }

  /**
   * How many files can be begun before one has to be {@linkplain #release released}. Any thread.
   */
  public synchronized int spareFiles() {
    return limits.maxSegments() - count + freeSegments.size();
  }

  /**
   * The prefix of the log that must be released to free some segments.
   *
   * @param last the last sequence in the prefix
   * @param endPlace the exclusive end position of the prefix
   */
  public record Oldest(long last, long endPlace) {}

  /**
   * Returns the records in up to {@code files} of the oldest full segments, or null if none is
   * full.
   */
  public synchronized @Nullable Oldest oldest(int files) {
    Segment newest = null;
    int taken = 0;
    for (Segment segment : fullSegments) {
      if (taken++ == files) {
        break;
      }
      newest = segment;
    }
    return newest == null ? null : new Oldest(newest.last(), newest.number() + 1 << PLACE_BITS);
  }

  /** Makes durable what was appended. */
  public void sync() throws IOException {
    begin();
    if (current != null) {
      current.force();
      durable = last;
    }
    unfinished = false;
  }

  /**
   * Rejects every operation after a failure: the affected pages may be lost, yet appear written.
   */
  private void begin() throws IOException {
    if (unfinished) {
      throw new IOException("an earlier write or sync failed, so this log must be reopened");
    }
    unfinished = true;
  }

  /**
   * Marks the last record as durable, so that recovery can detect its corruption. Call when the log
   * goes idle. Does not sync, and does nothing if the record is already sealed.
   */
  public void seal() throws IOException {
    begin();
    Segment segment = current;
    if (segment != null && durable == last && sealed != last) {
      segment.seal(encode(segment, last + 1, new byte[0], 0));
      sealed = last;
    }
    unfinished = false;
  }

  /** Frees the segments whose records, up to {@code sequence}, are durable elsewhere. */
  public synchronized void release(long sequence) {
    while (!fullSegments.isEmpty() && fullSegments.getFirst().last() <= sequence) {
      freeSegments.add(fullSegments.removeFirst());
    }
    notifyAll();
  }

  /** Fails all current and future appends that wait for a free segment. */
  public synchronized void fail(Throwable cause) {
    if (failure == null) {
      failure =
          cause instanceof RuntimeException unchecked
              ? unchecked
              : new IllegalStateException(
                  "the write-ahead log cannot be flushed to the backing store: " + cause, cause);
    }
    notifyAll();
  }

  /** Returns the size of the unreleased records. Thread-safe. */
  public synchronized long sizeBytes() {
    long bytes = current == null ? 0 : current.position();
    for (Segment segment : fullSegments) {
      bytes += segment.position();
    }
    return bytes;
  }

  /** The sequence of the newest record. */
  public long last() {
    return last;
  }

  private ByteBuffer encode(Segment segment, long sequence, byte[] payload, int length) {
    int bytes = Segment.paddedBytes(length);
    if (buffer.capacity() < bytes
        || buffer.capacity() > MAX_KEPT_BYTES && bytes <= MAX_KEPT_BYTES) {
      buffer =
          ByteBuffer.allocateDirect(
              Math.max(bytes, Math.min(2 * buffer.capacity(), MAX_KEPT_BYTES)));
    }
    buffer.clear();
    Segment.put(buffer, crc, segment.number(), sequence, durable, payload, length);
    return buffer.flip();
  }

  private Segment beginSegment(long first) throws IOException {
    Segment full = current;
    if (full != null) {
      // Only the newest segment may end in the middle of a record.
      full.force();
      durable = last;
      synchronized (this) {
        fullSegments.add(full);
        current = null;
      }
      segmentEnded.run();
    }
    Segment next = free();
    boolean newFile = next == null;
    if (next != null) {
      next.begin(++number, first);
    } else {
      // Count the file only once its header is durable, so that a counted file without one is
      // corrupt.
      next = new Segment(files.add(count), stepBytes());
      next.begin(++number, first);
      files.note(count + 1);
    }
    synchronized (this) {
      if (newFile) {
        count++;
      }
      current = next;
    }
    return next;
  }

  /** Returns a reusable segment, waiting if necessary, or null if a new file may be created. */
  private synchronized @Nullable Segment free() {
    boolean interrupted = false;
    while (freeSegments.isEmpty() && count >= limits.maxSegments() && failure == null) {
      try {
        wait();
      } catch (InterruptedException e) {
        interrupted = true;
      }
    }
    if (interrupted) {
      Thread.currentThread().interrupt();
    }
    if (failure != null) {
      throw failure;
    }
    return freeSegments.poll();
  }

  private int stepBytes() {
    return (int) Math.min(limits.segmentBytes(), MAX_STEP_BYTES);
  }

  /** Closes without syncing. Must not run concurrently with other calls. */
  @Override
  public synchronized void close() throws IOException {
    List<Segment> all = new ArrayList<>(freeSegments);
    all.addAll(fullSegments);
    if (current != null) {
      all.add(current);
    }
    freeSegments.clear();
    fullSegments.clear();
    current = null;
    for (Segment segment : all) {
      segment.close();
    }
  }
}
