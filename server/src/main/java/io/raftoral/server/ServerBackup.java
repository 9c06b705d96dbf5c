package io.raftoral.server;

import io.raftoral.node.BackupSource;
import io.raftoral.proto.Directories;
import io.raftoral.proto.v1.ServerProto;
import io.raftoral.raft.Status;
import io.raftoral.server.internal.SnapshotStore;
import io.raftoral.storage.DataDirectory;
import io.raftoral.storage.Identity;
import io.raftoral.storage.LogLayout;
import io.raftoral.storage.StorageException;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.DigestOutputStream;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Duration;
import java.util.HexFormat;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Writes and restores backups. A backup is a complete snapshot, and its ID is a hash of the file.
 */
final class ServerBackup {
  /**
   * Sequence numbers derive from log indexes and serve as fencing tokens, so a restored cluster
   * skips those that the old one may have used since the backup.
   */
  private static final long INDEX_GAP = 1L << 36;

  private static final int BUFFER_BYTES = 256 << 10;

  private ServerBackup() {}

  /** See {@link RaftServer#backup}. */
  static void write(ServerReplica replica, Duration timeout, Path file) {
    if (Files.exists(file)) {
      throw new RaftServerException(
          "backup " + file + " already exists; choose another path", null);
    }
    try {
      awaitReplay(replica, timeout);
      try (WrittenSnapshot snapshot = replica.snapshots.export().join()) {
        copy(snapshot.blob(), file.toAbsolutePath());
      }
    } catch (IOException | CompletionException e) {
      Throwable cause = PeerClient.unwrap(e);
      throw new RaftServerException("cannot write backup " + file + ": " + cause, cause);
    }
  }

  /**
   * Waits until the committed log is applied. A server that has just started has restored its
   * snapshot, but not yet applied its log.
   */
  private static void awaitReplay(ServerReplica replica, Duration timeout) {
    CompletableFuture<Status> status = new CompletableFuture<>();
    replica.group.status(status::complete);
    try {
      Status raft = status.orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS).join();
      if (raft.commit() == 0) {
        throw new RaftServerException(
            "this server has no data; take the backup on another server", null);
      }
      replica
          .state
          .whenApplied(raft.commit())
          .orTimeout(timeout.toMillis(), TimeUnit.MILLISECONDS)
          .join();
    } catch (CompletionException e) {
      throw new RaftServerException(
          "this server has not applied its log yet; retry the backup later", e);
    }
  }

  private static void copy(SnapshotStore.Blob blob, Path file) throws IOException {
    Path directory = Objects.requireNonNull(file.getParent());
    Path temporary = Files.createTempFile(directory, "backup-", ".tmp");
    try {
      try (FileOutputStream out = new FileOutputStream(temporary.toFile())) {
        transfer(blob, out);
        out.getFD().sync();
      }
      Files.move(temporary, file);
      Directories.sync(directory);
    } finally {
      Files.deleteIfExists(temporary);
    }
  }

  private static void transfer(SnapshotStore.Blob blob, OutputStream out) throws IOException {
    byte[] buffer = new byte[BUFFER_BYTES];
    for (long position = 0; position < blob.size(); position += buffer.length) {
      int length = (int) Math.min(buffer.length, blob.size() - position);
      blob.read(position, buffer, 0, length);
      out.write(buffer, 0, length);
    }
  }

  /** Verifies a backup, and reads up to the application's data. */
  static SnapshotFormat.OpenedSnapshot open(SnapshotStore.Blob blob) throws IOException {
    SnapshotFormat.OpenedSnapshot backup;
    try {
      backup = SnapshotFormat.open(blob, () -> {});
    } catch (RaftServerException e) {
      throw new IOException(
          blob + " is corrupt, is not a RaftServer backup, or was written by a newer release", e);
    }
    if (backup.contents().isCheckpoint()) {
      throw new IOException(
          blob + " lacks the application's on-disk state; use a file that RaftServer.backup wrote");
    }
    return backup;
  }

  static String id(SnapshotStore.Blob blob) throws IOException {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      transfer(blob, new DigestOutputStream(OutputStream.nullOutputStream(), digest));
      return HexFormat.of().formatHex(digest.digest(), 0, Long.BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("every JDK has SHA-256", e);
    }
  }

  /** See {@link RaftServerBuilder#restore}. */
  static void restore(
      Path file,
      Path dataDir,
      Identity node,
      @Nullable LogLayout layout,
      @Nullable String restoreId) {
    try (SnapshotStore.Blob blob = new ReadOnlyBlob(file)) {
      SnapshotFormat.OpenedSnapshot backup = open(blob);
      SnapshotFormat.Contents contents = forNewCluster(backup.contents(), node);
      String origin = id(blob) + (restoreId == null ? "" : "/" + restoreId);
      BackupSource source =
          new BackupSource(origin, "", contents.header().getTerm(), contents.header().getIndex());
      DataDirectory.fill(
          dataDir,
          source.newClusterIdentity(node),
          data -> {
            try (SnapshotStore.Blob snapshot = new ServerFiles(data).create()) {
              SnapshotFormat.write(
                  snapshot, contents, backup.applicationData()::transferTo, () -> {});
              snapshot.commit();
            } catch (IOException e) {
              throw new UncheckedIOException(e);
            }
            BackupSource.createLog(data, layout, source.newClusterState(), contents.metadata());
          });
    } catch (IOException | UncheckedIOException | StorageException e) {
      throw new RaftServerException("backup " + file + " was not restored: " + e.getMessage(), e);
    }
  }

  private static SnapshotFormat.Contents forNewCluster(
      SnapshotFormat.Contents backup, Identity node) {
    ServerProto.SnapshotHeader.Builder header =
        backup.header().toBuilder()
            .clearRoster()
            .clearChecksumHead()
            .clearChecksumSamples()
            .clearClientSessions()
            .clearConfiguration()
            .setIndex(backup.header().getIndex() + INDEX_GAP);
    header.getConfigurationBuilder().addAllVoters(node.initialMembers().values());
    return new SnapshotFormat.Contents(header.build(), backup.requests());
  }
}
