package io.raftoral.storage.wal;

import io.raftoral.storage.ChecksummedText;
import io.raftoral.storage.StorageException;
import io.raftoral.storage.wal.WalDirectory.Blocks;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.zip.CRC32C;

/**
 * The write-ahead log's files: {@code segment-0}, {@code segment-1} and so on, and {@code
 * segments}, which stores their count. Files are added on demand and never removed, so any missing
 * file is detected, even the newest, which nothing else references.
 *
 * <p>Recovery returns every acknowledged record, in order, and possibly some unacknowledged ones.
 *
 * <p><strong>In-doubt records.</strong> Readable data is not necessarily on disk. When writeback
 * fails, Linux reports the error to the descriptors open at the time and marks the page clean. A
 * process that opens the file later reads the unwritten data and syncs successfully, yet a power
 * loss discards it (<a href="https://www.usenix.org/conference/atc20/presentation/rebello">Rebello
 * et al., "Can Applications Recover from fsync Failures?"</a>). A record in the newest segment
 * therefore counts as durable only if a later record says so. If any are in doubt, recovery
 * rewrites the segment before returning them.
 *
 * <p>The rewrite goes to a new file, so it does not depend on how the file system handles a second
 * write to a failed block. The file is synced through the descriptor that wrote it, and only then
 * renamed over the old one. This writes at most one segment, and nothing after a clean shutdown,
 * which leaves a seal: an empty record that reports the preceding one as durable.
 *
 * <p>A failed sync may also leave a sealed segment, if the cache has dropped the record after the
 * seal. Recovery therefore frees the blocks behind a final seal, so that no reuse writes to them.
 */
final class SegmentFiles {
  private static final String COUNT_FILE = "segments";
  private static final String MAGIC = "raftoral-wal 1\ncount ";

  /** The suffix of a temporary file until it is complete and renamed. */
  private static final String TEMPORARY_SUFFIX = ".new";

  private static final int MAX_COUNT_FILE_BYTES = 1 << 10;
  private static final int MAX_CHUNK_BYTES = 256 << 10;

  private final WalDirectory directory;
  private final String store;

  SegmentFiles(WalDirectory directory, String store) {
    this.directory = directory;
    this.store = store;
  }

  /** A discovered file, with its segment number and first sequence number. */
  record Found(String file, long number, long first) {}

  /** Initializes a new log, removing the leftovers of any interrupted attempt. */
  void create() throws IOException {
    directory.create();
    note(0);
  }

  boolean exists() {
    return directory.exists(COUNT_FILE);
  }

  private static String file(int index) {
    return "segment-" + index;
  }

  /** Opens a file that was found. */
  Blocks open(Found found) throws IOException {
    return directory.open(found.file());
  }

  /** Creates the file with the given zero-based index. */
  Blocks add(int index) throws IOException {
    return directory.create(file(index));
  }

  /** Durably records that {@code count} segment files must exist. */
  void note(int count) throws IOException {
    replace(COUNT_FILE, ByteBuffer.wrap(ChecksummedText.sealed(MAGIC + count + "\n")));
  }

  /** Creates or replaces a file atomically and durably. */
  private void replace(String file, ByteBuffer... content) throws IOException {
    try (Blocks blocks = directory.create(file + TEMPORARY_SUFFIX)) {
      long at = 0;
      for (ByteBuffer bytes : content) {
        for (int end = bytes.limit(); bytes.position() < end; ) {
          // Write in chunks: the JDK copies the data to a direct buffer, which it then caches per
          // thread.
          at += blocks.write(bytes.limit(Math.min(end, bytes.position() + MAX_CHUNK_BYTES)), at);
        }
      }
      blocks.force();
    }
    directory.rename(file + TEMPORARY_SUFFIX, file);
    directory.sync();
  }

  /**
   * Makes a segment's records durable by replacing its file with a synced, sealed copy.
   *
   * @param extent the records to keep, which end the log
   */
  private void writeAgain(Found found, Segment.Content content, Segment.Extent extent)
      throws IOException {
    ByteBuffer seal = ByteBuffer.allocate(Segment.PREFIX_BYTES);
    Segment.put(
        seal, new CRC32C(), found.number(), extent.next(), extent.next() - 1, new byte[0], 0);
    replace(found.file(), content.prefix(extent.bytes()), seal.flip());
  }

  /** Returns the recorded file count, after checking that each file exists. */
  private int count() throws IOException {
    if (!exists()) {
      throw missing(COUNT_FILE);
    }
    String body =
        ChecksummedText.body(
            new String(directory.read(COUNT_FILE, MAX_COUNT_FILE_BYTES), StandardCharsets.UTF_8));
    String count = body.substring(Math.min(body.length(), MAGIC.length())).strip();
    if (!body.startsWith(MAGIC) || !count.matches("\\d{1,6}")) {
      throw damaged(path(COUNT_FILE) + " is corrupt");
    }
    for (int index = 0; index < Integer.parseInt(count); index++) {
      if (!directory.exists(file(index))) {
        throw missing(file(index));
      }
    }
    return Integer.parseInt(count);
  }

