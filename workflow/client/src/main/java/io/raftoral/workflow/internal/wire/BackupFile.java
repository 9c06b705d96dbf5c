package io.raftoral.workflow.internal.wire;

import com.google.protobuf.InvalidProtocolBufferException;
import io.raftoral.proto.Directories;
import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.proto.v1.BackupProto;
import io.raftoral.workflow.Backup;
import io.raftoral.workflow.ConfigurationException;
import io.raftoral.workflow.ObjectStore;
import io.raftoral.workflow.RefusedException;
import java.io.BufferedInputStream;
import java.io.DataInputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.DirectoryStream;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * Reads and writes backup files, which have this layout.
 *
 * <pre>
 * file   := "raftoral-backup" version:1 record*
 * record := kind:1 length:4 body crc32c:4      the checksum covers all before it
 * kind   := 1 the header, once and first | 2 a part of the state | 3 the end, once and last
 *         | 4 the name of a large value | 5 its content, after its name; both only in exported runs
 * </pre>
 *
 * <p>A part is a chunk of the engine's state snapshot, and starts with a version byte. A file
 * without an end record is invalid, so it is written under a temporary name and renamed once it is
 * complete and durable.
 *
 * <p>An exported run has the same layout, but starts with {@code "raftoral-export"} so that it
 * cannot be restored.
 */
public final class BackupFile {
  /** Matches what a temporary name adds to the final one. Before 0.8.0, it had no random part. */
  public static final String PARTIAL_SUFFIX = "(~\\p{XDigit}{8})?\\.partial";

  private static final byte[] MAGIC = "raftoral-backup".getBytes(StandardCharsets.US_ASCII);
  private static final byte[] EXPORT_MAGIC = "raftoral-export".getBytes(StandardCharsets.US_ASCII);
  private static final byte VERSION = 1;
  private static final byte HEADER = 1;
  private static final byte PART = 2;
  private static final byte END = 3;
  private static final byte OBJECT_NAME = 4;
  private static final byte OBJECT = 5;

  /** Twice the largest value, since a codec may expand it. */
  private static final int MAX_OBJECT_BYTES = 512 << 20;

  /** The size of a record's kind and length fields. */
  private static final int PREFIX_BYTES = 1 + Integer.BYTES;

  /** Exceeds the size of any part, which is at most a few hundred KiB plus one state record. */
  private static final int MAX_RECORD_BYTES = 64 << 20;

  /** The maximum number of attempts to fetch a backup. An attempt fails if its node is lost. */
  private static final int ATTEMPTS = 5;

  private BackupFile() {}

  /**
   * Encodes the header, both for the file and for the response of the node that takes the backup.
   */
  public static byte[] header(Backup backup) {
    return BackupProto.Header.newBuilder()
        .setId(backup.id())
        .setCluster(backup.cluster())
        .setOrigin(backup.origin())
        .setNode(backup.node())
        .setTakenAtMs(backup.takenAt().toEpochMilli())
        .setIndex(backup.index())
        .setIndexTerm(backup.indexTerm())
        .setTerm(backup.term())
        .build()
        .toByteArray();
  }

  private static Backup backup(byte[] header, long bytes) throws InvalidProtocolBufferException {
    BackupProto.Header in = BackupProto.Header.parseFrom(header);
    return new Backup(
        in.getId(),
        in.getCluster(),
        in.getOrigin(),
        in.getNode(),
        Instant.ofEpochMilli(in.getTakenAtMs()),
        in.getIndex(),
        in.getIndexTerm(),
        in.getTerm(),
        bytes);
  }

  /**
   * Reads and checks a whole file.
   *
   * @param parts receives each part of the state, in order
   * @throws ConfigurationException if it cannot be read, is not a backup, is damaged or of a newer
   *     version; parts may have been delivered by then
   */
  public static Backup read(Path file, Consumer<byte[]> parts) {
    return read(file, MAGIC, "is not a cluster backup", parts, null);
  }

  /** Like {@link #read}, for an exported run. Its large values are written to {@code objects}. */
  public static Backup readExport(Path file, Consumer<byte[]> parts, ObjectStore objects) {
    return scanExport(file, parts, objects::put);
  }

