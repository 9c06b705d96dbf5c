package io.raftoral.storage;

import io.raftoral.proto.files.OwnerOnly;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.channels.OverlappingFileLockException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Prevents two nodes from opening the same data directory.
 *
 * <p>A file lock excludes other processes, and the operating system releases it however the process
 * exits. It does not protect against this process: POSIX locks are per process, and closing any
 * descriptor of the file releases them. The directories open in this JVM are therefore tracked as
 * well.
 */
final class DirectoryLock implements AutoCloseable {
  private static final Set<Path> OPEN_IN_THIS_PROCESS = ConcurrentHashMap.newKeySet();

  private final Path realDirectory;
  private final FileChannel channel;

  private DirectoryLock(Path realDirectory, FileChannel channel) {
    this.realDirectory = realDirectory;
    this.channel = channel;
  }

  /**
   * Takes the lock of an existing directory.
   *
   * @throws StorageException if another process or node holds it
   */
  static DirectoryLock acquire(Path directory, Path lockFile) throws IOException {
    Path real = directory.toRealPath();
    if (!OPEN_IN_THIS_PROCESS.add(real)) {
      throw new StorageException(
          StorageException.Kind.LOCKED,
          "data directory "
              + directory
              + " is already open in this process; give every node a directory of its own,"
              + " or close the node that uses it");
    }
    FileChannel channel = null;
    boolean locked = false;
    try {
      channel = FileChannel.open(OwnerOnly.file(lockFile), StandardOpenOption.WRITE);
      locked = tryLock(channel) != null;
      if (!locked) {
        throw new StorageException(
            StorageException.Kind.LOCKED,
            "data directory "
                + directory
                + " is in use by another process, which holds a lock on "
                + lockFile
                + "; stop that process or choose another directory");
      }
      return new DirectoryLock(real, channel);
    } finally {
      if (!locked) {
        if (channel != null) {
          channel.close();
        }
        OPEN_IN_THIS_PROCESS.remove(real);
      }
    }
  }

  private static @Nullable FileLock tryLock(FileChannel channel) throws IOException {
    try {
      return channel.tryLock();
    } catch (OverlappingFileLockException e) {
      // Other code of this process locked the file without going through this class.
      return null;
    }
  }

  @Override
  public void close() {
    try {
      channel.close();
    } catch (IOException e) {
      throw new StorageException(
          StorageException.Kind.IO,
          "cannot release the lock on data directory " + realDirectory + ": " + e,
          e);
    } finally {
      OPEN_IN_THIS_PROCESS.remove(realDirectory);
    }
  }
}