  /** The files, in the order of their segments. */
  List<Found> find() throws IOException {
    int count = count();
    List<Found> found = new ArrayList<>();
    for (int index = 0; index < count; index++) {
      Segment.Content head = new Segment.Content(directory.read(file(index), Segment.HEADER_BYTES));
      if (!head.hasHeader()) {
        throw damaged("the header of " + path(file(index)) + " is corrupt");
      }
      found.add(new Found(file(index), head.number(), head.first()));
    }
    found.sort(Comparator.comparingLong(Found::number));
    return found;
  }

  /**
   * Passes the records after {@code after} to the visitor.
   *
   * @param segments all segments, in order
   * @param rewriteInDoubt whether to make in-doubt records durable first; if false, nothing is
   *     modified
   * @return the last sequence replayed, or {@code after} if there was none
   */
  long replay(
      List<Found> segments, long after, WriteAheadLog.Visitor visitor, boolean rewriteInDoubt)
      throws IOException {
    int start = segments.size() - 1;
    while (start > 0 && segments.get(start).first() > after + 1) {
      start--;
    }
    if (start >= 0 && segments.get(start).first() > after + 1) {
      throw damaged(
          "its write-ahead log begins with record "
              + segments.get(start).first()
              + ", but record "
              + (after + 1)
              + " is needed");
    }
    long last = after;
    for (int i = Math.max(start, 0); i < segments.size(); i++) {
      Found segment = segments.get(i);
      Segment.Content content = read(segment);
      Segment.Extent extent;
      if (i == segments.size() - 1) {
        extent = newest(segment, content, last, rewriteInDoubt);
      } else {
        extent = validateFullSegment(segment, content, last, segments.get(i + 1));
      }
      for (int at = Segment.HEADER_BYTES;
          at < extent.bytes();
          at += Segment.paddedBytes(content.length(at))) {
        long sequence = content.sequence(at);
        if (content.length(at) > 0 && sequence > after) {
          visitor.record(sequence, WriteAheadLog.place(content.number(), at), content.payload(at));
          last = sequence;
        }
      }
    }
    return last;
  }

  /** Validates a segment that has a successor. It was fully synced before the successor started. */
  private Segment.Extent validateFullSegment(
      Found segment, Segment.Content content, long last, Found next) {
    if (next.number() != segment.number() + 1) {
      throw damaged(
          "a segment between "
              + path(segment.file())
              + " and "
              + path(next.file())
              + " is missing");
    }
    Segment.Extent extent = content.extent(next.first());
    if (Math.max(last + 1, extent.next()) < next.first()) {
      throw unreadable(segment, extent);
    }
    return extent;
  }

  /** Validates the newest segment, which may end in a torn write. */
  private Segment.Extent newest(
      Found segment, Segment.Content content, long last, boolean rewriteInDoubt)
      throws IOException {
    Segment.Extent extent = content.extent(Long.MAX_VALUE);
    if (content.knowsDurable(Math.max(last + 1, extent.next()), extent.bytes())) {
      throw unreadable(segment, extent);
    }
    // Without any record, not even the segment header is known to be durable.
    boolean inDoubt =
        extent.next() - 1 > extent.durable() || extent.bytes() == Segment.HEADER_BYTES;
    if (rewriteInDoubt && inDoubt) {
      writeAgain(segment, content, extent);
    } else if (rewriteInDoubt) {
      try (Blocks blocks = open(segment)) {
        blocks.truncate(extent.bytes());
      }
    }
    return extent;
  }

  private StorageException unreadable(Found segment, Segment.Extent extent) {
    return damaged(
        "the record at byte "
            + extent.bytes()
            + " of "
            + path(segment.file())
            + " is corrupt, and had been acknowledged");
  }

  /** Reads all records of a segment. */
  private Segment.Content read(Found found) throws IOException {
    Segment.Content content = new Segment.Content(directory.read(found.file(), Integer.MAX_VALUE));
    if (!content.hasHeader() || content.number() != found.number()) {
      throw damaged(path(found.file()) + " has changed while it was read");
    }
    return content;
  }

  /** Where a file is, for messages. */
  private Path path(String file) {
    return directory.path().resolve(file);
  }

  private StorageException missing(String file) {
    return damaged(
        path(file) + " is missing, including this node's latest votes and acknowledged entries");
  }

  private StorageException damaged(String what) {
    return StorageException.damaged(store, what);
  }
}
