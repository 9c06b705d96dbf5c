package io.raftoral.storage;

import io.raftoral.proto.Directories;
import io.raftoral.proto.files.OwnerOnly;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.zip.CRC32C;

/**
 * Small, human-readable text files with corruption detection. The last line is a checksum of the
 * preceding lines, such as {@code crc32c 1a2b3c4d}.
 */
public final class ChecksummedText {
  private static final String CHECKSUM = "crc32c ";

  /** Larger files are treated as invalid without being read. */
  private static final long MAX_BYTES = 1 << 20;

  private ChecksummedText() {}

  /**
   * Replaces the file atomically, so that a crash leaves the old file (if any) or the new one.
   * Writes and syncs a temporary file, renames it, then syncs the directory.
   *
   * @param body the content, ending with a newline
   */
  public static void write(Path file, String body) throws IOException {
    Path target = file.toAbsolutePath();
    Path temporary = target.resolveSibling(target.getFileName() + ".new");
    try (FileChannel out =
        FileChannel.open(
            OwnerOnly.file(temporary),
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.WRITE)) {
      ByteBuffer bytes = ByteBuffer.wrap(sealed(body));
      while (bytes.hasRemaining()) {
        out.write(bytes);
      }
      out.force(true);
    }
    Files.move(temporary, target, StandardCopyOption.ATOMIC_MOVE);
    Directories.sync(target.resolveSibling("."));
  }

  /** Returns the unverified content, or an empty string if the file is too large. */
  static String readRaw(Path file) throws IOException {
    return Files.size(file) > MAX_BYTES
        ? ""
        : new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
  }

  /** Returns {@code body}, which must end with a newline, followed by its checksum line. */
  public static byte[] sealed(String body) {
    return (body + checksum(body)).getBytes(StandardCharsets.UTF_8);
  }

  /** Returns the lines before the checksum, or an empty string if the checksum does not match. */
  public static String body(String text) {
    int end = text.lastIndexOf(CHECKSUM);
    return end >= 0 && text.substring(end).equals(checksum(text.substring(0, end)))
        ? text.substring(0, end)
        : "";
  }

  /** Reads the lines before the checksum. Returns an empty string if the file is corrupt. */
  public static String read(Path file) throws IOException {
    return body(readRaw(file));
  }

  private static String checksum(String body) {
    CRC32C crc = new CRC32C();
    crc.update(body.getBytes(StandardCharsets.UTF_8));
    return CHECKSUM + HexFormat.of().toHexDigits((int) crc.getValue()) + "\n";
  }
}
