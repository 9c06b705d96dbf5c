package io.raftoral.server;

import io.raftoral.raft.message.SnapshotMetadata;
import io.raftoral.storage.DataDirectory;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/**
 * A verified snapshot or backup of a server. This type is not for applications: it is public only
 * for {@code raftoral inspect}.
 *
 * @param id the backup's ID; empty for a stored snapshot
 * @param applied the last log entry that the file includes
 * @hidden
 */
@SuppressWarnings("InvalidBlockTag") // @hidden is a standard tag
public record ServerInspection(String id, SnapshotMetadata applied, long bytes) {
  /** Verifies the latest snapshot in a server's data directory, which may have none. */
  public static ServerInspection ofDirectory(Path directory) throws IOException {
    Path file = DataDirectory.serverPath(directory).resolve(ServerFiles.SNAPSHOT);
    if (!Files.exists(file)) {
      return new ServerInspection("", SnapshotMetadata.EMPTY, 0);
    }
    try (ReadOnlyBlob blob = new ReadOnlyBlob(file)) {
      return new ServerInspection(
          "", SnapshotFormat.open(blob, () -> {}).contents().metadata(), blob.size());
    } catch (RaftServerException e) {
      throw new IOException(e.getMessage(), e);
    }
  }

  /** Verifies a backup; returns empty if the file does not start like a server's backup. */
  public static Optional<ServerInspection> ofBackup(Path file) throws IOException {
    if (!Files.isRegularFile(file) || Files.size(file) < Integer.BYTES) {
      return Optional.empty();
    }
    try (ReadOnlyBlob blob = new ReadOnlyBlob(file)) {
      byte[] magic = new byte[Integer.BYTES];
      blob.read(0, magic, 0, magic.length);
      return ByteBuffer.wrap(magic).getInt() != SnapshotFormat.MAGIC
          ? Optional.empty()
          : Optional.of(
              new ServerInspection(
                  ServerBackup.id(blob),
                  ServerBackup.open(blob).contents().metadata(),
                  blob.size()));
    }
  }
}