  /** Receives the large values of an exported run. */
  public interface ObjectSink {
    void put(String name, byte[] content) throws IOException;
  }

  /** Like {@link #readExport}, without a store for the large values. */
  public static Backup scanExport(Path file, Consumer<byte[]> parts, ObjectSink objects) {
    return read(file, EXPORT_MAGIC, "is not an exported run", parts, objects);
  }

  private static Backup read(
      Path file,
      byte[] magic,
      String wrongMagicMessage,
      Consumer<byte[]> parts,
      @Nullable ObjectSink objects) {
    try (DataInputStream in =
        new DataInputStream(new BufferedInputStream(Files.newInputStream(file), 1 << 16))) {
      if (!Arrays.equals(in.readNBytes(magic.length), magic)) {
        throw new ConfigurationException(
            "file " + file + " " + wrongMagicMessage + "; check the path");
      }
      return read(file, in, parts, objects);
    } catch (EOFException e) {
      throw damaged(file, "it is truncated", e);
    } catch (InvalidProtocolBufferException e) {
      throw damaged(file, "its header or trailer is invalid", e);
    } catch (IOException e) {
      throw new ConfigurationException("backup " + file + " cannot be read: " + e, e);
    }
  }

  private static Backup read(
      Path file, DataInputStream in, Consumer<byte[]> parts, @Nullable ObjectSink objects)
      throws IOException {
    int version = in.readUnsignedByte();
    if (version != VERSION) {
      throw new ConfigurationException(
          "backup "
              + file
              + " has format version "
              + version
              + ", but this release supports version "
              + VERSION
              + "; use the release that took it, or a newer one");
    }
    byte[] header = record(file, in, HEADER).body();
    long count = 0;
    long bytes = 0;
    while (true) {
      Content next =
          objects == null ? record(file, in, PART, END) : record(file, in, PART, END, OBJECT_NAME);
      if (objects != null && next.kind() == OBJECT_NAME) {
        objects.put(
            new String(next.body(), StandardCharsets.UTF_8), record(file, in, OBJECT).body());
        continue;
      }
      if (next.kind() == END) {
        BackupProto.End end = BackupProto.End.parseFrom(next.body());
        if (end.getParts() != count || end.getBytes() != bytes || in.read() >= 0) {
          throw damaged(file, "its trailer does not match its contents", null);
        }
        return backup(header, bytes);
      }
      count++;
      bytes += next.body().length;
      parts.accept(next.body());
    }
  }

  private record Content(byte kind, byte[] body) {}

  private static Content record(Path file, DataInputStream in, byte... allowed) throws IOException {
    byte[] prefix = new byte[PREFIX_BYTES];
    in.readFully(prefix);
    byte kind = prefix[0];
    int length = ByteBuffer.wrap(prefix, 1, Integer.BYTES).getInt();
    if (new String(allowed, StandardCharsets.ISO_8859_1).indexOf(kind) < 0
        || length < 0
        || length > (kind == OBJECT ? MAX_OBJECT_BYTES : MAX_RECORD_BYTES)) {
      throw damaged(
          file, "it has an unexpected record of kind " + kind + " and " + length + " bytes", null);
    }
    byte[] body = new byte[length];
    in.readFully(body);
    if (in.readInt() != crc(prefix, body)) {
      throw damaged(file, "a checksum does not match", null);
    }
    return new Content(kind, body);
  }

  private static int crc(byte[] prefix, byte[] body) {
    CRC32C crc = new CRC32C();
    crc.update(prefix);
    crc.update(body);
    return (int) crc.getValue();
  }

  private static ConfigurationException damaged(Path file, String what, @Nullable Throwable cause) {
    return new ConfigurationException(
        "backup " + file + " is damaged: " + what + "; use another copy or another backup", cause);
  }

