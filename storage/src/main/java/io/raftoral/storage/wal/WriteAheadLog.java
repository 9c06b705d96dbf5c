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
 * Records that are durable once {@link #sync()} returns, kept until the caller has them elsewhere
 * and releases them.
 *
 * <p><strong>Why not RocksDB's.</strong> A file that grows has a new size after each sync. On a
 * journaling file system the sync must then commit the journal, and with it waits for whatever else
 * was written meanwhile, such as tables of many megabytes. These files are written over in place: a
 * sync writes their pages and nothing else. (Aeron and etcd prepare the files of their logs for the
 * same reason.) And a record can tell whether it was lost or damaged, see {@link Segment}.
 *
 * <p>{@link #append}, {@link #sync} and {@link #seal} belong to one thread; {@link #release} and
 * {@link #fail} may be called from any.
 */
public final class WriteAheadLog implements AutoCloseable {
  /** A record buffer that grew beyond this is not kept. */
  private static final int MAX_KEPT_BYTES = 4 << 20;

  /**
   * How far a file grows at a time: few enough bytes for one sync, enough for many syncs until the
   * next step.
   */
  private static final int MAX_STEP_BYTES = 1 << 20;

  private static final int MIN_SEGMENT_BYTES = 2 * Segment.HEADER_BYTES;

  /** A place is the number of a segment, and so many bits for the byte in it. */
  private static final int PLACE_BITS = 32;

  private final SegmentFiles files;
  private final Limits limits;
  private final Runnable segmentEnded;
  private final CRC32C crc = new CRC32C();
  private ByteBuffer buffer = ByteBuffer.allocateDirect(64 << 10);

  // Guarded by this. The current segment and the count are changed only by the thread that appends,
  // which reads them without.
  private final Deque<Segment> free = new ArrayDeque<>();
  private final Deque<Segment> ended = new ArrayDeque<>();
  private @Nullable RuntimeException failure;
  private int count;

  private @Nullable Segment current;
  private long number;
  private long last;
  private long durable;

  /**
   * An operation was begun and has not succeeded: what it has left in the file or in the page cache
   * is unknown.
   */
  private boolean unfinished;

  /** The newest record that a seal speaks for. */
  private long sealed;

  /** Sees records in their order. */
  public interface Visitor {
    /**
     * The next one.
     *
     * @param place where its payload is, for {@link WriteAheadLog#read(long, ByteBuffer)}
     */
    void record(long sequence, long place, byte[] payload);
  }

  /**
   * How much disk it takes.
   *
   * @param segmentBytes size of a file, at least 8 KiB; one record more may go in
   * @param maxSegments files at most, at least 2; when all are needed, {@link #append} waits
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
   * A new log.
   *
   * @param directory made, and emptied if something is in it
   * @param store names the log's owner in messages
   * @param segmentEnded told when another file is begun, so that the records before can be stored
   *     elsewhere; inside {@link #append}
   */
  public static WriteAheadLog create(
      WalDirectory directory, String store, Limits limits, Runnable segmentEnded)
      throws IOException {
    SegmentFiles files = new SegmentFiles(directory, store);
    files.create();
    return new WriteAheadLog(files, limits, segmentEnded);
  }

  /**
   * Opens a log that was there before, and hands out what is in it. The records stay until they are
   * {@link #release released}.
   *
   * @param after the newest record that is stored elsewhere; {@code visitor} sees those after it
   * @throws io.raftoral.storage.StorageException if a record that was acknowledged is missing or
   *     damaged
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

  /** What was found is written no further. */
  private void takeOver(List<SegmentFiles.Found> segments, long lastRecord) throws IOException {
    for (SegmentFiles.Found found : segments) {
      Segment segment = new Segment(files.open(found), stepBytes());
      ended.add(segment);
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
   * Reads a log, which may be in use, and changes nothing.
   *
   * @param after the newest record that is not wanted
   */
  public static void read(WalDirectory directory, String store, long after, Visitor visitor)
      throws IOException {
    SegmentFiles files = new SegmentFiles(directory, store);
    files.replay(files.find(), after, visitor, false);
  }

  /**
   * Writes a record. It is durable after the next {@link #sync()}.
   *
   * @param length the first bytes of {@code payload} that count; positive
   * @return where its payload is; the byte after it has the next higher place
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

  /**
   * Whether a payload of so many bytes fits into what the current file has on the disk. For the
   * thread that appends.
   */
  public boolean hasRoom(long bytes) {
    Segment segment = current;
    return segment != null && segment.position() < limits.segmentBytes() && segment.hasRoom(bytes);
  }

  /** The place of the first byte of a record's payload. */
  static long place(long segment, long recordAt) {
    return segment << PLACE_BITS | recordAt + Segment.PREFIX_BYTES;
  }

  /**
   * Reads from a place on, until {@code into} is full or the file ends; records after the first may
   * follow. Any thread.
   *
   * @param place in a record that was not released
   */
  public void read(long place, ByteBuffer into) throws IOException {
    holder(place >>> PLACE_BITS).read(into, place & (1L << PLACE_BITS) - 1);
  }

  private synchronized Segment holder(long segment) {
    if (current != null && current.number() == segment) {
      return current;
    }
    for (Segment candidate : ended) {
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
    return limits.maxSegments() - count + free.size();
  }

  /**
   * The oldest records, as many as have to be released for the sake of some files. Any thread.
   *
   * @param last the last of them
   * @param endPlace all of them have lower places, and all others have not
   */
  public record Oldest(long last, long endPlace) {}

  /**
   * The records in the oldest {@code files} that are full, or in all that are if there are fewer;
   * null if none is.
   */
  public synchronized @Nullable Oldest oldest(int files) {
    Segment newest = null;
    int taken = 0;
    for (Segment segment : ended) {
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
   * After a failure nothing may succeed: the pages that it was about may be lost, and look as if
   * they were written.
   */
  private void begin() throws IOException {
    if (unfinished) {
      throw new IOException("an earlier write or sync failed, so this log must be reopened");
    }
    unfinished = true;
  }

  /**
   * Nothing follows for a while: leaves word that the last record is durable, so that it is missed
   * if it should be damaged. Costs no sync. Once for each last record; more often does nothing.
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

  /** Records up to {@code sequence} are durable elsewhere. */
  public synchronized void release(long sequence) {
    while (!ended.isEmpty() && ended.getFirst().last() <= sequence) {
      free.add(ended.removeFirst());
    }
    notifyAll();
  }

  /** Thrown to callers that wait for a file to be released, now or later. */
  public synchronized void fail(Throwable cause) {
    if (failure == null) {
      failure =
          cause instanceof RuntimeException known
              ? known
              : new IllegalStateException(
                  "the write-ahead log cannot be flushed to the backing store: " + cause, cause);
    }
    notifyAll();
  }

  /** What the records that were not released take, in bytes. Any thread. */
  public synchronized long sizeBytes() {
    long bytes = current == null ? 0 : current.position();
    for (Segment segment : ended) {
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
        ended.add(full);
        current = null;
      }
      segmentEnded.run();
    }
    Segment next = free();
    boolean made = next == null;
    if (next != null) {
      next.begin(++number, first);
    } else {
      // Noted when its head is durable: a file that is among those noted has one, or is damaged.
      next = new Segment(files.add(count), stepBytes());
      next.begin(++number, first);
      files.note(count + 1);
    }
    synchronized (this) {
      if (made) {
        count++;
      }
      current = next;
    }
    return next;
  }

  /** A file that may be written over, once there is one; null if another may be made. */
  private synchronized @Nullable Segment free() {
    boolean interrupted = false;
    while (free.isEmpty() && count >= limits.maxSegments() && failure == null) {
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
    return free.poll();
  }

  private int stepBytes() {
    return (int) Math.min(limits.segmentBytes(), MAX_STEP_BYTES);
  }

  /** Nothing is synced. Not while another call is under way. */
  @Override
  public synchronized void close() throws IOException {
    List<Segment> all = new ArrayList<>(free);
    all.addAll(ended);
    if (current != null) {
      all.add(current);
    }
    free.clear();
    ended.clear();
    current = null;
    for (Segment segment : all) {
      segment.close();
    }
  }
}
