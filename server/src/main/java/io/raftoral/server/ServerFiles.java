package io.raftoral.server;

import io.raftoral.proto.Directories;
import io.raftoral.proto.Roster;
import io.raftoral.proto.files.OwnerOnly;
import io.raftoral.proto.log.QueuedLog;
import io.raftoral.proto.v1.WorkflowProto;
import io.raftoral.server.internal.SnapshotStore;
import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * The files that a server keeps in addition to the Raft log.
 *
 * <pre>
 * DIR/server/snapshot   the latest snapshot
 * DIR/server/roster     the newest known roster, so that a restarted server finds its peers before it has replayed its log
 * DIR/server/*.tmp      files that are being written, sent or received; deleted on startup
 * </pre>
 */
final class ServerFiles implements SnapshotStore {
  static final String SNAPSHOT = "snapshot";
  private static final String ROSTER = "roster";

  private static final Logger log = QueuedLog.of(ServerFiles.class);

  private final Path directory;
  private final Path snapshot;
  private final Path roster;
  private final AtomicLong temporaryNames = new AtomicLong();

  /** The temporary snapshots, which the driver does not close when it stops. */
  private final Set<FileBlob> open = ConcurrentHashMap.newKeySet();

  ServerFiles(DataDirectory data) throws IOException {
    if (Files.exists(data.statePath())) {
      throw new RaftServerException(
          data.path() + " is the data directory of a workflow node; choose another directory",
          null);
    }
    directory = OwnerOnly.directory(DataDirectory.serverPath(data.path()));
    Directories.sync(data.path());
    // The log may be reset to a snapshot that a killed process has renamed but not made durable.
    Directories.sync(directory);
    snapshot = directory.resolve(SNAPSHOT);
    roster = directory.resolve(ROSTER);
    try (DirectoryStream<Path> leftovers = Files.newDirectoryStream(directory, "*.tmp")) {
      for (Path leftover : leftovers) {
        Files.delete(leftover);
      }
    }
  }

  /** Returns the roster in a data directory, without locking it; {@link Roster#NONE} if none. */
  static Roster readRoster(Path dataDir) throws IOException {
    Path roster = DataDirectory.serverPath(dataDir).resolve(ROSTER);
    return DataDirectory.isOwned(dataDir) && Files.exists(roster)
        ? LogCommand.decodeRoster(WorkflowProto.Roster.parseFrom(Files.readAllBytes(roster)))
        : Roster.NONE;
  }

  void writeRoster(Roster newest) throws IOException {
    byte[] bytes = newest.encode().toByteArray();
    try (Blob file = temporary(roster)) {
      file.append(bytes, 0, bytes.length);
      file.commit();
    }
  }

  @Override
  public @Nullable Blob openLatest() throws IOException {
    return Files.exists(snapshot) ? new FileBlob(snapshot, snapshot, "r") : null;
  }

  @Override
  public Blob create() throws IOException {
    return temporary(snapshot);
  }

  private Blob temporary(Path target) throws IOException {
    FileBlob blob =
        new FileBlob(directory.resolve(temporaryNames.incrementAndGet() + ".tmp"), target, "rw");
    open.add(blob);
    return blob;
  }

  void close() {
    open.forEach(FileBlob::close);
  }

  /**
   * Uses {@code RandomAccessFile}, because interrupting a thread would close a {@code FileChannel}.
   */
  private final class FileBlob implements Blob {
    private final Path path;
    private final Path target;
    private final RandomAccessFile file;
    private long size;

    FileBlob(Path path, Path target, String mode) throws IOException {
      this.path = path;
      this.target = target;
      file = new RandomAccessFile(path.toFile(), mode);
      size = file.length();
    }

    @Override
    public void append(byte[] bytes, int offset, int length) throws IOException {
      file.seek(size);
      file.write(bytes, offset, length);
      size += length;
    }

    @Override
    public void read(long position, byte[] into, int offset, int length) throws IOException {
      file.seek(position);
      file.readFully(into, offset, length);
    }

    @Override
    public long size() {
      return size;
    }

    @Override
    public void commit() throws IOException {
      file.getFD().sync();
      file.close();
      Files.move(path, target, StandardCopyOption.ATOMIC_MOVE);
      Directories.sync(directory);
    }

    @Override
    public void close() {
      try {
        file.close();
        if (open.remove(this)) {
          Files.deleteIfExists(path);
        }
      } catch (IOException e) {
        log.warn("Could not release {}", path, e);
      }
    }

    @Override
    public String toString() {
      return path.toString();
    }
  }
}