  /**
   * Fetches a backup from a cluster into a file, part by part. The parts of one backup come from
   * one node, which keeps a consistent view of its state. If that node fails, the fetch starts
   * again on another node.
   *
   * @param file the destination, which must not exist yet
   * @param stale whether the backup may lack recently acknowledged writes
   * @param source asks the cluster for a part; its exceptions propagate to the caller
   */
  public static Backup fetch(
      Path file, boolean stale, Function<Request.TakeBackup, Answer.BackupPart> source) {
    return fetch(file, MAGIC, stale, source);
  }

  /** Like {@link #fetch}, for a source that returns only the records of one run. */
  public static void fetchExport(
      Path file, Function<Request.TakeBackup, Answer.BackupPart> source) {
    var ignored = fetch(file, EXPORT_MAGIC, false, source);
  }

  private static Backup fetch(
      Path file,
      byte[] magic,
      boolean stale,
      Function<Request.TakeBackup, Answer.BackupPart> source) {
    try {
      if (Files.exists(file)) {
        throw new FileAlreadyExistsException(file.toString());
      }
      for (int attempt = 1; attempt <= ATTEMPTS; attempt++) {
        Answer.BackupPart first = source.apply(new Request.TakeBackup("", new byte[0], stale));
        try (BackupFile.Writer writer = new Writer(file, first.header())) {
          writer.begin(magic);
          if (copyParts(first, stale, writer, source)) {
            return writer.complete();
          }
        }
      }
    } catch (FileAlreadyExistsException exists) {
      throw new ConfigurationException(
          "file " + file + " already exists and will not be overwritten; choose another name");
    } catch (IOException e) {
      throw new ConfigurationException(
          "backup "
              + file
              + " cannot be written"
              + (e instanceof NoSuchFileException
                  ? ", since its directory does not exist: create it"
                  : ": " + e),
          e);
    }
    throw new RefusedException(
        RefusedException.Code.UNAVAILABLE,
        "the node serving the backup became unavailable "
            + ATTEMPTS
            + " times before the backup was complete; try again when the"
            + " cluster is stable");
  }

  private static boolean copyParts(
      Answer.BackupPart first,
      boolean stale,
      Writer writer,
      Function<Request.TakeBackup, Answer.BackupPart> source)
      throws IOException {
    Answer.BackupPart part = first;
    while (!part.view().isEmpty()) {
      writer.part(part.data());
      if (part.next().length == 0) {
        return true;
      }
      part = source.apply(new Request.TakeBackup(first.view(), part.next(), stale));
    }
    return false;
  }

  /**
   * Returns the file of an exported run as a stream, which holds one record at a time.
   *
   * @param parts returns the next part, or null at the end
   * @param objects returns the name and content of the next large value of the parts so far, or
   *     null if there is none
   */
  public static InputStream streamExport(
      Backup header,
      Supplier<byte @Nullable []> parts,
      Supplier<Map.@Nullable Entry<String, byte[]>> objects) {
    return new ExportStream(header, parts, objects);
  }

  private static List<ByteBuffer> frame(byte kind, byte[] body) {
    byte[] prefix = ByteBuffer.allocate(PREFIX_BYTES).put(kind).putInt(body.length).array();
    return List.of(
        ByteBuffer.wrap(prefix),
        ByteBuffer.wrap(body),
        ByteBuffer.allocate(Integer.BYTES).putInt(crc(prefix, body)).flip());
  }

  private static final class ExportStream extends InputStream {
    private final Supplier<byte @Nullable []> parts;
    private final Supplier<Map.@Nullable Entry<String, byte[]>> objects;
    private final Deque<ByteBuffer> unread = new ArrayDeque<>();
    private final BackupProto.End.Builder end = BackupProto.End.newBuilder();
    private boolean ended;

    ExportStream(
        Backup header,
        Supplier<byte @Nullable []> parts,
        Supplier<Map.@Nullable Entry<String, byte[]>> objects) {
      this.parts = parts;
      this.objects = objects;
      unread.add(ByteBuffer.wrap(EXPORT_MAGIC));
      unread.add(ByteBuffer.wrap(new byte[] {VERSION}));
      unread.addAll(frame(HEADER, header(header)));
    }

    @Override
    public int read() {
      return hasMore() ? Byte.toUnsignedInt(unread.element().get()) : -1;
    }

