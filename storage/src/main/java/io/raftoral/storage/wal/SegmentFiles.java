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
 * The directory of the log: {@code segment-0}, {@code segment-1} …, and {@code segments}, which
 * says how many there are. Files are added when the log needs more of them, and never taken away.
 * So if one is missing, that is noticed whatever was in it, also the newest, which nothing else
 * refers to.
 *
 * <p>After a crash they give back every record that was acknowledged, in order, and possibly some
 * of those that were not.
 *
 * <p><strong>Records in doubt.</strong> What can be read need not be on the disk. When Linux fails
 * to write a page, it reports that to the files that were open then, and calls the page clean: a
 * process that opens the file afterwards reads what was never written, and syncs without an error,
 * until the next power cut (<a
 * href="https://www.usenix.org/conference/atc20/presentation/rebello">Rebello et al., "Can
 * Applications Recover from fsync Failures?"</a>). So of the newest segment only those records
 * count as durable of which a later one says so. If there are others, the segment is written once
 * more before any of them is reported.
 *
 * <p>It is written to another file, which takes the old one's place: so nothing rests on what a
 * file system makes of a second write to a block whose first one has failed. The file is synced
 * through the descriptor that wrote it, and not only then renamed. All this costs the writing of
 * one segment at most, and nothing after a proper end, which leaves a seal.
 */
final class SegmentFiles {
  private static final String NOTE = "segments";
  private static final String MAGIC = "raftoral-wal 1\ncount ";

  /** What a file is called until it is whole and takes its place. */
  private static final String UNFINISHED = ".new";

  private static final int MAX_NOTE_BYTES = 1 << 10;
  private static final int MAX_PORTION_BYTES = 256 << 10;

  private final WalDirectory directory;
  private final String store;

  SegmentFiles(WalDirectory directory, String store) {
    this.directory = directory;
    this.store = store;
  }

  /** A file: which segment it is, and its first record. */
  record Found(String file, long number, long first) {}

  /** For a log that is made now. Remains of an attempt that was cut short are removed. */
  void create() throws IOException {
    directory.create();
    note(0);
  }

  boolean exists() {
    return directory.exists(NOTE);
  }

  private static String file(int index) {
    return "segment-" + index;
  }

  /** Opens a file that was found. */
  Blocks open(Found found) throws IOException {
    return directory.open(found.file());
  }

  /** Makes the file after the first {@code index}. */
  Blocks add(int index) throws IOException {
    return directory.create(file(index));
  }

  /** From now on there must be {@code count} files. */
  void note(int count) throws IOException {
    replace(NOTE, ByteBuffer.wrap(ChecksummedText.sealed(MAGIC + count + "\n")));
  }

  /** Puts a file that is whole and durable in the place of another, or of none. */
  private void replace(String file, ByteBuffer... content) throws IOException {
    try (Blocks blocks = directory.create(file + UNFINISHED)) {
      long at = 0;
      for (ByteBuffer bytes : content) {
        for (int end = bytes.limit(); bytes.position() < end; ) {
          // In portions: Java copies what it writes, and keeps the copy's memory for the thread.
          at += blocks.write(bytes.limit(Math.min(end, bytes.position() + MAX_PORTION_BYTES)), at);
        }
      }
      blocks.force();
    }
    directory.rename(file + UNFINISHED, file);
  }

  /**
   * Makes what a segment holds durable, in another file that takes the place of this one, and
   * leaves word of that.
   *
   * @param extent its records; the last segment ends with them
   */
  private void writeAgain(Found found, Segment.Content content, Segment.Extent extent)
      throws IOException {
    ByteBuffer seal = ByteBuffer.allocate(Segment.PREFIX_BYTES);
    Segment.put(
        seal, new CRC32C(), found.number(), extent.next(), extent.next() - 1, new byte[0], 0);
    replace(found.file(), content.prefix(extent.bytes()), seal.flip());
  }

  /** How many files there are, each of which was looked for. */
  private int count() throws IOException {
    if (!exists()) {
      throw missing(NOTE);
    }
    String body =
        ChecksummedText.body(
            new String(directory.read(NOTE, MAX_NOTE_BYTES), StandardCharsets.UTF_8));
    String count = body.substring(Math.min(body.length(), MAGIC.length())).strip();
    if (!body.startsWith(MAGIC) || !count.matches("\\d{1,6}")) {
      throw damaged(path(NOTE) + " is corrupt");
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
   * Hands out the records after {@code after}.
   *
   * @param segments all that were found, in their order
   * @param settling whether records in doubt are made durable before they are handed out; otherwise
   *     nothing is changed
   * @return the newest record that was found or is not needed
   */
  long replay(List<Found> segments, long after, WriteAheadLog.Visitor visitor, boolean settling)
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
        extent = newest(segment, content, last, settling);
      } else {
        extent = complete(segment, content, last, segments.get(i + 1));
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

  /** A segment with another after it: it was durable to its end when that was begun. */
  private Segment.Extent complete(Found segment, Segment.Content content, long last, Found next) {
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

  /** The newest segment ends wherever it was cut off. */
  private Segment.Extent newest(Found segment, Segment.Content content, long last, boolean settling)
      throws IOException {
    Segment.Extent extent = content.extent(Long.MAX_VALUE);
    if (content.knowsDurable(Math.max(last + 1, extent.next()), extent.bytes())) {
      throw unreadable(segment, extent);
    }
    // Without any record not even the head of the segment is known to be durable.
    boolean inDoubt =
        extent.next() - 1 > extent.durable() || extent.bytes() == Segment.HEADER_BYTES;
    if (settling && inDoubt) {
      writeAgain(segment, content, extent);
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
