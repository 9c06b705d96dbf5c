package io.raftoral.storage.wal;

import io.raftoral.proto.Directories;
import io.raftoral.proto.files.OwnerOnly;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.stream.Stream;

/**
 * The write-ahead log's file access. Tests and the simulator inject power loss and disk faults
 * here.
 */
public interface WalDirectory {
  /** Returns the directory's path, for error messages. */
  Path path();

  /** Makes the directory, or empties it. */
  void create() throws IOException;

  /** Whether there is such a file. */
  boolean exists(String file);

  /** Reads a file from its beginning, up to {@code maxBytes}. */
  byte[] read(String file, int maxBytes) throws IOException;

  /** Opens an existing file for overwriting. */
  Blocks open(String file) throws IOException;

  /**
   * Creates an empty file. An existing file's blocks are freed, not overwritten: see {@link
   * SegmentFiles}.
   */
  Blocks create(String file) throws IOException;

  /** Atomically renames a file, replacing the target. */
  void rename(String from, String to) throws IOException;

  /** Makes the files' names durable. */
  void sync() throws IOException;

  /** A file that is written in place. */
  interface Blocks extends AutoCloseable {
    long size() throws IOException;

    /** Writes some of {@code bytes}, at least one, and returns how many. */
    int write(ByteBuffer bytes, long at) throws IOException;

    /** Reads some bytes, at least one if there are any; returns how many, or -1 at the end. */
    int read(ByteBuffer into, long at) throws IOException;

    /** Shortens the file, and frees the blocks behind its new end. */
    void truncate(long size) throws IOException;

    /** Syncs the file's data and size. */
    void force() throws IOException;

    @Override
    void close() throws IOException;
  }

  /**
   * Returns a directory on the real file system.
   *
   * @param syncing if false, file syncs are skipped
   */
  static WalDirectory of(Path directory, boolean syncing) {
    return new WalDirectory() {
      @Override
      public Path path() {
        return directory;
      }

      @Override
      public void create() throws IOException {
        OwnerOnly.directory(directory);
        try (Stream<Path> files = Files.list(directory)) {
          for (Path file : files.toList()) {
            Files.delete(file);
          }
        }
      }

      @Override
      public boolean exists(String file) {
        return Files.exists(directory.resolve(file));
      }

      @Override
      public byte[] read(String file, int maxBytes) throws IOException {
        try (InputStream in = Files.newInputStream(directory.resolve(file))) {
          return in.readNBytes(maxBytes);
        }
      }

      @Override
      public Blocks open(String file) throws IOException {
        return blocks(file, StandardOpenOption.READ, StandardOpenOption.WRITE);
      }

      @Override
      public Blocks create(String file) throws IOException {
        return blocks(
            file,
            StandardOpenOption.CREATE,
            StandardOpenOption.TRUNCATE_EXISTING,
            StandardOpenOption.READ,
            StandardOpenOption.WRITE);
      }

      private Blocks blocks(String file, OpenOption... options) throws IOException {
        FileChannel channel = FileChannel.open(directory.resolve(file), options);
        return new Blocks() {
          @Override
          public long size() throws IOException {
            return channel.size();
          }

          @Override
          public int write(ByteBuffer bytes, long at) throws IOException {
            return channel.write(bytes, at);
          }

          @Override
          public int read(ByteBuffer into, long at) throws IOException {
            return channel.read(into, at);
          }

          @Override
          public void truncate(long size) throws IOException {
            channel.truncate(size);
          }

          @Override
          public void force() throws IOException {
            // Skip metadata. A changed size is still synced, because it is needed to read the data.
            if (syncing) {
              channel.force(false);
            }
          }

          @Override
          public void close() throws IOException {
            channel.close();
          }
        };
      }

      @Override
      public void rename(String from, String to) throws IOException {
        Files.move(directory.resolve(from), directory.resolve(to), StandardCopyOption.ATOMIC_MOVE);
      }

      @Override
      public void sync() throws IOException {
        Directories.sync(directory);
      }
    };
  }
}