    @Override
    public int read(byte[] into, int offset, int length) {
      Objects.checkFromIndexSize(offset, length, into.length);
      int copied = 0;
      while (copied < length && hasMore()) {
        int count = Math.min(length - copied, unread.element().remaining());
        unread.element().get(into, offset + copied, count);
        copied += count;
      }
      return copied == 0 && length > 0 ? -1 : copied;
    }

    private boolean hasMore() {
      while (!unread.isEmpty() && !unread.element().hasRemaining()) {
        unread.remove();
      }
      if (unread.isEmpty() && !ended) {
        unread.addAll(nextRecord());
      }
      return !unread.isEmpty();
    }

    private List<ByteBuffer> nextRecord() {
      Map.Entry<String, byte[]> object = objects.get();
      if (object != null) {
        List<ByteBuffer> records =
            new ArrayList<>(frame(OBJECT_NAME, object.getKey().getBytes(StandardCharsets.UTF_8)));
        records.addAll(frame(OBJECT, object.getValue()));
        return records;
      }
      byte[] part = parts.get();
      if (part == null) {
        ended = true;
        return frame(END, end.build().toByteArray());
      }
      end.setParts(end.getParts() + 1).setBytes(end.getBytes() + part.length);
      return frame(PART, part);
    }
  }

  /**
   * Writes a file. Closing deletes the file unless it was {@linkplain #complete completed}. Not
   * thread-safe.
   */
  private static final class Writer implements AutoCloseable {
    private final Path file;
    private final Path partial;
    private final FileChannel out;
    private final byte[] header;
    private long parts;
    private long bytes;

    /**
     * Creates a temporary file that no other writer uses.
     *
     * @param header as {@link BackupFile#header} makes it
     */
    Writer(Path file, byte[] header) throws IOException {
      this.file = file;
      this.header = header;
      deleteUnfinished(file);
      String unique = UUID.randomUUID().toString().substring(0, 8);
      partial = file.resolveSibling(file.getFileName() + "~" + unique + ".partial");
      out =
          FileChannel.open(
              partial,
              Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
              OwnerOnly.fileMode(partial));
    }

    /** Keeps killed writers from filling the disk. A writer that is still running will fail. */
    private static void deleteUnfinished(Path file) {
      String pattern = Pattern.quote(String.valueOf(file.getFileName())) + PARTIAL_SUFFIX;
      try (DirectoryStream<Path> siblings = Files.newDirectoryStream(file.resolveSibling("."))) {
        for (Path sibling : siblings) {
          if (String.valueOf(sibling.getFileName()).matches(pattern)) {
            Files.deleteIfExists(sibling);
          }
        }
      } catch (IOException | DirectoryIteratorException notPermitted) {
        // A backup needs no permission to list the directory, or to delete another user's file.
      }
    }

    void begin(byte[] magic) throws IOException {
      write(ByteBuffer.wrap(magic), ByteBuffer.wrap(new byte[] {VERSION}));
      record(HEADER, header);
    }

    void part(byte[] part) throws IOException {
      record(PART, part);
      parts++;
      bytes += part.length;
    }

    /** Makes the file durable and renames it to its final name. */
    Backup complete() throws IOException {
      record(
          END, BackupProto.End.newBuilder().setParts(parts).setBytes(bytes).build().toByteArray());
      out.force(true);
      out.close();
      try {
        // This is a rename too, whereas ATOMIC_MOVE would replace an existing file.
        Files.move(partial, file);
      } catch (NoSuchFileException deleted) {
        throw new IOException(
            partial + " was deleted, probably by another backup to the same file", deleted);
      }
      Path directory = file.toAbsolutePath().getParent();
      if (directory != null) {
        Directories.sync(directory);
      }
      return backup(header, bytes);
    }

    private void record(byte kind, byte[] body) throws IOException {
      write(frame(kind, body).toArray(ByteBuffer[]::new));
    }

    private void write(ByteBuffer... buffers) throws IOException {
      while (buffers[buffers.length - 1].hasRemaining()) {
        out.write(buffers);
      }
    }

    @Override
    public void close() throws IOException {
      out.close();
      Files.deleteIfExists(partial);
    }
  }
}
